package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.internal.reconciler.VolumeKind.VOLUME;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.reconciler.HealthKind;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerRules;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Calls a reconcile function with all inputs, until it violates a rule. */
final class ReconcilerTrial {
  private static final int HISTORIES = 300;
  private static final Pattern LONG_TEXT = Pattern.compile("R{20,}|m{20,}");

  private final Function<Reconciliation<VolumeHealthCondition>, Health<VolumeHealthCondition>>
      function;
  private final ContractRule rule;
  private final boolean storesHealthy;

  ReconcilerTrial(
      Function<Reconciliation<VolumeHealthCondition>, Health<VolumeHealthCondition>> function,
      ContractRule rule) {
    this.function = function;
    this.rule = rule;
    storesHealthy = ReconcilerRules.storesHealthy(VOLUME, function);
  }

  static ReconcilerInputs<VolumeHealthCondition> volumeInputs(ContractOptions options) {
    if (options.limitsConditions) {
      return inputs(VOLUME, options.conditions, options.maxConditions, options);
    }
    return defaultInputs(VOLUME, options);
  }

  static <C extends HealthCondition<C>> ReconcilerInputs<C> defaultInputs(
      HealthKind<C> kind, ContractOptions options) {
    return inputs(kind, kind.defaultPool(), ReconcilerInputs.MAX_CONDITIONS, options);
  }

  private static <C extends HealthCondition<C>> ReconcilerInputs<C> inputs(
      HealthKind<C> kind, List<C> pool, int perVolume, ContractOptions options) {
    boolean hasPartlyUnknownReports =
        options.rules.contains(ContractRule.PARTLY_FAILED_CHECKS_ONLY_ADD);
    return new ReconcilerInputs<>(kind, pool, perVolume, hasPartlyUnknownReports);
  }

  /** Throws for the first violation. The smallest inputs come first, so it needs no shrinking. */
  void run(ReconcilerInputs<VolumeHealthCondition> inputs, ContractOptions options) {
    inputs.all().forEach(call -> play(call, ""));
    int histories = Objects.requireNonNullElse(options.histories, HISTORIES);
    for (int i = 0; i < histories; i++) {
      String origin = describeHistory(options.seed + i);
      inputs.playHistory(new SplittableRandom(options.seed + i), call -> play(call, origin));
    }
  }

  static String describeHistory(long seed) {
    return "\nFound by a random history (replay with -D%s=%d)"
        .formatted(ContractOptions.SEED_PROPERTY, seed);
  }

  /** Returns the status that is stored after the call. */
  @CanIgnoreReturnValue
  private Health<VolumeHealthCondition> play(
      Reconciliation<VolumeHealthCondition> call, String origin) {
    Health<VolumeHealthCondition> next;
    Supplier<String> expectation;
    try {
      next = function.apply(call);
      expectation =
          new ReconcilerRules<>(function, storesHealthy, call, next).unmetExpectations().get(rule);
    } catch (RuntimeException | AssertionError e) {
      if (rule == ReconcilerRules.mainRuleOf(call)) {
        throw failure(rule, "reconcile threw " + e + call.describe() + origin, e);
      }
      return call.stored(); // The test of that rule reports it.
    }
    if (expectation != null) {
      String result = "\n  result: " + VOLUME.describe(next);
      throw failure(rule, expectation.get() + call.describe() + result + origin, null);
    }
    return next;
  }

  static AssertionError failure(ContractRule rule, String detail, @Nullable Throwable cause) {
    return new AssertionError(new Violation(rule, abbreviate(detail)).getMessage(), cause);
  }

  /** Shortens the longest reasons and messages, which repeat one letter. */
  private static String abbreviate(String text) {
    return LONG_TEXT
        .matcher(text)
        .replaceAll(run -> "%s{%d times}".formatted(run.group().charAt(0), run.group().length()));
  }
}
