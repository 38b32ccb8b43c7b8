package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;

import io.github.csihealth.testkit.internal.history.History;
import io.github.csihealth.testkit.internal.history.Scenarios;
import io.github.csihealth.testkit.internal.history.Step;
import io.github.csihealth.testkit.internal.history.Step.Kind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Decides which tests and steps apply to the controller under test. That depends on the options,
 * and on what the controller has shown so far, such as whether it uses the simulated clock, and
 * whether it polls a CSI driver or a vendor's own API.
 *
 * <p>An outage step lets a fault hit several PVCs. Its {@link Step#briefFaults} are the kinds of
 * ordinary steps that inject the same fault briefly. The outage applies only if those kinds suit
 * the controller, and their rules are enabled.
 */
final class Applicability {
  /**
   * The rules that apply only if the controller sends a certain request, with a name for that
   * request.
   */
  private static final Map<ContractRule, String> REQUIRED_REQUESTS =
      Map.of(
          WATCHES_ARE_RESUMED, "watch of PVCs or PVs",
          ALL_API_PAGES_ARE_READ, "list of PVCs or PVs with a limit",
          FAILED_READS_ARE_RETRIED, "read of PVCs or PVs");

  /**
   * {@code REPORTS_ARE_NOT_DELAYED} measures the delay of a write only if one of these rules is
   * enabled and requires that write.
   */
  private static final Set<ContractRule> RULES_OF_TIMED_WRITES =
      Set.of(ContractRule.REPORTS_ARE_STORED, ContractRule.RECOVERY_CLEARS_CONDITIONS);

  private final ContractEnvironment environment;
  private final ControllerRunner controller;
  private final ContractOptions options;

  Applicability(
      ContractEnvironment environment, ControllerRunner controller, ContractOptions options) {
    this.environment = environment;
    this.controller = controller;
    this.options = options;
  }

  private Stream<History> allHistories(ContractRule rule) {
    return Scenarios.of(rule, options.conditions, options.maxConditions).stream();
  }

  /** Returns the histories of a rule's test, without the steps that do not apply. */
  List<History> playableHistories(ContractRule rule) {
    return allHistories(rule)
        .map(this::withoutInapplicableSteps)
        .filter(history -> !history.steps().isEmpty())
        .toList();
  }

  private History withoutInapplicableSteps(History history) {
    return new History(
        history.steps().stream()
            .filter(this::stepSuitsController)
            .filter(this::areRulesOfBriefFaultsEnabled)
            .toList());
  }

  /**
   * Returns the required rules that the outages of this rule's test depend on, and that the user
   * has disabled. Outages that do not suit the controller are ignored.
   */
  List<ContractRule> disabledRulesOfOutages(ContractRule rule) {
    return disabledAmong(
        allHistories(rule)
            .flatMap(history -> history.steps().stream())
            .filter(this::stepSuitsController)
            .flatMap(step -> step.briefFaults().stream())
            .map(Kind::rule)
            .filter(dependency -> !dependency.isOptional()));
  }

  /** Skips the test before it runs, if its rule cannot apply to this controller. */
  void assumeApplicable(ContractRule rule) {
    switch (rule) {
      case ALL_PAGES_ARE_READ,
          REPEATED_ENTRIES_ARE_TOLERATED,
          HUNG_RPCS_TIME_OUT,
          DRIVERS_WITHOUT_LIST_ARE_POLLED,
          INVALID_REPORTS_ARE_REPAIRED,
          NEW_MESSAGES_ARE_STORED,
          ENDLESS_LISTS_ARE_ABANDONED,
          FAILED_LISTS_RESET_ABSENCES,
          RECOVERY_NEEDS_NO_GET,
          EMPTY_RESPONSES_CLEAR_NOTHING ->
          Assumptions.assumeFalse(
              environment.backend().isVendorApiUsed(), "it does not apply to a vendor API");
      case ORDER_IS_NO_CHANGE, UNKNOWN_STATUSES_ARE_TOLERATED ->
          Assumptions.assumeTrue(options.maxConditions > 1, "a volume has only one condition");
      default -> {}
    }
  }

  /** Skips the test after it has run, if the controller never met the situation of its rule. */
  void assumeExercised(ContractRule rule) {
    if (rule == NEW_MESSAGES_ARE_STORED) {
      Assumptions.assumeTrue(
          environment.time().isSimulated(),
          "it needs a stepped controller on the environment's clock");
    }
    if (rule == ContractRule.REPORTS_ARE_NOT_DELAYED) {
      Assumptions.assumeFalse(
          controller.waiter().needsRealTime(),
          "it needs a stepped controller on the environment's clock, without an informer");
    }
    if (REQUIRED_REQUESTS.containsKey(rule)) {
      Assumptions.assumeTrue(
          environment.observations().wasExercised(rule),
          "the controller sends no " + REQUIRED_REQUESTS.get(rule));
    }
  }

  /** Whether the rules of the step's brief faults are enabled. Only an outage has any. */
  private boolean areRulesOfBriefFaultsEnabled(Step step) {
    return step.briefFaults().stream().allMatch(kind -> options.isEnabled(kind.rule()));
  }

  private boolean stepSuitsController(Step step) {
    if (step.outage().isEmpty()) {
      return kindSuitsController(step.kind());
    }
    // In real time, each outage takes seconds, so only a few are played.
    boolean suitsClock =
        environment.time().isSimulated() || step.outage().get().isPlayedInRealTime();
    return suitsClock && step.briefFaults().stream().allMatch(this::kindSuitsController);
  }

  private boolean kindSuitsController(Kind kind) {
    if (kind.needsCsi() && environment.backend().isVendorApiUsed()) {
      return false;
    }
    boolean needsTwoConditions = kind == Kind.MIXED;
    return !needsTwoConditions || options.maxConditions > 1;
  }

  List<Kind> kindsForRandomHistories() {
    return Stream.of(Kind.values()).filter(this::occursInRandomHistories).toList();
  }

  private boolean occursInRandomHistories(Kind kind) {
    if (kind == Kind.REPORT) {
      return true; // Reports occur even if the rule of this kind is disabled.
    }
    // Restarting a controller that is not stepped takes seconds, so random histories avoid that.
    boolean isSlow = kind.isSlow() || (kind.restarts() && !controller.lifecycle().isStepped());
    return kindSuitsController(kind)
        && options.isEnabled(kind.rule())
        && !isSlow
        && !kind.needsManyVolumes();
  }

  /** Returns the disabled rules that leave {@code REPORTS_ARE_NOT_DELAYED} no write to time. */
  List<ContractRule> disabledRulesOfTimedWrites(ContractRule rule) {
    if (rule != ContractRule.REPORTS_ARE_NOT_DELAYED
        || RULES_OF_TIMED_WRITES.stream().anyMatch(options::isEnabled)) {
      return List.of();
    }
    return disabledAmong(RULES_OF_TIMED_WRITES.stream());
  }

  private List<ContractRule> disabledAmong(Stream<ContractRule> rules) {
    return rules.filter(rule -> !options.isEnabled(rule)).distinct().sorted().toList();
  }

  /**
   * Warns that the test of a rule was cut short, if any of the violated rules is disabled. Maven
   * only counts skipped tests, and does not show why they were skipped. The test does not fail,
   * because the user tolerates those violations, and the steps before them were checked.
   */
  void warnOfDisabledRules(ContractRule unchecked, Stream<ContractRule> violated) {
    List<ContractRule> disabled = disabledAmong(violated);
    if (!disabled.isEmpty()) {
      System.err.printf(
          "WARNING: the enabled rule %s was checked only in part, because its test ran into violations of the disabled rules %s. To check the rest, fix those violations.%n",
          unchecked, disabled);
    }
  }
}
