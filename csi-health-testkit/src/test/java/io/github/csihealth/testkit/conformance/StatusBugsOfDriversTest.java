package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import java.util.ArrayList;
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
  private static final String STORAGE = "";

  /** The statuses of volumes have the numbers 1 to 3 in CSI, from the mildest to the worst. */
  private static final int HEALTHY = 0;

  @AutoClose private final VolumeDriver driver = new VolumeDriver();

  private enum Phase {
    DURING_OUTAGE,
    AFTER_OUTAGE,
    AFTER_REPAIR
  }

  /** Injects faults with the true status. In one phase, the driver reports another one. */
  private final class Misreporting implements FaultInjector {
    private final Set<String> faulty = new HashSet<>();
    private final int truth;
    private final Phase phase;
    private final int reported;

    Misreporting(int truth, Phase phase, int reported) {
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
      serve(volumeId, phase == Phase.AFTER_REPAIR ? reported : HEALTHY);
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

  private void serve(String volumeId, int status) {
    if (volumeId.equals(STORAGE)) {
      serveStorage(status);
    } else if (status == HEALTHY) {
      driver.fake.healthy(volumeId);
    } else {
      driver.fake.setHealth(volumeId, entry(status, "Injected", ""));
    }
  }

  private void serveStorage(int status) {
    if (status == HEALTHY) {
      driver.fake.setStorageHealth();
      return;
    }
    var type =
        status == 1
            ? StorageHealthErrorType.STORAGE_DEGRADED
            : StorageHealthErrorType.STORAGE_UNREACHABLE;
    driver.fake.setStorageHealth(
        StorageBackendHealth.newBuilder().setStatus(type).setReason("Injected").build());
  }

  static List<Arguments> reports() {
    var rows = new ArrayList<Arguments>();
    for (HealthView view : CurrentView.ALL) {
      int worst = view.call() == HealthCall.STORAGE ? 2 : 3;
      for (Phase phase : Phase.values()) {
        for (int truth = 1; truth <= worst; truth++) {
          for (int reported = HEALTHY; reported <= truth; reported++) {
            rows.add(Arguments.of(view, truth, phase, reported));
          }
        }
      }
    }
    return rows;
  }

  private static Verdict expected(int truth, Phase phase, int reported) {
    if (phase == Phase.AFTER_REPAIR) {
      return reported == HEALTHY ? Verdict.PASS : Verdict.FAIL;
    }
    if (reported == HEALTHY) {
      return Verdict.FAIL;
    }
    return reported == truth ? Verdict.PASS : Verdict.WARN;
  }

  @ParameterizedTest
  @MethodSource("reports")
  void onlyTheTrueStatusPasses(HealthView view, int truth, Phase phase, int reported) {
    Rule rule =
        ChangeRules.of(List.of(view)).stream()
            .filter(each -> each.name().endsWith(LyingDriversTest.OUTAGE))
            .findFirst()
            .orElseThrow();

    RuleResult result =
        driver
            .conformance(driver.fake.channel())
            .faults(new Misreporting(truth, phase, reported))
            .check(rule);

    assertThat(result.verdict()).as("%s", result).isEqualTo(expected(truth, phase, reported));
  }
}
