package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.Rules.SURVIVES_AN_OUTAGE;
import static io.github.csihealth.testkit.conformance.Verdicts.assertVerdict;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Drivers that misreport the one status that the injector causes, on each RPC. */
@Timeout(600)
class StatusBugsOfDriversTest {
  /** The storage itself counts as a volume with this ID. */
  private static final String STORAGE = "";

  /** From the mildest to the worst. The storage has no data loss. */
  private enum Health {
    HEALTHY,
    DEGRADED,
    INACCESSIBLE,
    DATA_LOSS
  }

  @AutoClose private final VolumeDriver driver = new VolumeDriver();

  private enum Phase {
    DURING_OUTAGE,
    AFTER_OUTAGE,
    AFTER_REPAIR
  }

  /** Injects faults with the true status. In one phase, the driver reports another one. */
  private final class Misreporting implements FaultInjector {
    private final Set<String> faulty = new HashSet<>();
    private final Health truth;
    private final Phase phase;
    private final Health reported;

    Misreporting(Health truth, Phase phase, Health reported) {
      this.truth = truth;
      this.phase = phase;
      this.reported = reported;
    }

    @Override
    public void degradeVolume(String volumeId) {
      faulty.add(volumeId);
      serve(volumeId, truth);
    }

    @Override
    public void recoverVolume(String volumeId) {
      faulty.remove(volumeId);
      serve(volumeId, phase == Phase.AFTER_REPAIR ? reported : Health.HEALTHY);
    }

    @Override
    public void degradeStorage() {
      degradeVolume(STORAGE);
    }

    @Override
    public void recoverStorage() {
      recoverVolume(STORAGE);
    }

    @Override
    public void disconnectBackend() {
      faulty.forEach(id -> serve(id, phase == Phase.DURING_OUTAGE ? reported : truth));
    }

    @Override
    public void reconnectBackend() {
      faulty.forEach(id -> serve(id, phase == Phase.AFTER_OUTAGE ? reported : truth));
    }
  }

  private void serve(String volumeId, Health status) {
    if (volumeId.equals(STORAGE)) {
      serveStorage(status);
    } else if (status == Health.HEALTHY) {
      driver.fake.healthy(volumeId);
    } else {
      driver.fake.setHealth(
          volumeId, entry(VolumeHealthErrorType.valueOf(status.name()), "Injected", ""));
    }
  }

  private void serveStorage(Health status) {
    if (status == Health.HEALTHY) {
      driver.fake.setStorageHealth();
      return;
    }
    var type =
        status == Health.DEGRADED
            ? StorageHealthErrorType.STORAGE_DEGRADED
            : StorageHealthErrorType.STORAGE_UNREACHABLE;
    driver.fake.setStorageHealth(
        StorageBackendHealth.newBuilder().setStatus(type).setReason("Injected").build());
  }

  static List<Arguments> reports() {
    var rows = new ArrayList<Arguments>();
    for (HealthView view : CurrentView.ALL) {
      Health worst = view.call() == HealthCall.STORAGE ? Health.INACCESSIBLE : Health.DATA_LOSS;
      for (Phase phase : Phase.values()) {
        for (Health truth : EnumSet.range(Health.DEGRADED, worst)) {
          for (Health reported : EnumSet.range(Health.HEALTHY, truth)) {
            rows.add(Arguments.of(view, truth, phase, reported));
          }
        }
      }
    }
    return rows;
  }

  /** Reporting a fault after its repair, or hiding or understating one, fails. */
  private static Verdict expected(Health truth, Phase phase, Health reported) {
    if (phase == Phase.AFTER_REPAIR) {
      return reported == Health.HEALTHY ? Verdict.PASS : Verdict.FAIL;
    }
    return reported == truth ? Verdict.PASS : Verdict.FAIL;
  }

  @ParameterizedTest
  @MethodSource("reports")
  void onlyTheTrueStatusPasses(HealthView view, Health truth, Phase phase, Health reported) {

    RuleResult result =
        driver
            .conformance(driver.fake.channel())
            .faults(new Misreporting(truth, phase, reported))
            .check(Rules.of(view, SURVIVES_AN_OUTAGE));

    assertVerdict(result, expected(truth, phase, reported));
  }
}
