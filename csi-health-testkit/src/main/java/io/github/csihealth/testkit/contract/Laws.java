package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The rules about one change of stored health, for controllers. They do not use the SDK's own
 * reconciler, which they also test.
 */
final class Laws {
  private Laws() {}

  static Set<String> keys(List<VolumeHealthCondition> conditions) {
    return conditions.stream()
        .map(condition -> condition.status() + "/" + condition.reason())
        .collect(Collectors.toSet());
  }

  static boolean sameKeys(List<VolumeHealthCondition> one, List<VolumeHealthCondition> other) {
    return keys(one).equals(keys(other));
  }

  static boolean sameContent(List<VolumeHealthCondition> one, List<VolumeHealthCondition> other) {
    return Set.copyOf(one).equals(Set.copyOf(other));
  }

  /** The rule that says what must happen when one report follows another. */
  static ContractRule ruleFor(
      List<VolumeHealthCondition> before, List<VolumeHealthCondition> after) {
    return ReconcilerRules.ruleFor(before, after);
  }

  /**
   * Checks the time of a change that happened between the two instants. Without conditions, any
   * time is fine.
   */
  static void checkTime(
      VolumeHealthStatus before, VolumeHealthStatus after, Instant earliest, Instant latest) {
    if (after.conditions().isEmpty()) {
      return;
    }
    Instant time = after.lastTransitionTime();
    if (sameKeys(before.conditions(), after.conditions())) {
      ONLY_TRANSITIONS_MOVE_THE_TIME.require(
          Objects.equals(before.lastTransitionTime(), time),
          () ->
              "lastTransitionTime moved from %s to %s"
                  .formatted(before.lastTransitionTime(), time));
    } else {
      TRANSITIONS_MOVE_THE_TIME.require(
          time != null
              && time.getEpochSecond() >= earliest.getEpochSecond()
              && !time.isAfter(latest.plusSeconds(1)),
          () ->
              "the conditions changed at about %s, but lastTransitionTime is %s"
                  .formatted(latest.truncatedTo(ChronoUnit.SECONDS), time));
    }
  }
}
