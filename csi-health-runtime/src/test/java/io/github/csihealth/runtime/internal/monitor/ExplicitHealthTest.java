package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.runtime.MonitorFixture;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The option {@code explicitHealth}, which writes "Healthy" to PVCs. Kubernetes accepts that from
 * v1.38 on.
 */
@Timeout(600)
class ExplicitHealthTest {
  /** A status that the CSI specification does not define yet. */
  private static final int FUTURE_STATUS = 99;

  @AutoClose private MonitorFixture fixture;

  private void prepare(KubernetesVersion version, int healthyClaims, int writesPerSecond) {
    fixture = new MonitorFixture(version);
    Consumer<ClaimHealthController.Builder> options =
        controller -> controller.explicitHealth(true).rateLimit(writesPerSecond, writesPerSecond);
    fixture.configure(monitor -> monitor.interval(Duration.ofMillis(100)).controller(options));
    IntStream.range(0, healthyClaims).forEach(i -> fixture.addClaim("data-" + i));
  }

  private long reportedHealthy() {
    return fixture.server().list(MonitorFixture.CLAIMS).stream()
        .filter(json -> Claim.parse(json).health().isReportedHealthy())
        .count();
  }

  @Test
  void eachHealthyPvcCostsOneWriteAndNoEvent() {
    prepare(KubernetesVersion.V1_38, /* healthyClaims= */ 5, /* writesPerSecond= */ 1000);
    fixture.start();
    eventually("all are Healthy", () -> reportedHealthy() == 5);
    fixture.awaitPolls(3);
    assertThat(fixture.writes()).isEqualTo(5);
    assertThat(fixture.server().list("events")).isEmpty();

    fixture
        .driver()
        .setHealth("data-0", DISK_SLOW.toBuilder().setStatusValue(FUTURE_STATUS).build());
    fixture.awaitHealth("data-0", "Unknown/DiskSlow");
    fixture.driver().healthy("data-0");
    eventually("it is Healthy again", () -> reportedHealthy() == 5);
  }

  @Test
  void aFailureIsWrittenBeforeTheBacklogOfHealthyPvcs() {
    prepare(KubernetesVersion.V1_38, /* healthyClaims= */ 200, /* writesPerSecond= */ 1);
    fixture.start();
    eventually("the backlog is being written", () -> fixture.writes() > 1);
    fixture.addClaim("failed", DISK_SLOW);
    fixture.awaitHealth("failed", "Degraded/DiskSlow");
    assertThat(reportedHealthy())
        .as("well short of all 200, even on a slow machine")
        .isLessThan(150);
  }

  @Test
  void anOlderServerCostsOneRejectedWrite() {
    prepare(KubernetesVersion.V1_37, /* healthyClaims= */ 5, /* writesPerSecond= */ 1000);
    fixture.start();
    eventually("it tries to write Healthy", () -> fixture.writes() > 0);
    fixture.driver().setHealth("data-0", DISK_SLOW);
    fixture.awaitHealth("data-0", "Degraded/DiskSlow");
    fixture.driver().healthy("data-0");
    fixture.awaitHealthy("data-0");
    fixture.awaitPolls(3);
    assertThat(fixture.writes()).as("the rejected write, the fault and the recovery").isEqualTo(3);
  }
}
