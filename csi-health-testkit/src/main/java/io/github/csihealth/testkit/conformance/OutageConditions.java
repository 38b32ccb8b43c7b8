package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Compares the conditions during and after a backend outage with those before it. A driver that
 * cannot reach its backend does not know that a fault has ended, so a lost condition or a milder
 * status fails the rule. A new DataLoss is only a warning, because the suite cannot know that it is
 * false.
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

  void checkDuringOutage(List<Map<String, Sighting>> polls) throws RuleEndedException {
    for (Map<String, Sighting> poll : polls) {
      for (var volume : poll.entrySet()) {
        compareConditions(volume.getKey(), volume.getValue());
        requireNotMilder("during", volume.getKey(), volume.getValue());
      }
    }
  }

  /**
   * Compares how the volumes look after the outage. Call this once the driver responds again, and
   * before any fault is repaired.
   */
  void endOutage(Map<String, Sighting> sightings) throws RuleEndedException {
    for (var volume : sightings.entrySet()) {
      requireNotMilder("after", volume.getKey(), volume.getValue());
    }
  }

  /** Ends the rule with the first warning. Call it last, so that a warning hides no failure. */
  void throwAnyWarning() throws RuleEndedException {
    if (warning.isPresent()) {
      throw RuleEndedException.warning(warning.get());
    }
  }

  /** Fails the rule if the volume has a milder status than before the outage. */
  private void requireNotMilder(String when, String volumeId, Sighting sighting)
      throws RuleEndedException {
    Sighting earlier = beforeOutage.get(volumeId);
    if (earlier != null && sighting.isMilderThan(earlier)) {
      throw failed(
          "%s a backend outage, %s has a milder status, although its fault was not repaired. Before the outage, %s. Now %s. Report the status for as long as the fault lasts"
              .formatted(when, call.subject(volumeId), earlier.evidence(), sighting.evidence()));
    }
  }

  /**
   * Fails the rule if the volume has lost a condition, and records a warning for a new DataLoss.
   */
  private void compareConditions(String volumeId, Sighting sighting) throws RuleEndedException {
    Sighting earlier = beforeOutage.get(volumeId);
    // Get may report a faulty volume as unknown, and the caller then keeps the last known health. A
    // list entry must repeat the conditions: Kubernetes' own sidecar takes their absence for a
    // recovery.
    boolean isUnknownFromGet = call == HealthCall.GET && sighting.state() == Sighting.State.UNKNOWN;
    if (earlier == null || sighting.report().isEmpty() || isUnknownFromGet) {
      return;
    }
    VolumeHealthReport before = earlier.report().orElse(VolumeHealthReport.HEALTHY);
    VolumeHealthReport now = sighting.report().get();
    if (warning.isEmpty() && now.has(DATA_LOSS) && !before.has(DATA_LOSS)) {
      warning =
          Optional.of(
              "during a backend outage, volume %s gains a DataLoss: %s. Report that only if you are certain, because users may restore a backup"
                  .formatted(volumeId, sighting.evidence()));
    }
    boolean hasLostACondition =
        before.faults().stream().anyMatch(condition -> !isKeptOrWorse(condition, now));
    if (hasLostACondition) {
      throw failed(
          "during a backend outage, volume %s loses a condition, which callers take for a recovery. Before the outage, %s. During the outage, %s. Fail the RPC, or repeat the last known conditions"
              .formatted(volumeId, earlier.evidence(), sighting.evidence()));
    }
  }

  /**
   * Returns whether the report still has the earlier condition, or a more severe one. A degraded
   * volume may well become inaccessible when its backend is cut off.
   */
  private static boolean isKeptOrWorse(VolumeHealthCondition earlier, VolumeHealthReport now) {
    for (VolumeHealthCondition condition : now.faults()) {
      boolean isKept =
          condition.status() == earlier.status() && condition.reason().equals(earlier.reason());
      if (isKept || condition.status().isMoreSevereThan(earlier.status())) {
        return true;
      }
    }
    return false;
  }
}
