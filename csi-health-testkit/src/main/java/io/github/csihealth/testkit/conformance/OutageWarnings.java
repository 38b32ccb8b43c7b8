package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.conformance.HealthView.Sighting;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Compares the conditions during and after a backend outage with those before it. A driver that
 * cannot reach its backend knows neither that a fault has ended, nor that data is lost.
 */
final class OutageWarnings {
  private final HealthCall call;
  private final Map<String, Sighting> whileConnected = new HashMap<>();
  private Map<String, Sighting> beforeOutage = Map.of();
  private Optional<String> warning = Optional.empty();

  OutageWarnings(HealthCall call) {
    this.call = call;
  }

  void recordWhileConnected(List<Map<String, Sighting>> polls) {
    polls.forEach(whileConnected::putAll);
  }

  void beginOutage() {
    beforeOutage = Map.copyOf(whileConnected);
  }

  void recordDuringOutage(List<Map<String, Sighting>> polls) {
    for (Map<String, Sighting> poll : polls) {
      poll.forEach(
          (volumeId, sighting) -> {
            keepFirst("during", compareConditions(volumeId, sighting));
            keepFirst("during", compareSeverity(volumeId, sighting));
          });
    }
  }

  /** Call it once the driver responds again, and before any fault is repaired. */
  void endOutage() {
    whileConnected.forEach(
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

  private Optional<String> compareSeverity(String volumeId, Sighting sighting) {
    Sighting earlier = beforeOutage.get(volumeId);
    if (earlier == null || !sighting.isMilderThan(earlier)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s has a milder status, although its fault was not repaired. Before the outage, %s. Now %s. Report the status for as long as the fault lasts"
            .formatted(call.subject(volumeId), earlier.evidence(), sighting.evidence()));
  }

  private Optional<String> compareConditions(String volumeId, Sighting sighting) {
    Sighting earlier = beforeOutage.get(volumeId);
    boolean isUnknownFromGet =
        call == HealthCall.GET && sighting.state() == HealthView.State.UNKNOWN;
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
    if (!before.conditions().stream().allMatch(condition -> isKeptOrWorse(condition, now))) {
      return Optional.of(
          "volume %s loses a condition, which callers take for a recovery. Before the outage, %s. During the outage, %s. Fail the RPC, or repeat the last known conditions"
              .formatted(volumeId, earlier.evidence(), sighting.evidence()));
    }
    return Optional.empty();
  }

  /** A degraded volume may well become inaccessible when its backend is cut off. */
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
