package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.internal.reconciler.VolumeKind.VOLUME;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.reconciler.HealthKind;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The inputs and errors that the contracts for reconcile functions and patch functions share. */
final class FunctionContracts {
  /** Matches the longest reasons and messages of the inputs, which repeat one letter. */
  private static final Pattern LONG_TEXT = Pattern.compile("R{20,}|m{20,}");

  private FunctionContracts() {}

  static ReconcilerInputs<VolumeHealthCondition> volumeInputs(ContractOptions options) {
    if (options.hasCustomConditions) {
      return new ReconcilerInputs<>(VOLUME, options.conditions, options.maxConditions);
    }
    return defaultInputs(VOLUME);
  }

  static <C extends HealthCondition<C>> ReconcilerInputs<C> defaultInputs(HealthKind<C> kind) {
    return new ReconcilerInputs<>(kind, kind.defaultPool(), ReconcilerInputs.MAX_CONDITIONS);
  }

  static String describeHistory(long seed) {
    return "\nFound by a random history (replay with -D%s=%s)"
        .formatted(ContractOptions.SEED_PROPERTY, seed);
  }

  static AssertionError failure(ContractRule rule, String detail, @Nullable Throwable cause) {
    return new AssertionError(new Violation(rule, abbreviate(detail)).getMessage(), cause);
  }

  /** Replaces each long run of a letter with that letter and the length of the run. */
  private static String abbreviate(String text) {
    return LONG_TEXT
        .matcher(text)
        .replaceAll(run -> "%s{%s times}".formatted(run.group().charAt(0), run.group().length()));
  }
}
