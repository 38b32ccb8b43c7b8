package io.github.csihealth.testkit.contract;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A broken rule. */
final class Violation extends AssertionError {
  private static final long serialVersionUID = 1L;

  private final ContractRule rule;
  private final String detail;
  private final Symptom symptom;

  enum Symptom {
    /** The controller has done something wrong, such as storing the wrong conditions. */
    WRONG_STATE,
    /** A report never arrived on its PVC, which may have another cause than the rule's. */
    MISSING_WRITE,
    /** The controller has exited, does not poll, or writes in a format that the server rejects. */
    STANDSTILL
  }

  Violation(ContractRule rule, String detail) {
    this(rule, detail, Symptom.WRONG_STATE);
  }

  Violation(ContractRule rule, String detail, Symptom symptom) {
    super(rule + " is violated (" + rule.source() + "): " + detail);
    this.rule = rule;
    this.detail = detail;
    this.symptom = symptom;
  }

  ContractRule rule() {
    return rule;
  }

  /** Returns the first line of the detail, without the requests and the controller's output. */
  String summary() {
    return detail.lines().findFirst().orElse("");
  }

  boolean isStandstill() {
    return symptom == Symptom.STANDSTILL;
  }

  boolean isMissingWrite() {
    return symptom == Symptom.MISSING_WRITE;
  }

  /** Returns a copy with more detail, whose cause is the controller's exception, if any. */
  Violation withEvidence(String evidence, Optional<Throwable> crash) {
    var violation = new Violation(rule, detail + evidence, symptom);
    crash.ifPresent(violation::initCause);
    return violation;
  }

  /**
   * Whether the same exception, from the same code, kept the controller from working in both
   * violations.
   */
  boolean isSameCrashAs(Violation other) {
    return describeCrash().isPresent() && describeCrash().equals(other.describeCrash());
  }

  private Optional<String> describeCrash() {
    Throwable crash = getCause();
    // An exception explains a write that is missing, but not a write that is wrong.
    if (crash == null || symptom == Symptom.WRONG_STATE) {
      return Optional.empty();
    }
    // The frames from ControllerUnderTest on belong to the contract, and differ between tests.
    List<StackTraceElement> controllerFrames =
        Stream.of(crash.getStackTrace())
            .takeWhile(frame -> !frame.getClassName().equals(ControllerUnderTest.class.getName()))
            .toList();
    return Optional.of(crash + " at " + controllerFrames);
  }
}
