package io.github.csihealth.model;

import java.util.List;
import java.util.Optional;

/**
 * The queries that statuses and reports share.
 *
 * @param <C> the type of the conditions
 */
public sealed interface Health<C extends HealthCondition<C>>
    permits VolumeHealthStatus, StorageHealthStatus, HealthReport {

  /**
   * The conditions, the worst first, each key once. Being healthy is a {@link #state}, not an
   * entry.
   */
  List<C> conditions();

  /** Distinguishes unhealthy, unknown, not reported and reported healthy. */
  HealthState state();

  /**
   * Whether nothing adverse or unknown is reported. This includes {@link HealthState#NOT_REPORTED};
   * use {@link #state} to require an explicit report.
   */
  default boolean isHealthy() {
    return conditions().isEmpty() && state() != HealthState.UNKNOWN;
  }

  /** The most severe condition, if there is one. */
  default Optional<C> worst() {
    return conditions().stream().findFirst();
  }

  /** How the conditions of {@code next} differ from these. Times are not compared. */
  default HealthDiff<C> diff(Health<C> next) {
    return HealthDiff.between(conditions(), next.conditions());
  }
}
