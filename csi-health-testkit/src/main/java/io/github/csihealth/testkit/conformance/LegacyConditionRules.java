package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.LegacyCall.NODE;
import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenOnlyBy;
import static io.github.csihealth.testkit.conformance.RuleEndedException.unseen;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;

/** What the {@code VolumeCondition} in each legacy RPC has to contain. */
record LegacyConditionRules(LegacyCall call) {

  private static final String ABNORMAL = "VolumeCondition.abnormal";
  private static final String MESSAGE = "VolumeCondition.message";

  List<Rule> rules() {
    var rules = new ArrayList<Rule>();
    rules.add(call.rule("returns a volume_condition", call.toString(), this::returnsACondition));
    rules.add(
        call.rule(
                "reports a healthy volume as normal",
                ABNORMAL,
                trial -> requireNormal(trial, call.volume(trial)))
            .optional());
    if (call != NODE) { // A fault may be visible only to the controller.
      rules.add(call.rule("reports a fault as abnormal", ABNORMAL, this::reportsAFault));
    }
    rules.add(call.rule("reports normal after a recovery", ABNORMAL, this::reportsARecovery));
    rules.add(
        call.rule(
            "describes an abnormal condition",
            MESSAGE,
            trial -> requireMessage(degraded(trial, call.volume(trial)))));
    // CSI lets a REQUIRED scalar have its default value, and here there is nothing to describe.
    rules.add(
        call.rule(
                "describes a normal condition",
                MESSAGE,
                trial -> requireMessage(normal(trial, call.volume(trial))))
            .optional());
    rules.add(
        call.rule("reports messages of at most 128 bytes", "size limits", this::hasShortMessages));
    return rules;
  }

  private void returnsACondition(Trial trial) throws Exception {
    String volumeId = call.volume(trial);
    call.ask(trial, volumeId).expect(Status.Code.OK);
    if (call.condition(trial, volumeId).isEmpty()) {
      throw failed("volume_condition is missing or malformed");
    }
  }

  private void reportsAFault(Trial trial) throws Exception {
    if (seesAFault(trial)) {
      return;
    }
    // CSI has the controller and the node report from different perspectives.
    if (isOfferedAndSeesAFault(NODE, trial)) {
      throw seenOnlyBy(NODE);
    }
    throw failed("the volume has a fault, but is reported as normal");
  }

  private static boolean isOfferedAndSeesAFault(LegacyCall other, Trial trial) throws Exception {
    return other.isOffered(trial) && new LegacyConditionRules(other).seesAFault(trial);
  }

  private boolean seesAFault(Trial trial) throws Exception {
    String volumeId = call.volume(trial);
    normal(trial, volumeId);
    call.degrade(trial, volumeId);
    return condition(trial, volumeId).abnormal();
  }

  private void reportsARecovery(Trial trial) throws Exception {
    String volumeId = call.volume(trial);
    normal(trial, volumeId);
    TrialFaults.Fault fault = call.degrade(trial, volumeId);
    abnormal(trial, volumeId);
    fault.end();
    requireNormal(trial, volumeId);
  }

  private void hasShortMessages(Trial trial) throws Exception {
    String volumeId = call.volume(trial);
    Report.requireShort("message", condition(trial, volumeId).message());
    Report.requireShort("message", degraded(trial, volumeId).message());
  }

  private static void requireMessage(LegacyCondition condition) throws RuleEndedException {
    if (condition.message().isEmpty()) {
      throw failed("the message is empty, but it is required");
    }
  }

  private void requireNormal(Trial trial, String volumeId) throws RuleEndedException {
    LegacyCondition condition = condition(trial, volumeId);
    if (condition.abnormal()) {
      throw failed(
          "the volume has no fault, but is reported as abnormal: "
              + Report.quote(condition.message()));
    }
  }

  // Preconditions. They never fail a rule, since other rules check them.

  private LegacyCondition condition(Trial trial, String volumeId) throws RuleEndedException {
    return call.condition(trial, volumeId)
        .orElseThrow(() -> inconclusive(call + " returns no valid volume_condition"));
  }

  private LegacyCondition normal(Trial trial, String volumeId) throws RuleEndedException {
    LegacyCondition condition = condition(trial, volumeId);
    if (condition.abnormal()) {
      throw inconclusive(
          call + " reports abnormal before any fault: " + Report.quote(condition.message()));
    }
    return condition;
  }

  private LegacyCondition abnormal(Trial trial, String volumeId) throws Exception {
    LegacyCondition condition = condition(trial, volumeId);
    if (!condition.abnormal()) {
      throw whyNotReported(trial);
    }
    return condition;
  }

  private RuleEndedException whyNotReported(Trial trial) throws Exception {
    for (LegacyCall other : LegacyCall.values()) {
      if (other != call && isOfferedAndSeesAFault(other, trial)) {
        return seenOnlyBy(other);
      }
    }
    return unseen();
  }

  private LegacyCondition degraded(Trial trial, String volumeId) throws Exception {
    call.degrade(trial, volumeId);
    return abnormal(trial, volumeId);
  }
}
