package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_STATUSES_ARE_TOLERATED;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.contract.Step.Kind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * A JUnit base class that tests a pure reconcile function against KEP-1432. Extend it, and
 * implement {@link #reconcile}:
 *
 * <pre>{@code
 * class MyReconcilerTest extends ReconcilerContract {
 *   protected VolumeHealthStatus reconcile(VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
 *     return MyReconciler.next(stored, report, now);
 *   }
 * }
 * }</pre>
 *
 * <p>Your class inherits one test for each {@link ContractRule} that applies to a pure function:
 * those about storing, replacing and clearing conditions, unchanged health, the transition time and
 * unknown statuses. It does not send the partly unknown reports of {@link
 * VolumeHealthReport#combine}. Each test runs 300 random histories by default. A history is a
 * sequence of reports: it starts from {@link VolumeHealthStatus#ABSENT}, and passes each result on
 * as the next stored status. A failure shows the shrunk history and the seed that reproduces it.
 *
 * <p>The contract does not need jqwik. To write properties of your own, see {@link
 * io.github.csihealth.testkit.arbitraries.HealthArbitraries}. To test a whole controller, use
 * {@link ControllerContract}.
 */
public abstract class ReconcilerContract {
  static final List<ContractRule> RULES =
      List.of(
          REPORTS_ARE_STORED,
          REPORTS_REPLACE_CONDITIONS,
          RECOVERY_CLEARS_CONDITIONS,
          UNCHANGED_HEALTH_IS_NOT_WRITTEN,
          TRANSITIONS_MOVE_THE_TIME,
          ONLY_TRANSITIONS_MOVE_THE_TIME,
          NEW_MESSAGES_ARE_STORED,
          UNKNOWN_IS_NOT_HEALTHY,
          UNKNOWN_STATUSES_ARE_TOLERATED);

  private static final int HISTORIES = 300;

  /** Creates the test. JUnit calls this through your subclass. */
  protected ReconcilerContract() {}

  /**
   * Calls the function under test, which computes the next health of a PersistentVolumeClaim (PVC).
   *
   * @param stored the PVC's current health; {@link VolumeHealthStatus#ABSENT} if it has none
   * @param report the driver's latest report, which may have unrecognized conditions
   * @param now the current time, to use as the transition time
   * @return the health to store, or a status equal to {@code stored} if there is nothing to write;
   *     never null
   */
  protected abstract VolumeHealthStatus reconcile(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now);

  /**
   * Customizes the contract before its tests run. Override it to enable or disable rules, or to
   * change other options. The driver name and the timeout have no effect here. By default, it does
   * nothing.
   */
  protected void configure(ContractOptions options) {}

  private ContractOptions contractOptions() {
    ContractOptions options = new ContractOptions();
    configure(options);
    return options;
  }

  @TestFactory
  final Stream<DynamicTest> contract() {
    return RULES.stream()
        .filter(contractOptions().rules::contains)
        .map(rule -> DynamicTest.dynamicTest(rule.name(), () -> checkRule(rule)));
  }

  final void checkRule(ContractRule rule) throws Exception {
    ContractOptions options = contractOptions();
    for (long seed = options.seed;
        seed < options.seed + Objects.requireNonNullElse(options.histories, HISTORIES);
        seed++) {
      History history =
          History.random(
              seed, List.of(Kind.REPORT, Kind.UNKNOWN, Kind.MIXED), List.of("a"), options);
      try {
        play(history, rule);
      } catch (Violation violation) {
        throw history.shrink(violation, seed, smaller -> play(smaller, rule));
      }
    }
  }

  private void play(History history, ContractRule tested) {
    VolumeHealthStatus stored = VolumeHealthStatus.ABSENT;
    Instant now = Instant.parse("2026-01-01T00:00:00Z");
    for (Step step : history.steps()) {
      now = now.plusMillis(600_250);
      try {
        stored = play(step, stored, now);
      } catch (Violation violation) {
        if (violation.rule == tested) {
          throw violation;
        }
        // The test of that rule reports it. This one goes on from a valid status.
        stored = new VolumeHealthStatus(step.report(), now);
      }
    }
  }

  private VolumeHealthStatus play(Step step, VolumeHealthStatus stored, Instant now) {
    var conditions = new ArrayList<>(step.kind() == Kind.UNKNOWN ? List.of() : step.report());
    if (step.kind() != Kind.REPORT) {
      conditions.add(Step.UNKNOWN_CONDITION);
    }
    var report = VolumeHealthReport.of(conditions);
    ContractRule rule =
        report.isUnknown()
            ? UNKNOWN_IS_NOT_HEALTHY
            : step.kind() == Kind.MIXED
                ? UNKNOWN_STATUSES_ARE_TOLERATED
                : Laws.ruleFor(stored.conditions(), report.conditions());
    VolumeHealthStatus next = call(rule, stored, report, now);
    boolean isComplete = Laws.sameContent(next.conditions(), report.conditions());
    boolean holds =
        switch (rule) {
          case UNKNOWN_IS_NOT_HEALTHY ->
              !next.isReportedHealthy() && (stored.isHealthy() || !next.isHealthy());
          case UNKNOWN_STATUSES_ARE_TOLERATED ->
              Laws.keys(next.conditions()).containsAll(Laws.keys(report.conditions()));
          // The first healthy report may be stored, to mark the volume as checked.
          case UNCHANGED_HEALTH_IS_NOT_WRITTEN ->
              next.equals(stored)
                  || (stored.state() == HealthState.NOT_REPORTED
                      && next.isHealthy()
                      && call(rule, next, report, now.plusSeconds(60)).equals(next));
          default ->
              isComplete
                  || (Laws.sameKeys(stored.conditions(), report.conditions())
                      && next.conditions().equals(stored.conditions()));
        };
    Supplier<String> detail =
        () -> "the report %s turned %s into %s".formatted(report, stored.toJson(), next.toJson());
    rule.require(holds, detail);
    Laws.checkTime(stored, next, now, now);
    NEW_MESSAGES_ARE_STORED.require(isComplete || step.kind() != Kind.REPORT, detail);
    return next;
  }

  private VolumeHealthStatus call(
      ContractRule rule, VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    try {
      return Objects.requireNonNull(
          reconcile(stored, report, now),
          "reconcile returned null; for no health, return VolumeHealthStatus.ABSENT");
    } catch (RuntimeException e) {
      throw new Violation(rule, e.toString());
    }
  }
}
