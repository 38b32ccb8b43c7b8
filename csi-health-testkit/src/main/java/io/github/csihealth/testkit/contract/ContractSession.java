package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;

import com.google.common.collect.Iterables;
import io.github.csihealth.testkit.contract.Step.Kind;
import io.github.csihealth.testkit.contract.Violation.Symptom;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Runs the tests of one {@link ControllerContract}, one at a time, on one API server and driver.
 */
final class ContractSession {
  private record Failure(Violation violation, History history) {}

  private final ContractOptions options;
  private final ContractEnvironment environment;
  private final ControllerRunner controller;
  private boolean isHopeless;
  private boolean hasPassedAStep;
  private int histories;
  private int stepsBegun;

  ContractSession(ControllerContract contract, ContractOptions options) throws IOException {
    this.options = options;
    environment = new ContractEnvironment(options.driverName);
    environment.server.boundClaim("default", "idle", options.driverName, Backend.IDLE_VOLUME);
    controller =
        new ControllerRunner(environment, () -> contract.start(environment), options.timeout);
  }

  synchronized void check(ContractRule rule) throws Exception {
    Assumptions.assumeTrue(options.rules.contains(rule), "the rule is disabled");
    start();
    assumeApplicable(rule);
    var history =
        new History(
            Scenarios.of(rule, options).steps().stream()
                .filter(step -> isPlayable(step.kind()))
                .toList());
    try {
      play(history);
    } catch (Violation violation) {
      Failure cause = causeOf(violation, history);
      Assumptions.assumeTrue(
          isHopeless || options.rules.contains(cause.violation.rule),
          "it depends on the disabled rule " + cause.violation.rule);
      throw cause.history.failure(cause.violation, "History");
    }
    Assumptions.assumeTrue(
        rule != NEW_MESSAGES_ARE_STORED || environment.isTimeSimulated(),
        "it needs a stepped controller on the environment's clock");
    Assumptions.assumeTrue(
        environment.met.contains(rule)
            || !Set.of(WATCHES_ARE_RESUMED, ALL_API_PAGES_ARE_READ, FAILED_READS_ARE_RETRIED)
                .contains(rule),
        "the controller makes no such request");
  }

  private void assumeApplicable(ContractRule rule) {
    switch (rule) {
      case ALL_PAGES_ARE_READ,
          REPEATED_ENTRIES_ARE_TOLERATED,
          HUNG_RPCS_TIME_OUT,
          DRIVERS_WITHOUT_LIST_ARE_POLLED,
          INVALID_REPORTS_ARE_REPAIRED,
          NEW_MESSAGES_ARE_STORED ->
          Assumptions.assumeFalse(
              environment.backend.isVendorApiUsed(), "it does not apply to a vendor API");
      case ORDER_IS_NO_CHANGE, UNKNOWN_STATUSES_ARE_TOLERATED ->
          Assumptions.assumeTrue(options.maxConditions > 1, "a volume has only one condition");
      default -> {}
    }
  }

  private boolean isPlayable(Kind kind) {
    return !(kind.needsCsi() && environment.backend.isVendorApiUsed())
        && (kind != Kind.MIXED || options.maxConditions > 1);
  }

  synchronized void checkRandomHistories() throws Exception {
    start();
    // Restarting a process takes seconds, so only its named tests do that.
    List<Kind> kinds =
        Stream.of(Kind.values())
            .filter(
                kind ->
                    kind == Kind.REPORT
                        || (isPlayable(kind)
                            && !kind.isSlow()
                            && options.rules.contains(kind.rule)
                            && (controller.isStepped() || !kind.restarts())))
            .toList();
    int passed = 0;
    for (int i = 0;
        i < Objects.requireNonNullElse(options.histories, environment.isTimeSimulated() ? 25 : 3);
        i++) {
      History history = History.random(options.seed + i, kinds, List.of("a", "a", "b"), options);
      try {
        play(history);
        passed++;
      } catch (Violation violation) {
        Failure cause = causeOf(violation, history);
        if (isHopeless) {
          throw cause.history.failure(cause.violation, "History");
        }
        if (options.rules.contains(cause.violation.rule)) {
          throw cause.history.shrink(cause.violation, options.seed + i, this::play);
        }
      }
    }
    Assumptions.assumeTrue(passed > 0, "every history ran into a disabled rule");
  }

  /**
   * If a report was not stored in a step with a disturbance, repeats the history without it. If the
   * report is still not stored, the controller breaks a more basic rule than the step's.
   */
  private Failure causeOf(Violation violation, History history) throws Exception {
    History played = playedPartOf(history);
    // It has no step if the controller did not start.
    Step last = Iterables.getLast(played.steps(), new Step(Kind.REPORT, "", List.of()));
    boolean recreates = last.kind().undisturbed() == Kind.RECREATE;
    if (recreates || (violation.isMissingWrite() && last.kind() != Kind.REPORT)) {
      var steps = new ArrayList<>(played.steps());
      steps.set(steps.size() - 1, new Step(last.kind().undisturbed(), last.pvc(), last.report()));
      var undisturbed = new History(steps);
      try {
        play(undisturbed);
      } catch (Violation basic) {
        if (recreates) {
          return causeOf(basic, undisturbed);
        }
        if (basic.isMissingWrite()) {
          return stopIfHopeless(new Failure(basic, playedPartOf(undisturbed)));
        }
      }
    }
    return stopIfHopeless(new Failure(violation, played));
  }

  /** Each further test would wait for its timeout, and fail for the same reason. */
  private Failure stopIfHopeless(Failure failure) {
    Violation violation = failure.violation;
    isHopeless =
        violation.symptom == Symptom.STANDSTILL
            ? !hasPassedAStep
                && failure.history.steps().stream().allMatch(step -> step.kind() == Kind.REPORT)
            : violation.isMissingWrite()
                && violation.rule == REPORTS_ARE_STORED
                && !environment.hasStoredHealth;
    return failure;
  }

  private History playedPartOf(History history) {
    return new History(history.steps().subList(0, stepsBegun));
  }

  private void start() throws Exception {
    Assumptions.assumeFalse(
        isHopeless, "the controller cannot work at all; see the test that failed");
    try {
      controller.start(REPORTS_ARE_STORED);
    } catch (Violation violation) {
      isHopeless = true;
      throw withEvidence(violation);
    }
  }

  private Violation withEvidence(Violation violation) throws IOException {
    return violation.plus(environment.describeRejections() + controller.lastWords());
  }

  private void play(History history) throws Exception {
    var claims = new TestClaims(environment, "test-" + ++histories);
    boolean isReusable = false;
    stepsBegun = 0;
    try {
      controller.start(REPORTS_ARE_STORED);
      for (Step step : history.steps()) {
        stepsBegun++;
        new StepPlayer(environment, controller, claims, step, options).play();
        hasPassedAStep = true;
      }
      isReusable = !controller.isStepped() && environment.backend.offersList();
    } catch (Violation violation) {
      throw withEvidence(violation);
    } finally {
      if (!isReusable) {
        controller.stop();
      }
      claims.deleteAll();
      environment.endHistory();
    }
  }

  synchronized void close() throws Exception {
    try {
      controller.stop();
    } finally {
      environment.close();
    }
  }
}
