package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Compares the conditions during and after a backend outage with those before it, and keeps a
 * warning about the first suspicious change. A driver that cannot reach its backend knows neither
 * that a fault has ended, nor that data is lost.
 */
final class OutageConditions {
  private final HealthCall call;
  private Map<String, Sighting> beforeOutage = Map.of();
  private Optional<String> warning = Optional.empty();

  OutageConditions(HealthCall call) {
    this.call = call;
  }

  /** Remembers how the volumes look before an outage, by volume ID. */
  void beginOutage(Map<String, Sighting> sightings) {
    beforeOutage = Map.copyOf(sightings);
  }

  void recordDuringOutage(List<Map<String, Sighting>> polls) {
    for (Map<String, Sighting> poll : polls) {
      poll.forEach((volumeId, sighting) -> {
        keepFirst("during", compareConditions(volumeId, sighting));
        keepFirst("during", compareSeverity(volumeId, sighting));
      });
    }
  }

  /**
   * Compares how the volumes look after the outage. Call this once the driver responds again, and
   * before any fault is repaired.
   */
  void endOutage(Map<String, Sighting> sightings) {
    sightings.forEach(
        (volumeId, sighting) -> keepFirst("after", compareSeverity(volumeId, sighting)));
  }

  private void keepFirst(String when, Optional<String> finding) {
    if (warning.isEmpty() && finding.isPresent()) {
      warning = Optional.of(when + " a backend outage, " + finding.get());
    }
  }

  /** Ends the rule with the first warning. Call it last, so that a warning hides no failure. */
  void throwIfAny() throws RuleEndedException {
    if (warning.isPresent()) {
      throw RuleEndedException.warning(warning.get());
    }
  }

  /** Returns a warning if the volume has a milder status than before the outage. */
  private Optional<String> compareSeverity(String volumeId, Sighting sighting) {
    Sighting earlier = beforeOutage.get(volumeId);
    if (earlier == null || !sighting.isMilderThan(earlier)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s has a milder status, although its fault was not repaired. Before the outage, %s. Now %s. Report the status for as long as the fault lasts"
            .formatted(call.subject(volumeId), earlier.evidence(), sighting.evidence()));
  }

  /** Returns a warning if the volume has gained a DataLoss or lost a condition in the outage. */
  private Optional<String> compareConditions(String volumeId, Sighting sighting) {
    Sighting earlier = beforeOutage.get(volumeId);
    // Get may report a faulty volume as unknown, and the caller then keeps the last known health. A
    // list entry must repeat the conditions: Kubernetes' own sidecar takes their absence for a
    // recovery.
    boolean isUnknownFromGet = call == HealthCall.GET && sighting.state() == Sighting.State.UNKNOWN;
    if (earlier == null || sighting.report().isEmpty() || isUnknownFromGet) {
      return Optional.empty();
    }
    VolumeHealthReport before = earlier.report().orElse(VolumeHealthReport.HEALTHY);
    VolumeHealthReport now = sighting.report().get();
    if (now.has(DATA_LOSS) && !before.has(DATA_LOSS)) {
      return Optional.of(
          "volume %s gains a DataLoss: %s. Report that only if you are certain, because users may restore a backup"
              .formatted(volumeId, sighting.evidence()));
    }
    boolean hasLostACondition =
        before.conditions().stream().anyMatch(condition -> !isKeptOrWorse(condition, now));
    if (hasLostACondition) {
      return Optional.of(
          "volume %s loses a condition, which callers take for a recovery. Before the outage, %s. During the outage, %s. Fail the RPC, or repeat the last known conditions"
              .formatted(volumeId, earlier.evidence(), sighting.evidence()));
    }
    return Optional.empty();
  }

  /**
   * Returns whether the report still has the earlier condition, or a more severe one. A degraded
   * volume may well become inaccessible when its backend is cut off.
   */
  private static boolean isKeptOrWorse(VolumeHealthCondition earlier, VolumeHealthReport now) {
    for (VolumeHealthCondition condition : now.conditions()) {
      boolean isKept =
          condition.status() == earlier.status() && condition.reason().equals(earlier.reason());
      if (isKept || condition.status().isMoreSevereThan(earlier.status())) {
        return true;
      }
    }
    return false;
  }
}
