package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.internal.reconciler.VolumeKind.VOLUME;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/** Calls a reconcile function with all inputs, until it violates a rule. */
final class ReconcilerTrial {
  private static final int HISTORIES = 300;

  private final Function<Reconciliation<VolumeHealthCondition>, Health<VolumeHealthCondition>>
      function;
  private final ContractRule rule;
  private final boolean storesHealthy;

  ReconcilerTrial(
      Function<Reconciliation<VolumeHealthCondition>, Health<VolumeHealthCondition>> function,
      ContractRule rule) {
    this.function = function;
    this.rule = rule;
    storesHealthy = ReconcilerRules.probeStoresHealthy(VOLUME, function);
  }

  /** Throws for the first violation. The smallest inputs come first, so no shrinking is needed. */
  void run(ReconcilerInputs<VolumeHealthCondition> inputs, ContractOptions options) {
    inputs.all().forEach(call -> callAndCheck(call, /* origin= */ ""));
    int histories = options.historiesOr(HISTORIES);
    for (int i = 0; i < histories; i++) {
      String origin = FunctionContracts.describeHistory(options.seed + i);
      inputs.playHistory(
          new SplittableRandom(options.seed + i), call -> callAndCheck(call, origin));
    }
  }

  /**
   * Calls the function, throws if the result breaks the rule, and returns the status that is stored
   * afterwards.
   *
   * @param origin the end of the failure message, which names the seed of a random history
   */
  @CanIgnoreReturnValue
  private Health<VolumeHealthCondition> callAndCheck(
      Reconciliation<VolumeHealthCondition> call, String origin) {
    Health<VolumeHealthCondition> next;
    Supplier<String> unmetExpectation;
    try {
      next = function.apply(call);
      // Null if the result keeps the rule.
      unmetExpectation =
          new ReconcilerRules<>(function, storesHealthy, call, next)
              .findUnmetExpectations()
              .get(rule);
    } catch (RuntimeException | AssertionError e) {
      if (rule == ReconcilerRules.mainRuleOf(call)) {
        throw FunctionContracts.failure(rule, "reconcile threw " + e + call.describe() + origin, e);
      }
      return call.stored(); // The test of the call's main rule reports the exception.
    }
    if (unmetExpectation != null) {
      String result = "\n  result: " + VOLUME.describe(next);
      throw FunctionContracts.failure(
          rule, unmetExpectation.get() + call.describe() + result + origin, /* cause= */ null);
    }
    return next;
  }
}
