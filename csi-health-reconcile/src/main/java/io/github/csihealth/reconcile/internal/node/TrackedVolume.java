package io.github.csihealth.reconcile.internal.node;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.reconcile.internal.write.AdverseHealth;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The health of one volume of a pod, from several checks that fail independently. A check clears
 * only its own conditions, and only if it succeeds.
 */
final class TrackedVolume {
  /** The last report of each check, plus its earlier conditions that it has not cleared yet. */
  private final Map<String, VolumeHealthReport> byCheck = new HashMap<>();

  /**
   * The conditions that were stored before the first report, and whose check is not known. They are
   * cleared only once all checks succeed.
   */
  private final Set<VolumeHealthCondition> inherited = new TreeSet<>();

  private VolumeHealthStatus health;
  private boolean hasResult;

  TrackedVolume(VolumeHealthStatus stored, Map<String, String> checkByReason) {
    health = stored;
    for (VolumeHealthCondition condition : AdverseHealth.of(stored).conditions()) {
      String check = checkByReason.get(condition.reason());
      if (check == null) {
        inherited.add(condition);
      } else {
        record(check, VolumeHealthReport.UNKNOWN.after(VolumeHealthReport.of(condition)));
      }
    }
  }

  private void record(String check, VolumeHealthReport report) {
    byCheck.merge(check, report, (last, next) -> next.after(last));
  }

  void report(Map<String, VolumeHealthReport> checks, KubernetesVersion version, Instant now) {
    checks.forEach(this::record);
    VolumeHealthReport all = VolumeHealthReport.combine(List.copyOf(byCheck.values()));
    inherited.removeIf(
        condition ->
            !all.isUnknown() || Collections.binarySearch(all.conditions(), condition) >= 0);
    List<VolumeHealthCondition> conditions = all.addedTo(List.copyOf(inherited));
    hasResult |= !conditions.isEmpty() || !all.isUnknown();
    if (!conditions.isEmpty() || health.state() == HealthState.UNHEALTHY) {
      health = HealthReconciler.reconcile(health, VolumeHealthReport.of(conditions), now);
    }
    if (conditions.isEmpty()) {
      health = HealthReconciler.reconcile(health, all, now, version); // Healthy or unknown.
    }
  }

  /** Whether any report so far has left the volume healthy or unhealthy, instead of unknown. */
  boolean hasResult() {
    return hasResult;
  }

  VolumeHealthStatus health() {
    return health;
  }
}
