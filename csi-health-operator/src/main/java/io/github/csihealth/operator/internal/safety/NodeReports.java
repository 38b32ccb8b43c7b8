package io.github.csihealth.operator.internal.safety;

import static io.github.csihealth.operator.internal.safety.TransitionTimes.plausibleTime;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The per-node reports of csi-addons on a PVC. Unlike the status, they expire unless renewed.
 *
 * @param health what each node reports, by node name
 * @param lastChecked when each node last checked the volume, for the nodes that say so
 */
record NodeReports(Map<String, VolumeHealthStatus> health, Map<String, Instant> lastChecked) {

  /** How long a node's report stays valid without being renewed. */
  static final Duration MAX_AGE = Duration.ofMinutes(5);

  static NodeReports of(Claim claim) {
    return new NodeReports(
        claim.nodeHealth(), claim.nodeHealth().isEmpty() ? Map.of() : claim.nodeLastChecked());
  }

  /**
   * Returns for how long all nodes that still check the volume have reported the status; empty if
   * their reports do not prove it. The age ends at the oldest of those nodes' last checks.
   *
   * @param notBefore the earliest time from which the age may count
   */
  Optional<Duration> age(VolumeHealthStatusType status, Instant notBefore, Instant now) {
    Instant start = notBefore;
    Instant end = now;
    for (var report : health.entrySet()) {
      Instant checked = lastChecked.get(report.getKey());
      boolean agrees = report.getValue().has(status);
      if (checked != null && now.isAfter(checked.plus(MAX_AGE))) {
        // This node no longer checks. If it disagreed, the age counts from its last check at most.
        if (!agrees) {
          start = Comparators.max(start, checked);
        }
        continue;
      }
      Instant since = plausibleTime(report.getValue(), now);
      if (!agrees || checked == null || since == null) {
        return Optional.empty();
      }
      start = Comparators.max(start, since);
      end = Comparators.min(end, checked);
    }
    if (now.isAfter(expiry(status)) || end.isBefore(start)) {
      return Optional.empty();
    }
    return Optional.of(Duration.between(start, end));
  }

  boolean isEmpty() {
    return health.isEmpty();
  }

  /** Whether any node reports the status, even if its report is stale. */
  boolean has(VolumeHealthStatusType status) {
    for (VolumeHealthStatus report : health.values()) {
      if (report.has(status)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns when the last report of this status goes stale: {@link Instant#MAX} if a report has no
   * time and so never does, and {@link Instant#MIN} if no node {@linkplain #has has} the status.
   */
  Instant expiry(VolumeHealthStatusType status) {
    Instant latest = Instant.MIN;
    for (var report : health.entrySet()) {
      if (report.getValue().has(status)) {
        Instant checked = lastChecked.get(report.getKey());
        Instant expiry = checked == null ? Instant.MAX : checked.plus(MAX_AGE);
        latest = Comparators.max(latest, expiry);
      }
    }
    return latest;
  }

  /** When any node last checked the volume; {@link Instant#MIN} if none says so. */
  Instant lastCheck() {
    return lastChecked.values().stream().reduce(Instant.MIN, Comparators::max);
  }
}
