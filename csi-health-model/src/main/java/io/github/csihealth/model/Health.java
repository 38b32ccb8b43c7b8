package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Optional;

/**
 * The health of a volume or a storage backend: either a {@linkplain HealthReport report}, which is
 * what a driver says now, or a status, which is what Kubernetes stores.
 *
 * <p>Health can be unknown, so {@code !isHealthy()} does not mean that something has failed. Use
 * {@link #state} to distinguish the two.
 *
 * @param <C> the type of the conditions
 */
public sealed interface Health<C extends HealthCondition<C>>
    permits VolumeHealthStatus, StorageHealthStatus, HealthReport {

  /**
   * Returns the conditions, most severe first, with one per {@linkplain HealthCondition key}.
   * {@code Healthy} is a {@link #state}, and never appears here.
   *
   * <p>An empty list does not imply health, because a wholly unknown report has no conditions
   * either. Use {@link #isHealthy}.
   */
  List<C> conditions();

  /**
   * Returns the adverse conditions, most severe first. There are some exactly if the {@link #state}
   * is {@code UNHEALTHY}.
   */
  default List<C> faults() {
    return conditions().stream().filter(HealthCondition::isKnown).toList();
  }

  /** Returns whether the health is unhealthy, unknown, not reported or explicitly healthy. */
  HealthState state();

  /**
   * Returns whether nothing adverse or unknown is reported. This includes {@link
   * HealthState#NOT_REPORTED}; use {@link #state} to require an explicit report.
   */
  default boolean isHealthy() {
    return conditions().isEmpty() && state() != HealthState.UNKNOWN;
  }

  /** Returns the most severe of the {@link #conditions}, or empty if there are none. */
  default Optional<C> worst() {
    return conditions().stream().findFirst();
  }

  /**
   * Returns the conditions that {@code next} adds, removes and changes, compared with this health.
   * Transition times are ignored.
   *
   * <p>If {@code next} is an {@linkplain HealthReport#isUnknown unknown report}, even in part, it
   * removes nothing, because a failed check does not show that a fault has ended.
   */
  default HealthDiff<C> diff(Health<C> next) {
    requireNonNull(next, "next");
    List<C> after = next.conditions();
    if (next instanceof HealthReport<C> report && report.isUnknown()) {
      after = SortedConditions.union(after, conditions());
    }
    return HealthDiff.between(conditions(), after);
  }
}
