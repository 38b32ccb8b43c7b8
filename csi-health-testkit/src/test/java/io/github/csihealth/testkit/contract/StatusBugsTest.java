package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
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
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.internal.HealthSchema;
import io.github.csihealth.testkit.internal.history.Scenarios;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;

/** A bug that concerns one status, or one change of status, fails its rule's test alone. */
class StatusBugsTest {
  private static final List<VolumeHealthStatusType> STATUSES = HealthSchema.defaultStatuses();

  private final ContractOptions options = new ContractOptions().timeout(Duration.ofMillis(1));
  private ContractSession session;

  private enum Mistake {
    IGNORES_THE_REPORT,
    KEEPS_THE_TIME,
    KEEPS_THE_TIME_OF_ITS_FIRST_CHANGE,
    MOVES_THE_TIME,
    WRITES_AGAIN,
    ERROR_CLEARS,
    ABSENCE_CLEARS,
    UNKNOWN_CLEARS,
    RESTART_CLEARS
  }

  /** A mistake while a PVC goes from exactly one status to exactly another. Null is healthy. */
  private record Bug(
      ContractRule rule, Mistake mistake, VolumeHealthStatusType from, VolumeHealthStatusType to) {
    boolean appliesTo(VolumeHealthStatus stored, VolumeHealthStatus next) {
      return hasOnly(stored, from) && hasOnly(next, to);
    }

    private static boolean hasOnly(VolumeHealthStatus health, VolumeHealthStatusType status) {
      return status == null
          ? health.isHealthy()
          : health.conditions().size() == 1 && health.has(status);
    }
  }

  /** A controller for a vendor API, which is correct except for its bug. */
  private static final class Controller {
    private final ContractEnvironment env;
    private final Bug bug;
    private final Set<String> changedUids = new HashSet<>();
    private int polls;

    Controller(ContractEnvironment env, Bug bug) {
      this.env = env;
      this.bug = bug;
    }

    void poll() throws Exception {
      polls++;
      Instant now = env.clock().instant();
      Map<String, List<VolumeHealthCondition>> health = Map.of();
      Mistake ifAbsent = Mistake.ABSENCE_CLEARS;
      try {
        health = env.vendorHealth();
      } catch (IOException e) {
        ifAbsent = Mistake.ERROR_CLEARS;
      }
      List<Claim> claims = Claim.parseList(env.server().list(TestClaim.PVC_RESOURCE).toString());
      for (var volume :
          PersistentVolume.parseList(env.server().list(TestClaim.PV_RESOURCE).toString())) {
        for (Claim claim : claims.stream().filter(volume::isBoundTo).toList()) {
          List<VolumeHealthCondition> conditions = health.get(volume.volumeHandle());
          if (conditions == null) {
            reconcile(claim, VolumeHealthReport.UNKNOWN, ifAbsent, now);
          } else {
            reconcile(claim, VolumeHealthReport.of(conditions), Mistake.UNKNOWN_CLEARS, now);
          }
        }
      }
    }

    private void reconcile(Claim claim, VolumeHealthReport report, Mistake ifUnknown, Instant now)
        throws Exception {
      VolumeHealthStatus stored = claim.healthIn(HealthPlace.STATUS);
      VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, now);
      Mistake mistake = bug.appliesTo(stored, next) ? bug.mistake() : null;
      if (bug.mistake() == Mistake.KEEPS_THE_TIME_OF_ITS_FIRST_CHANGE) {
        boolean isChange = !stored.isHealthy() && !next.isHealthy() && !next.equals(stored);
        mistake = isChange && !changedUids.add(claim.uid()) ? Mistake.KEEPS_THE_TIME : null;
      }
      if ((mistake == ifUnknown && report.isUnknown())
          || (mistake == Mistake.RESTART_CLEARS && polls == 1)) {
        write(claim, VolumeHealthStatus.ABSENT);
      } else if (mistake == Mistake.KEEPS_THE_TIME) {
        write(
            claim,
            new VolumeHealthStatus(
                next.conditions(),
                Objects.requireNonNullElse(stored.lastTransitionTime(), Instant.EPOCH)));
      } else if (mistake == Mistake.MOVES_THE_TIME && !next.equals(stored)) {
        write(claim, new VolumeHealthStatus(next.conditions(), now));
      } else if (mistake == Mistake.WRITES_AGAIN
          || (mistake != Mistake.IGNORES_THE_REPORT && !next.equals(stored))) {
        write(claim, next);
      }
    }

    private void write(Claim claim, VolumeHealthStatus health) throws Exception {
      var patch = HealthPatch.ofClaim(claim, health, KubernetesVersion.V1_37);
      PlainController.send(
          env, "PATCH", patch.path(), "application/merge-patch+json", patch.body());
    }
  }

  static List<Bug> bugs() {
    var bugs = new ArrayList<Bug>();
    for (VolumeHealthStatusType status : STATUSES) {
      bugs.add(new Bug(REPORTS_ARE_STORED, Mistake.IGNORES_THE_REPORT, null, status));
      bugs.add(new Bug(RECOVERY_CLEARS_CONDITIONS, Mistake.IGNORES_THE_REPORT, status, null));
      bugs.add(new Bug(TRANSITIONS_MOVE_THE_TIME, Mistake.KEEPS_THE_TIME, null, status));
      bugs.add(new Bug(ONLY_TRANSITIONS_MOVE_THE_TIME, Mistake.MOVES_THE_TIME, status, status));
      bugs.add(new Bug(UNCHANGED_HEALTH_IS_NOT_WRITTEN, Mistake.WRITES_AGAIN, status, status));
      bugs.add(new Bug(FAILED_RPCS_CLEAR_NOTHING, Mistake.ERROR_CLEARS, status, status));
      bugs.add(new Bug(ONE_ABSENCE_IS_NO_RECOVERY, Mistake.ABSENCE_CLEARS, status, status));
      bugs.add(new Bug(UNKNOWN_IS_NOT_HEALTHY, Mistake.UNKNOWN_CLEARS, status, status));
      bugs.add(new Bug(STORED_HEALTH_IS_THE_BASELINE, Mistake.RESTART_CLEARS, status, status));
      for (VolumeHealthStatusType other : STATUSES) {
        if (other != status) {
          bugs.add(new Bug(REPORTS_REPLACE_CONDITIONS, Mistake.IGNORES_THE_REPORT, status, other));
          bugs.add(new Bug(TRANSITIONS_MOVE_THE_TIME, Mistake.KEEPS_THE_TIME, status, other));
        }
      }
    }
    return bugs;
  }

  private void openWith(Bug bug) throws IOException {
    var contract =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) {
            return ControllerUnderTest.stepped(new Controller(env, bug)::poll);
          }
        };
    session = new ContractSession(contract, options);
  }

  @AfterEach
  void close() throws Exception {
    if (session != null) {
      session.close();
    }
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void eachBugFailsTheTestOfItsRule(Bug bug) throws Exception {
    openWith(bug);

    assertThatThrownBy(() -> session.check(bug.rule()))
        .hasMessageStartingWith(bug.rule() + " is violated")
        .hasMessageNotContaining("Rerun");
  }

  @Test
  void aBugInALaterTransitionFailsTheTestOfItsRule() throws Exception {
    options.conditions(
        1,
        new VolumeHealthCondition(DEGRADED, "Slow", ""),
        new VolumeHealthCondition(DEGRADED, "PathDown", ""));
    openWith(new Bug(null, Mistake.KEEPS_THE_TIME_OF_ITS_FIRST_CHANGE, null, null));

    assertThatThrownBy(() -> session.check(TRANSITIONS_MOVE_THE_TIME))
        .hasMessageStartingWith("TRANSITIONS_MOVE_THE_TIME is violated");
  }

  @Test
  void withoutAMistakeTheControllerPasses() throws Exception {
    openWith(new Bug(null, null, null, null));

    for (ContractRule rule : bugs().stream().map(Bug::rule).distinct().toList()) {
      assertThatCode(() -> session.check(rule)).doesNotThrowAnyException();
    }
  }

  @Test
  void aViolationInTheHistoryOfAnotherRuleNamesThatTest() throws Exception {
    openWith(new Bug(UNCHANGED_HEALTH_IS_NOT_WRITTEN, Mistake.WRITES_AGAIN, DATA_LOSS, DATA_LOSS));
    assertThatThrownBy(() -> session.check(REPORTS_ARE_STORED))
        .isInstanceOf(TestAbortedException.class);

    assertThatThrownBy(() -> session.check(UNCHANGED_HEALTH_IS_NOT_WRITTEN))
        .hasMessageContaining(
            "The test REPORTS_ARE_STORED found this violation. Rerun the whole class");
  }

  @Test
  void historiesHaveOnlyTheConditionsThatAVendorCanExpress() {
    for (VolumeHealthStatusType other : List.of(INACCESSIBLE, DEGRADED)) {
      var possible =
          List.of(
              new VolumeHealthCondition(INACCESSIBLE, "Offline", ""),
              new VolumeHealthCondition(other, "Other", ""));

      assertThat(
              bugs().stream()
                  .flatMap(bug -> Scenarios.of(bug.rule(), possible, 1).stream())
                  .flatMap(history -> history.steps().stream()))
          .allSatisfy(
              step ->
                  assertThat(Conditions.keys(step.report()))
                      .hasSizeLessThan(2)
                      .isSubsetOf(Conditions.keys(possible)));
    }
  }
}
