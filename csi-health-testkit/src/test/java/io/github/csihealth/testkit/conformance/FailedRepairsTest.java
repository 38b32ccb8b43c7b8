package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkState;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A fault whose repair fails is repaired later, or reported as left behind. */
class FailedRepairsTest {
  private static final String RECOVERY = "reports no conditions after a recovery";
  private static final String OUTAGE =
      "reports faults and repairs that happened during a backend outage";

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final RunState run = new RunState();
  private final Set<String> faults = new HashSet<>();

  /** The repairs and reconnections that fail, counted from 1. */
  private Set<Integer> failingCalls = Set.of();

  private List<String> given = List.of();
  private boolean failsAfterTheChange;
  private int calls;

  private final class Injector implements FaultInjector {
    @Override
    public void degradeVolume(String volumeId) {
      faults.add(volumeId);
      driver.degradeVolume(volumeId);
    }

    @Override
    public void recoverVolume(String volumeId) {
      undo(volumeId, () -> driver.recoverVolume(volumeId));
    }

    @Override
    public void disconnectBackend() {
      faults.add("outage");
      driver.disconnectBackend();
    }

    @Override
    public void reconnectBackend() {
      undo("outage", driver::reconnectBackend);
    }

    private void undo(String fault, Runnable repair) {
      boolean fails = failingCalls.contains(++calls);
      checkState(!fails || failsAfterTheChange, "the array is busy");
      checkState(faults.remove(fault), "nothing to repair");
      repair.run();
      checkState(!fails, "the array is busy");
    }
  }

  private Verdict check(String name, Integer... failing) {
    failingCalls = Set.of(failing);
    var conformance =
        driver.conformance(driver.fake.channel()).faults(new Injector()).volumes(given);
    conformance.overrideRecoveryTime(Duration.ZERO);
    Rule rule =
        DriverConformance.rules().stream()
            .filter(each -> each.name().equals("ControllerGetVolumeHealth " + name))
            .findFirst()
            .orElseThrow();
    return RuleRunner.run(rule, conformance, run).result().verdict();
  }

  private void assertNothingIsLeft() {
    assertThat(faults).isEmpty();
    assertThat(run.cleanUpWarning()).isEmpty();
  }

  private void assertIsReported() {
    assertThat(faults).hasSize(1);
    assertThat(run.cleanUpWarning().orElseThrow().detail())
        .isEqualTo(
            "could not clean up: the fault of volume volume-1 may remain, because the FaultInjector failed: the array is busy");
  }

  @Test
  void aFailedRepairIsTriedAgain() {
    assertThat(check(RECOVERY, 1)).isEqualTo(Verdict.INCONCLUSIVE);
    assertNothingIsLeft();
  }

  @Test
  void aRepairThatKeepsFailingIsReported() {
    assertThat(check(RECOVERY, 1, 2, 3)).isEqualTo(Verdict.INCONCLUSIVE);
    assertIsReported();
  }

  @Test
  void aRepairThatFirstFailsInTheCleanUpIsTriedAgain() {
    assertThat(check("reports a fault", 1)).isEqualTo(Verdict.PASS);
    assertNothingIsLeft();
  }

  @Test
  void theWarningNamesEachGivenVolumeThatKeepsItsFault() {
    driver.fake.healthy("a").healthy("b");
    for (String volumeId : List.of("a", "b")) {
      given = List.of(volumeId);
      check("reports a fault", 1, 2, 3, 4);
    }

    assertThat(run.cleanUpWarning().orElseThrow().detail()).contains("volume a ", "volume b ");
  }

  @Test
  void aRepairThatFailsDuringAnOutageIsMadeRightAfterIt() {
    assertThat(check(OUTAGE, 3)).isEqualTo(Verdict.SKIPPED);
    assertNothingIsLeft();
    assertThat(run.viewsThatMissedAChange())
        .as("later rules still wait for a slow driver")
        .isEmpty();
  }

  @Test
  void aFailedReconnectionIsTriedAgain() {
    assertThat(check(OUTAGE, 2)).isEqualTo(Verdict.INCONCLUSIVE);
    assertNothingIsLeft();
  }

  @Test
  void aRepairThatFailsDuringAndAfterAnOutageIsReported() {
    assertThat(check(OUTAGE, 3, 5, 6, 7)).isEqualTo(Verdict.SKIPPED);
    assertIsReported();
  }

  @Test
  void aRepairThatWorksDuringAnOutageAlthoughItThrowsIsNotReported() {
    failsAfterTheChange = true;
    assertThat(check(OUTAGE, 3)).isEqualTo(Verdict.SKIPPED);
    assertNothingIsLeft();
  }
}
