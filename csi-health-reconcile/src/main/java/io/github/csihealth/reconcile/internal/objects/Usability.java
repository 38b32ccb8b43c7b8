package io.github.csihealth.reconcile.internal.objects;

import static java.util.stream.Collectors.toUnmodifiableSet;

import com.google.common.collect.Iterables;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether a volume still works despite its conditions. A usable volume is no symptom of an
 * outage, shows that its backend is reachable, and counts as a copy of its workload's data.
 */
public final class Usability {
  /** The statuses that say that a volume cannot be used. {@code UNKNOWN} does not say that. */
  public static final Set<VolumeHealthStatusType> UNUSABLE =
      Stream.of(VolumeHealthStatusType.values())
          .filter(status -> status != VolumeHealthStatusType.UNKNOWN && !isUsable(status))
          .collect(toUnmodifiableSet());

  private Usability() {}

  public static boolean isUsable(VolumeHealthStatusType status) {
    return switch (status) { // No default, so that a new status causes a compile error here.
      case DEGRADED -> true;
      case DATA_LOSS, INACCESSIBLE, UNKNOWN -> false;
    };
  }

  public static boolean isUsable(List<VolumeHealthCondition> conditions) {
    return Iterables.all(conditions, condition -> isUsable(condition.status()));
  }
}
