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
   * Returns all conditions, both adverse and unknown, most severe first, with one per {@linkplain
   * HealthCondition key}. The list is empty exactly if this {@linkplain #isHealthy is healthy}.
   * {@code Healthy} is a {@link #state}, and never appears here.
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
    return conditions().isEmpty();
  }

  /**
   * Returns the most severe of a status's {@link #conditions} or of a report's {@link #faults}, or
   * empty if there are none.
   */
  default Optional<C> worst() {
    return comparedConditions(this).stream().findFirst();
  }

  /**
   * Returns the conditions that {@code next} adds, removes and changes, compared with this health.
   * Transition times are ignored, and so are the unknown conditions of a report.
   *
   * <p>If {@code next} is an {@linkplain HealthReport#isUnknown unknown report}, even in part, it
   * removes nothing, because a failed check does not show that a fault has ended.
   */
  default HealthDiff<C> diff(Health<C> next) {
    requireNonNull(next, "next");
    List<C> after = comparedConditions(next);
    List<C> before = comparedConditions(this);
    if (next instanceof HealthReport<C> report && report.isUnknown()) {
      after = SortedConditions.union(after, before);
    }
    return HealthDiff.between(before, after);
  }

  /** Leaves out the unknown conditions of a report, which only say that it is incomplete. */
  private static <C extends HealthCondition<C>> List<C> comparedConditions(Health<C> health) {
    return health instanceof HealthReport ? health.faults() : health.conditions();
  }
}
