package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.LegacyCall.NODE;
import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenByNoRpc;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenOnlyBy;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;

/** The rules for the {@code VolumeCondition} in the responses of one legacy RPC. */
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
                trial -> requireNormal(assumeValidCondition(trial, call.takeVolume(trial))))
            .optional());
    if (call != NODE) { // A fault may be visible only to the controller.
      rules.add(call.rule("reports a fault as abnormal", ABNORMAL, this::reportsAFault));
    }
    rules.add(call.rule("reports normal after a recovery", ABNORMAL, this::reportsARecovery));
    rules.add(
        call.rule(
            "describes an abnormal condition",
            MESSAGE,
            trial -> requireMessage(injectAndReadCondition(trial, call.takeVolume(trial)))));
    // This rule is optional: CSI lets a REQUIRED string be empty, and a normal condition has
    // nothing to describe.
    rules.add(
        call.rule(
                "describes a normal condition",
                MESSAGE,
                trial -> requireMessage(assumeNormal(trial, call.takeVolume(trial))))
            .optional());
    rules.add(
        call.rule("reports messages of at most 128 bytes", "size limits", this::hasShortMessages));
    return rules;
  }

  private void returnsACondition(Trial trial) throws Exception {
    String volumeId = call.takeVolume(trial);
    call.send(trial, volumeId).expect(Status.Code.OK);
    if (call.readCondition(trial, volumeId).isEmpty()) {
      throw failed("volume_condition is missing or malformed");
    }
  }

  private void reportsAFault(Trial trial) throws Exception {
    if (injectAndSeeIfReported(trial)) {
      return;
    }
    // Only warn if the node sees the fault, because CSI lets the two services see different faults.
    if (injectAndSeeIfReportedBy(NODE, trial)) {
      throw seenOnlyBy(NODE);
    }
    trial.suspectCache();
    throw failed("the volume has a fault, but is reported as normal");
  }

  /**
   * Injects a fault into a further volume, and returns whether another RPC reports it as abnormal.
   * If the driver does not offer that RPC, injects nothing and returns false.
   */
  private static boolean injectAndSeeIfReportedBy(LegacyCall other, Trial trial) throws Exception {
    return other.isOffered(trial) && new LegacyConditionRules(other).injectAndSeeIfReported(trial);
  }

  /** Injects a fault into a further volume, and returns whether the RPC reports it as abnormal. */
  private boolean injectAndSeeIfReported(Trial trial) throws Exception {
    String volumeId = call.takeVolume(trial);
    assumeNormal(trial, volumeId);
    call.degrade(trial, volumeId);
    return assumeValidCondition(trial, volumeId).abnormal();
  }

  private void reportsARecovery(Trial trial) throws Exception {
    String volumeId = call.takeVolume(trial);
    assumeNormal(trial, volumeId);
    TrialFaults.Fault fault = call.degrade(trial, volumeId);
    assumeAbnormal(trial, volumeId);
    fault.end();
    LegacyCondition condition = assumeValidCondition(trial, volumeId);
    if (condition.abnormal()) {
      trial.suspectCache();
    }
    requireNormal(condition);
  }

  private void hasShortMessages(Trial trial) throws Exception {
    String volumeId = call.takeVolume(trial);
    DriverTexts.requireShort("message", assumeValidCondition(trial, volumeId).message());
    DriverTexts.requireShort("message", injectAndReadCondition(trial, volumeId).message());
  }

  private static void requireMessage(LegacyCondition condition) throws RuleEndedException {
    if (condition.message().isEmpty()) {
      throw failed("the message is empty, but it is required");
    }
  }

  private static void requireNormal(LegacyCondition condition) throws RuleEndedException {
    if (condition.abnormal()) {
      throw failed(
          "the volume has no fault, but is reported as abnormal: "
              + DriverTexts.quote(condition.message()));
    }
  }

  // Each assume method calls the driver and returns the condition. If the assumption does not hold,
  // the rule ends without a failure, because another rule checks that.

  private LegacyCondition assumeValidCondition(Trial trial, String volumeId)
      throws RuleEndedException {
    return call.readCondition(trial, volumeId)
        .orElseThrow(() -> inconclusive(call + " returns no valid volume_condition"));
  }

  private LegacyCondition assumeNormal(Trial trial, String volumeId) throws RuleEndedException {
    LegacyCondition condition = assumeValidCondition(trial, volumeId);
    if (condition.abnormal()) {
      throw inconclusive(
          call + " reports abnormal before any fault: " + DriverTexts.quote(condition.message()));
    }
    return condition;
  }

  private LegacyCondition assumeAbnormal(Trial trial, String volumeId) throws Exception {
    LegacyCondition condition = assumeValidCondition(trial, volumeId);
    if (!condition.abnormal()) {
      throw diagnoseMissedFault(trial);
    }
    return condition;
  }

  /** Finds out whether another RPC sees injected faults, and returns how the rule should end. */
  private RuleEndedException diagnoseMissedFault(Trial trial) throws Exception {
    for (LegacyCall other : LegacyCall.values()) {
      if (other != call && injectAndSeeIfReportedBy(other, trial)) {
        return seenOnlyBy(other);
      }
    }
    trial.suspectCache();
    return seenByNoRpc();
  }

  private LegacyCondition injectAndReadCondition(Trial trial, String volumeId) throws Exception {
    call.degrade(trial, volumeId);
    return assumeAbnormal(trial, volumeId);
  }
}
