package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.WRITES_HAVE_A_PRECONDITION;

import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.history.Step;
import io.github.csihealth.testkit.internal.history.Step.Kind;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * One step of a history, with all that is needed to play it, and the actions that many steps share.
 *
 * @param rule the rule that is blamed for a violation during this step
 */
record StepContext(
    ContractEnvironment environment,
    ControllerRunner controller,
    TestClaims claims,
    ClaimChecker checker,
    Convergence convergence,
    ContractOptions options,
    Step step,
    ContractRule rule) {

  /** Once this many polls have begun, one whole poll has followed a change. */
  static final int POLLS_TO_NOTICE_A_CHANGE = 2;

  /** For how many polls a misleading state lasts, before the PVCs are checked for wrong health. */
  static final int POLLS_TO_MAKE_A_MISTAKE = 4;

  /**
   * Creates the context of a step, and chooses its rule. The rule of a plain report depends on the
   * PVC's previous conditions, so this creates that PVC if it is missing.
   */
  static StepContext prepare(
      ContractEnvironment environment,
      ControllerRunner controller,
      TestClaims claims,
      ClaimChecker checker,
      Step step,
      ContractOptions options) {
    ContractRule rule = step.kind().rule();
    if (step.kind() == Kind.REPORT) {
      TestClaim claim = claims.getOrCreate(step.pvc());
      rule = ReconcilerRules.ruleFor(claim.expectedConditions(), step.report());
    } else if (step.kind() == Kind.RECREATE_IN_WRITE
        && options.isEnabled(WRITES_HAVE_A_PRECONDITION)) {
      // This rule is stricter than the kind's own: the write must not reach the recreated PVC.
      rule = WRITES_HAVE_A_PRECONDITION;
    }
    var convergence = new Convergence(environment, controller, claims, checker, rule, options);
    return new StepContext(
        environment, controller, claims, checker, convergence, options, step, rule);
  }

  /** Returns the step's PVC, and creates it on a healthy volume if it is missing. */
  TestClaim getOrCreateClaim() {
    return claims.getOrCreate(step.pvc());
  }

  /** Makes the driver report the step's conditions for the step's PVC. */
  void reportConditions() {
    getOrCreateClaim().report(step.report());
  }

  /** Recreates the step's PVC on a new volume, which has the step's conditions. */
  void recreateClaim() {
    claims.recreate(step.pvc(), step.report(), VolumeHealthStatus.ABSENT);
  }

  /** Stops the controller, runs the action, and starts the controller again. */
  void restart(Runnable whileStopped) throws Exception {
    controller.lifecycle().stop();
    whileStopped.run();
    controller.start(rule);
  }

  /** Restarts the controller, and reports the step's conditions while it is stopped. */
  void restartAndReport() throws Exception {
    restart(this::reportConditions);
  }

  /** Lets the controller work, and returns whether the condition came true within the timeout. */
  boolean await(BooleanSupplier condition) throws Exception {
    return controller.await(rule, condition);
  }

  /** Lets the controller work until the condition holds, or the limit has passed. */
  void await(BooleanSupplier condition, Duration limit) throws Exception {
    controller.await(rule, condition, limit);
  }

  void runPolls(int count) throws Exception {
    controller.runPolls(rule, count);
  }
}
