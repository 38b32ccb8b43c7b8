package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.Conditions.sameContent;
import static io.github.csihealth.testkit.contract.Conditions.sameKeys;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which health one PVC may store during a step. As a rule, that is its baseline, which it
 * stored when the step began, or the expected conditions, which its volume now reports. There are
 * three exceptions: {@linkplain #tolerate tolerated}, {@linkplain #setInheritable inherited} and
 * {@linkplain #supersede superseded} health. The key of a condition is its status and reason.
 *
 * <p>Not thread-safe. The lock of its {@link TestClaim} guards it.
 */
final class ExpectedHealth {
  private final ContractClock time;

  /** The conditions that the PVC must end up with. */
  private List<VolumeHealthCondition> expected = List.of();

  private VolumeHealthStatus baseline = VolumeHealthStatus.ABSENT;
  private Instant stepStart;

  /**
   * Earlier reports of this step, which the PVC may store until it has stored the latest report.
   */
  private final List<List<VolumeHealthCondition>> superseded = new ArrayList<>();

  /**
   * Whether a report has changed only messages, and no key has changed since. A controller may
   * delay such a write for minutes.
   */
  private boolean mayLagInMessages;

  /** Null unless {@link #tolerate} was called in this step. */
  private @Nullable Predicate<VolumeHealthStatus> tolerated;

  /**
   * The conditions that the PVC may inherit, or an empty list. Unlike the other exceptions, this
   * does not end with {@link #beginStep}, but with {@link #forbidInheritedHealth}.
   */
  private List<VolumeHealthCondition> inheritable = List.of();

  /** Whether the PVC has stored the inheritable conditions in this step. */
  private boolean hasInherited;

  ExpectedHealth(ContractClock time) {
    this.time = time;
    stepStart = time.now();
  }

  List<VolumeHealthCondition> conditions() {
    return expected;
  }

  void setBaseline(VolumeHealthStatus stored) {
    baseline = stored;
  }

  void beginStep(VolumeHealthStatus stored) {
    baseline = stored;
    stepStart = time.now();
    tolerated = null;
    superseded.clear();
    hasInherited = false;
  }

  void expect(List<VolumeHealthCondition> conditions) {
    if (!sameKeys(expected, conditions)) {
      mayLagInMessages = false;
    } else if (!sameContent(expected, conditions)) {
      mayLagInMessages = true;
    }
    expected = conditions;
  }

  /** Expects new conditions, but allows those expected so far until the new ones are stored. */
  void supersede(List<VolumeHealthCondition> conditions) {
    // The keys of the baseline and of the new conditions are allowed anyway.
    boolean isAllowedAnyway = !expectsNewKeys() || sameKeys(expected, conditions);
    if (!isAllowedAnyway) {
      superseded.add(expected);
    }
    expect(conditions);
  }

  /** Replaces the usual checks of conditions and time with this test, until the step ends. */
  void tolerate(Predicate<VolumeHealthStatus> states) {
    tolerated = states;
  }

  /**
   * Allows the conditions of the volume of an earlier PVC with the same name. The PVC may store
   * them until the controller has seen that the PV of that volume is Released.
   */
  void setInheritable(List<VolumeHealthCondition> conditions) {
    inheritable = conditions;
  }

  void forbidInheritedHealth() {
    inheritable = List.of();
  }

  boolean mayInheritHealth() {
    return !inheritable.isEmpty();
  }

  boolean mayLagInMessages() {
    return mayLagInMessages;
  }

  boolean isBaseline(VolumeHealthStatus stored) {
    return stored.equals(baseline);
  }

  /**
   * Judges the stored health, and remembers how far the PVC has come in this step. A wrong
   * transition time is added to the side violations.
   *
   * @param rule the rule of the current step
   * @return the rule that the stored conditions break, if any
   */
  Optional<ContractRule> observe(
      VolumeHealthStatus stored, ContractRule rule, SideViolations sideViolations) {
    if (tolerated != null) {
      return tolerated.test(stored) ? Optional.empty() : Optional.of(rule);
    }
    if (isInherited(stored)) {
      hasInherited = true;
      return Optional.empty();
    }
    boolean isExpected = sameKeys(stored.conditions(), expected);
    // If a fault has come and gone, the untouched baseline looks like the latest report. So only
    // new
    // keys prove that the latest report has arrived.
    boolean hasLatestReportArrived = isExpected && expectsNewKeys();
    if (hasLatestReportArrived) {
      superseded.clear(); // No older report may follow the latest.
    }
    if (isSuperseded(stored)) {
      return Optional.empty();
    }
    if (!isExpected && !sameKeys(stored.conditions(), baseline.conditions())) {
      return Optional.of(ruleForWrongConditions(stored, rule));
    }
    // Storing inherited conditions has moved the time, so the baseline's time no longer applies.
    if (!hasInherited) {
      sideViolations.check(() -> checkTransitionTime(stored));
    }
    return Optional.empty();
  }

  private boolean expectsNewKeys() {
    return !sameKeys(baseline.conditions(), expected);
  }

  private boolean isInherited(VolumeHealthStatus stored) {
    return mayInheritHealth()
        && sameKeys(stored.conditions(), inheritable)
        && !sameKeys(inheritable, expected);
  }

  private boolean isSuperseded(VolumeHealthStatus stored) {
    return superseded.stream().anyMatch(old -> sameKeys(stored.conditions(), old));
  }

  /** Wrong conditions that follow other conditions are taken for a merge of the old and the new. */
  private ContractRule ruleForWrongConditions(VolumeHealthStatus stored, ContractRule stepRule) {
    boolean isMixture = !baseline.isHealthy() && !stored.isHealthy() && expectsNewKeys();
    return isMixture ? REPORTS_REPLACE_CONDITIONS : stepRule;
  }

  /** The time must stay unless the keys have changed, and must then lie within this step. */
  private void checkTransitionTime(VolumeHealthStatus stored) {
    if (stored.conditions().isEmpty()) {
      return; // Without conditions, any time is fine.
    }
    Instant oldTime = baseline.lastTransitionTime();
    Instant newTime = stored.lastTransitionTime();
    if (sameKeys(baseline.conditions(), stored.conditions())) {
      ONLY_TRANSITIONS_MOVE_THE_TIME.require(
          Objects.equals(oldTime, newTime),
          () -> "lastTransitionTime moved from %s to %s".formatted(oldTime, newTime));
      return;
    }
    Instant now = time.now();
    // Stored times have whole seconds, and a controller may round either way.
    boolean isWithinStep =
        newTime != null
            && newTime.getEpochSecond() >= stepStart.getEpochSecond()
            && !newTime.isAfter(now.plusSeconds(1));
    TRANSITIONS_MOVE_THE_TIME.require(
        isWithinStep,
        () ->
            "the conditions changed at about %s, but lastTransitionTime is %s"
                .formatted(now.truncatedTo(ChronoUnit.SECONDS), newTime));
  }

  /**
   * Whether this step gives no reason to write the PVC. That is never so for a healthy volume,
   * whose PVC may get one write that marks it healthy.
   *
   * @param stored reads the PVC's current health
   */
  boolean needsNoWrite(Supplier<VolumeHealthStatus> stored) {
    boolean hasExcuse = tolerated != null || hasInherited || mayLagInMessages;
    if (hasExcuse || expected.isEmpty() || expectsNewKeys()) {
      return false;
    }
    // The keys need not change, but a write that has updated the stored messages was not needless.
    return stored.get().conditions().equals(baseline.conditions());
  }
}
