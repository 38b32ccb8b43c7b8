package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.STORED_HEALTH_IS_THE_BASELINE;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.contract.VendorController.Mistake;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A bug that concerns one status, or one change of status, fails its rule's test alone. */
class StatusBugsTest {
  private static final List<VolumeHealthStatusType> HEALTHY = List.of();
  private static final List<List<VolumeHealthStatusType>> SINGLE_STATUSES =
      HealthSchema.defaultStatuses().stream().map(List::of).toList();

  /** The controller is stepped on the simulated clock, so it needs no real time to react. */
  private final ContractOptions options = new ContractOptions().timeout(Duration.ofMillis(1));

  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  /** A mistake while a PVC's conditions go from exactly these statuses to exactly those. */
  private record StatusBug(
      ContractRule rule,
      Mistake mistake,
      List<VolumeHealthStatusType> from,
      List<VolumeHealthStatusType> to)
      implements VendorController.Bug {

    @Override
    public Mistake choose(String uid, VolumeHealthStatus stored, VolumeHealthStatus next) {
      return statusesOf(stored).equals(from) && statusesOf(next).equals(to)
          ? mistake
          : Mistake.NONE;
    }

    private static List<VolumeHealthStatusType> statusesOf(VolumeHealthStatus health) {
      return health.conditions().stream().map(VolumeHealthCondition::status).toList();
    }
  }

  private void openWith(VendorController.Bug bug) throws Exception {
    contract.open(env -> ControllerUnderTest.stepped(new VendorController(env, bug)::poll));
  }

  static List<StatusBug> bugs() {
    var bugs = new ArrayList<StatusBug>();
    for (var status : SINGLE_STATUSES) {
      bugs.add(new StatusBug(REPORTS_ARE_STORED, Mistake.IGNORES_THE_REPORT, HEALTHY, status));
      bugs.add(
          new StatusBug(RECOVERY_CLEARS_CONDITIONS, Mistake.IGNORES_THE_REPORT, status, HEALTHY));
      bugs.add(new StatusBug(TRANSITIONS_MOVE_THE_TIME, Mistake.KEEPS_THE_TIME, HEALTHY, status));
      bugs.add(
          new StatusBug(ONLY_TRANSITIONS_MOVE_THE_TIME, Mistake.MOVES_THE_TIME, status, status));
      bugs.add(
          new StatusBug(UNCHANGED_HEALTH_IS_NOT_WRITTEN, Mistake.WRITES_AGAIN, status, status));
      bugs.add(new StatusBug(FAILED_RPCS_CLEAR_NOTHING, Mistake.ERROR_CLEARS, status, status));
      bugs.add(new StatusBug(ONE_ABSENCE_IS_NO_RECOVERY, Mistake.ABSENCE_CLEARS, status, status));
      bugs.add(new StatusBug(UNKNOWN_IS_NOT_HEALTHY, Mistake.UNKNOWN_CLEARS, status, status));
      bugs.add(
          new StatusBug(STORED_HEALTH_IS_THE_BASELINE, Mistake.RESTART_CLEARS, status, status));
      for (var other : SINGLE_STATUSES) {
        if (!other.equals(status)) {
          bugs.add(
              new StatusBug(REPORTS_REPLACE_CONDITIONS, Mistake.IGNORES_THE_REPORT, status, other));
          bugs.add(new StatusBug(TRANSITIONS_MOVE_THE_TIME, Mistake.KEEPS_THE_TIME, status, other));
        }
      }
    }
    return bugs;
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void eachBugFailsTheTestOfItsRule(StatusBug bug) throws Exception {
    openWith(bug);

    assertThatThrownBy(() -> contract.check(bug.rule()))
        .hasMessageStartingWith(bug.rule() + " is violated")
        .hasMessageNotContaining("Rerun"); // That advice means that another test found it.
  }

  @Test
  void aBugInALaterTransitionFailsTheTestOfItsRule() throws Exception {
    int maxPerReport = 1;
    options.conditions(
        maxPerReport,
        new VolumeHealthCondition(DEGRADED, "Slow", ""),
        new VolumeHealthCondition(DEGRADED, "PathDown", ""));
    var changedUids = new HashSet<String>();
    openWith((uid, stored, next) -> {
      boolean isChangeOfFault = !stored.isHealthy() && !next.isHealthy() && !next.equals(stored);
      // The first change of each PVC is only recorded.
      boolean isLaterChange = isChangeOfFault && !changedUids.add(uid);
      return isLaterChange ? Mistake.KEEPS_THE_TIME : Mistake.NONE;
    });

    assertThatThrownBy(() -> contract.check(TRANSITIONS_MOVE_THE_TIME))
        .hasMessageStartingWith("TRANSITIONS_MOVE_THE_TIME is violated");
  }

  @Test
  void withoutAMistakeTheControllerPasses() throws Exception {
    openWith((uid, stored, next) -> Mistake.NONE);

    for (ContractRule rule : bugs().stream().map(StatusBug::rule).distinct().toList()) {
      contract.assertPasses(rule);
    }
  }

  @Test
  void aViolationInTheHistoryOfAnotherRuleNamesThatTest() throws Exception {
    openWith(
        new StatusBug(
            UNCHANGED_HEALTH_IS_NOT_WRITTEN,
            Mistake.WRITES_AGAIN,
            List.of(DATA_LOSS),
            List.of(DATA_LOSS)));
    // This run meets the bug, and leaves the failure to the test of the bug's own rule.
    contract.assertSkips(REPORTS_ARE_STORED);

    assertThatThrownBy(() -> contract.check(UNCHANGED_HEALTH_IS_NOT_WRITTEN))
        .hasMessageContaining(
            "The test REPORTS_ARE_STORED found this violation. Rerun the whole class");
  }
}
