package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.runtime.testing.MonitorRig;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class ReportHealthyTest {
  private MonitorRig rig;

  private void open(KubernetesVersion version, int healthy) throws Exception {
    rig = new MonitorRig(version);
    rig.reportsHealthy = true;
    rig.interval = Duration.ofMillis(100);
    IntStream.range(0, healthy).forEach(i -> rig.claim("data-" + i));
  }

  @AfterEach
  void close() throws Exception {
    rig.close();
  }

  private long reportedHealthy() {
    return rig.server.list(MonitorRig.CLAIMS).stream()
        .filter(json -> Claim.parse(json).health().isReportedHealthy())
        .count();
  }

  @Test
  void eachHealthyPvcCostsOneWriteAndNoEvent() throws Exception {
    open(KubernetesVersion.V1_38, 5);
    rig.start();
    eventually("all are Healthy", () -> reportedHealthy() == 5);
    rig.awaitPolls(3);
    assertThat(rig.writes()).isEqualTo(5);
    assertThat(rig.server.list("events")).isEmpty();

    rig.fake.setHealth("data-0", MonitorRig.SLOW.toBuilder().setStatusValue(99).build());
    rig.awaitHealth("data-0", "Unknown/DiskSlow");
    rig.fake.setHealth("data-0");
    eventually("it is Healthy again", () -> reportedHealthy() == 5);
  }

  @Test
  void aFailureIsWrittenBeforeTheBacklogOfHealthyPvcs() throws Exception {
    open(KubernetesVersion.V1_38, 200);
    rig.qps = 1;
    rig.start();
    eventually("the backlog is being written", () -> rig.writes() > 1);
    rig.claim("failed", MonitorRig.SLOW);
    rig.awaitHealth("failed", "Degraded/DiskSlow");
    assertThat(reportedHealthy()).isLessThan(150);
  }

  @Test
  void anOlderServerCostsOneRejectedWrite() throws Exception {
    open(KubernetesVersion.V1_37, 5);
    rig.start();
    eventually("the trial", () -> rig.writes() > 0);
    rig.fake.setHealth("data-0", MonitorRig.SLOW);
    rig.awaitHealth("data-0", "Degraded/DiskSlow");
    rig.fake.setHealth("data-0");
    rig.awaitHealth("data-0");
    rig.awaitPolls(3);
    assertThat(rig.writes()).isEqualTo(3);
  }
}
