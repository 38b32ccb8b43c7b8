package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.conformance.Rules.CATCHES_UP;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A fault whose repair fails is repaired later, or reported as left behind. */
class FailedRepairsTest {
  private static final String RECOVERY = "reports no conditions after a recovery";
  private static final String FAULT = "reports a fault";
  private static final String OUTAGE = "outage";

  /**
   * The calls of the injector that throw. The rule {@code CATCHES_UP} first repairs a volume, then
   * makes a fault during one outage, and repairs it during a second.
   */
  private enum Failing {
    FIRST_REPAIR,
    EVERY_REPAIR,
    FIRST_RECONNECTION,
    REPAIRS_DURING_AN_OUTAGE,
    REPAIRS_DURING_AN_OUTAGE_THAT_WORK_ANYWAY,
    EVERY_REPAIR_BUT_THE_FIRST
  }

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final RunState run = new RunState();

  /** The IDs of the faulty volumes, and {@link #OUTAGE} while the backend is disconnected. */
  private final Set<String> faults = new HashSet<>();

  private final class Injector implements FaultInjector {
    private final Failing failing;
    private int repairs;
    private int reconnections;

    Injector(Failing failing) {
      this.failing = failing;
    }

    @Override
    public void degradeVolume(String volumeId) {
      faults.add(volumeId);
      driver.degradeVolume(volumeId);
    }

    @Override
    public void recoverVolume(String volumeId) {
      repairs++;
      boolean isInOutage = faults.contains(OUTAGE);
      failIf(failing == Failing.EVERY_REPAIR);
      failIf(failing == Failing.FIRST_REPAIR && repairs == 1);
      failIf(failing == Failing.EVERY_REPAIR_BUT_THE_FIRST && repairs > 1);
      failIf(failing == Failing.REPAIRS_DURING_AN_OUTAGE && isInOutage);
      checkState(faults.remove(volumeId), "nothing to repair");
      driver.recoverVolume(volumeId);
      failIf(failing == Failing.REPAIRS_DURING_AN_OUTAGE_THAT_WORK_ANYWAY && isInOutage);
    }

    @Override
    public void disconnectBackend() {
      faults.add(OUTAGE);
      driver.disconnectBackend();
    }

    @Override
    public void reconnectBackend() {
      reconnections++;
      failIf(failing == Failing.FIRST_RECONNECTION && reconnections == 1);
      checkState(faults.remove(OUTAGE), "nothing to repair");
      driver.reconnectBackend();
    }

    private void failIf(boolean fails) {
      checkState(!fails, "the array is busy");
    }
  }

  /**
   * Checks a rule of ControllerGetVolumeHealth. The suite creates volumes unless some are given.
   */
  private Verdict check(String rule, Failing failing, String... givenVolumes) {
    var conformance =
        driver
            .conformance(driver.fake.channel())
            .faults(new Injector(failing))
            .volumes(List.of(givenVolumes));
    return RuleRunner.run(Rules.named("ControllerGetVolumeHealth " + rule), conformance, run)
        .verdict();
  }

  private void assertNothingIsLeft() {
    assertThat(faults).isEmpty();
    assertThat(run.cleanUpWarning()).isEmpty();
  }

  private void assertOneFaultIsLeftAndReported() {
    assertThat(faults).hasSize(1);
    assertThat(run.cleanUpWarning().orElseThrow().detail())
        .isEqualTo(
            "could not clean up: the fault of volume volume-1 may remain, because the FaultInjector failed: the array is busy");
  }

  @Test
  void aFailedRepairIsTriedAgain() {
    assertThat(check(RECOVERY, Failing.FIRST_REPAIR)).isEqualTo(Verdict.INCONCLUSIVE);
    assertNothingIsLeft();
  }

  @Test
  void aRepairThatKeepsFailingIsReported() {
    assertThat(check(RECOVERY, Failing.EVERY_REPAIR)).isEqualTo(Verdict.INCONCLUSIVE);
    assertOneFaultIsLeftAndReported();
  }

  @Test
  void aRepairThatFirstFailsInTheCleanUpIsTriedAgain() {
    assertThat(check(FAULT, Failing.FIRST_REPAIR)).isEqualTo(Verdict.PASS);
    assertNothingIsLeft();
  }

  @Test
  void theWarningNamesEachGivenVolumeThatKeepsItsFault() {
    driver.fake.healthy("a").healthy("b");
    for (String volumeId : List.of("a", "b")) {
      check(FAULT, Failing.EVERY_REPAIR, volumeId);
    }

    assertThat(run.cleanUpWarning().orElseThrow().detail()).contains("volume a ", "volume b ");
  }

  @Test
  void aRepairThatFailsDuringAnOutageIsMadeRightAfterIt() {
    assertThat(check(CATCHES_UP, Failing.REPAIRS_DURING_AN_OUTAGE)).isEqualTo(Verdict.NOT_ENABLED);
    assertNothingIsLeft();
    assertThat(run.viewsThatMissedAChange())
        .as("later rules still wait for a slow driver")
        .isEmpty();
  }

  @Test
  void aFailedReconnectionIsTriedAgain() {
    assertThat(check(CATCHES_UP, Failing.FIRST_RECONNECTION)).isEqualTo(Verdict.INCONCLUSIVE);
    assertNothingIsLeft();
  }

  @Test
  void aRepairThatFailsDuringAndAfterAnOutageIsReported() {
    assertThat(check(CATCHES_UP, Failing.EVERY_REPAIR_BUT_THE_FIRST))
        .isEqualTo(Verdict.NOT_ENABLED);
    assertOneFaultIsLeftAndReported();
  }

  @Test
  void aRepairThatWorksDuringAnOutageAlthoughItThrowsIsNotReported() {
    assertThat(check(CATCHES_UP, Failing.REPAIRS_DURING_AN_OUTAGE_THAT_WORK_ANYWAY))
        .isEqualTo(Verdict.NOT_ENABLED);
    assertNothingIsLeft();
  }
}
