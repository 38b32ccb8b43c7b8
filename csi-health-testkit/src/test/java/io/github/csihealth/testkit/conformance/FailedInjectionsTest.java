package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.conformance.Rules.CATCHES_UP;
import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An injector that throws may have made its fault, which is then repaired or reported. */
@Timeout(600)
class FailedInjectionsTest {
  private static final String ONE_FAULT = "ControllerGetVolumeHealth reports a fault";
  private static final String TWO_FAULTS = "ControllerGetVolumeHealth " + KEEPS_VOLUMES_APART;
  private static final String OUTAGE = "ControllerGetVolumeHealth " + CATCHES_UP;
  private static final String STORAGE = "NodeGetStorageHealth reports a fault";

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final RunState run = new RunState();

  /** The faults that exist now. Each is named by its volume's ID, "storage" or "outage". */
  private final Set<String> faults = new HashSet<>();

  /** Makes each fault, but throws "timed out" after the one that is named {@code failing}. */
  private class Injector implements FaultInjector {
    private final String failing;
    private boolean canRepairIt = true;

    Injector(String failing) {
      this.failing = failing;
    }

    Injector unableToRepairIt() {
      canRepairIt = false;
      return this;
    }

    @Override
    public void degradeVolume(String volumeId) {
      make(volumeId, () -> driver.degradeVolume(volumeId));
    }

    @Override
    public void recoverVolume(String volumeId) {
      undo(volumeId, () -> driver.recoverVolume(volumeId));
    }

    @Override
    public void degradeStorage() {
      make("storage", driver::degradeStorage);
    }

    @Override
    public void recoverStorage() {
      undo("storage", driver::recoverStorage);
    }

    @Override
    public void disconnectBackend() {
      make("outage", driver::disconnectBackend);
    }

    @Override
    public void reconnectBackend() {
      undo("outage", driver::reconnectBackend);
    }

    private void make(String fault, Runnable change) {
      faults.add(fault);
      change.run();
      checkState(!fault.equals(failing), "timed out");
    }

    private void undo(String fault, Runnable repair) {
      checkState(canRepairIt || !fault.equals(failing), "the array is busy");
      checkState(faults.remove(fault), "nothing to repair");
      repair.run();
    }
  }

  private RuleResult check(String name, FaultInjector injector) {

    return RuleRunner.run(
        Rules.named(name), driver.conformance(driver.fake.channel()).faults(injector), run);
  }

  @ParameterizedTest
  @CsvSource({
    // the fault whose injection throws, verdict, rule
    "volume-1, INCONCLUSIVE, " + ONE_FAULT,
    // A failed second fault is excused, because an injector may hold one fault at a time.
    "volume-2, NOT_CHECKED, " + TWO_FAULTS,
    "storage, INCONCLUSIVE, " + STORAGE,
    "outage, INCONCLUSIVE, " + OUTAGE
  })
  void theFaultIsRepaired(String failing, Verdict verdict, String rule) {
    RuleResult result = check(rule, new Injector(failing));

    assertThat(result.verdict()).isEqualTo(verdict);
    assertThat(result.detail()).endsWith("timed out");
    assertThat(faults).isEmpty();
    assertThat(run.cleanUpWarning()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // the fault whose injection and repair throw, rule
    "volume-1, " + ONE_FAULT,
    "storage, " + STORAGE,
    "outage, " + OUTAGE
  })
  void aFaultThatCannotBeRepairedIsReported(String failing, String rule) {
    var injector = new Injector(failing).unableToRepairIt();

    check(rule, injector);

    assertThat(run.cleanUpWarning().orElseThrow().detail()).contains(failing, "may remain");
  }

  @Test
  void aSecondFaultThatCannotBeRepairedIsReportedByItsRule() {
    var injector = new Injector("volume-2").unableToRepairIt();

    assertThat(check(TWO_FAULTS, injector).detail()).contains("volume volume-2 may remain");
  }

  @Test
  void anInjectorThatHoldsOneFaultGetsNoCleanUpWarning() {
    var held = new ArrayList<String>();
    var injector =
        new FaultInjector() {
          @Override
          public void degradeVolume(String volumeId) {
            checkState(held.isEmpty(), "busy");
            held.add(volumeId);
            driver.degradeVolume(volumeId);
          }

          @Override
          public void recoverVolume(String ignored) {
            checkState(!held.isEmpty(), "nothing to repair");
            driver.recoverVolume(held.remove(0));
          }
        };

    assertThat(check(TWO_FAULTS, injector).verdict()).isEqualTo(Verdict.NOT_CHECKED);
    assertThat(held).isEmpty();
    assertThat(run.cleanUpWarning()).isEmpty();
  }

  @Test
  void aMethodThatIsNotImplementedNeedsNoRepair() {
    for (String rule : List.of(ONE_FAULT, STORAGE)) {
      check(rule, new FaultInjector() {});
    }

    assertThat(run.cleanUpWarning()).isEmpty();
  }
}
