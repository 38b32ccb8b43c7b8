package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import io.github.csihealth.testkit.internal.reconciler.Reconciliation;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Calls a reconcile function with all inputs, until it violates a rule. */
final class ReconcilerTrial {
  private static final int HISTORIES = 300;
  private static final int POLLS_PER_HISTORY = 8;
  private static final Pattern LONG_TEXT = Pattern.compile("R{20,}|m{20,}");

  private final Function<Reconciliation, VolumeHealthStatus> function;
  private final ContractRule rule;
  private final boolean storesHealthy;

  ReconcilerTrial(Function<Reconciliation, VolumeHealthStatus> function, ContractRule rule) {
    this.function = function;
    this.rule = rule;
    storesHealthy = storesHealthy(function);
  }

  private static boolean storesHealthy(Function<Reconciliation, VolumeHealthStatus> function) {
    var call =
        new Reconciliation(
            VolumeHealthStatus.ABSENT, VolumeHealthReport.HEALTHY, ReconcilerInputs.START);
    try {
      return function.apply(call).isReportedHealthy();
    } catch (RuntimeException | AssertionError e) {
      return false; // The same call is among the inputs, and is reported then.
    }
  }

  /** Throws for the first violation. The smallest inputs come first, so it needs no shrinking. */
  void run(ReconcilerInputs inputs, ContractOptions options) {
    inputs.all().forEach(call -> play(call, ""));
    int histories = Objects.requireNonNullElse(options.histories, HISTORIES);
    for (int i = 0; i < histories; i++) {
      playHistory(inputs, options.seed + i);
    }
  }

  /** Passes each result on as the next stored status, which reaches further combinations. */
  private void playHistory(ReconcilerInputs inputs, long seed) {
    String origin =
        "\nFound by a random history (replay with -D%s=%d)".formatted(History.SEED_PROPERTY, seed);
    var random = new SplittableRandom(seed);
    VolumeHealthStatus stored = VolumeHealthStatus.ABSENT;
    Instant now = ReconcilerInputs.START;
    for (int poll = 0; poll < POLLS_PER_HISTORY; poll++) {
      Reconciliation call = inputs.next(stored, now, random);
      stored = play(call, origin);
      now = call.now();
    }
  }

  /** Returns the status that is stored after the call. */
  private VolumeHealthStatus play(Reconciliation call, String origin) {
    VolumeHealthStatus next;
    Optional<String> expectation;
    try {
      next = function.apply(call);
      expectation = new ReconcilerRules(function, storesHealthy, call, next).unmetExpectation(rule);
    } catch (RuntimeException | AssertionError e) {
      if (rule == ReconcilerRules.mainRuleOf(call)) {
        throw failure("reconcile threw " + e + describe(call) + origin, e);
      }
      return call.stored(); // The test of that rule reports it.
    }
    if (expectation.isPresent()) {
      throw failure(
          expectation.get() + describe(call) + "\n  result: " + describe(next) + origin, null);
    }
    return next;
  }

  private AssertionError failure(String detail, @Nullable Throwable cause) {
    return new AssertionError(new Violation(rule, abbreviate(detail)).getMessage(), cause);
  }

  /** Shortens the longest reasons and messages, which repeat one letter. */
  private static String abbreviate(String text) {
    return LONG_TEXT
        .matcher(text)
        .replaceAll(run -> "%s{%d times}".formatted(run.group().charAt(0), run.group().length()));
  }

  private static String describe(Reconciliation call) {
    return "\n  stored: %s\n  report: %s\n  now:    %s"
        .formatted(describe(call.stored()), call.describeReport(), call.now());
  }

  private static String describe(VolumeHealthStatus status) {
    Instant time = status.lastTransitionTime();
    return (status.isReportedHealthy() ? "Healthy" : status.conditions().toString())
        + (time == null ? " without a time" : " since " + time);
  }
}
