package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.node.WaitingPodFixture.OVERDUE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** An in-tree PV that a CSI driver serves. */
@EnabledOnOs(OS.LINUX)
class MigratedVolumeTest {

  private static final String PV = "gp2";
  private static final String DRIVER = "ebs";
  private static final String VOLUME_ID = "1";

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final WaitingPodFixture pods = new WaitingPodFixture(agent);
  private final InMemoryApiServer server = agent.server();

  @BeforeEach
  void createVolume() {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "orders"},
         "spec": {"volumeName": "%s"}, "status": {"phase": "Bound"}}
        """
            .formatted(PV));
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "%s", "annotations": {"pv.kubernetes.io/migrated-to": "%s"}},
         "spec": {"awsElasticBlockStore": {"volumeID": "%s"}, "claimRef": {"uid": "%s"}}, "status": {"phase": "Bound"}}
        """
            .formatted(PV, DRIVER, VOLUME_ID, server.claim("shop", "orders").uid()));
  }

  @Test
  void aPodThatCannotMountItIsReported() {
    pods.createWaiting("db", OVERDUE);
    agent.startAndAwaitLease();
    assertThat(agent.conditions()).containsExactly("db Inaccessible MountFailed ebs");
  }

  @Test
  void onlyAnAgentVerifiesIt() throws Exception {
    server.boundClaim("shop", "native", DRIVER, "native");
    agent.startAndAwaitLease();
    try (var cluster = FakeCluster.on(server)) {
      cluster.monitor().restart(); // Starts a sidecar, which verifies only the PVC "native".
      eventually(
          "the sidecar runs",
          () -> agent.status().rowOfDriver(DRIVER).contains("PVCS=2 SIDECAR=running"));
      assertThat(agent.status().rowOfDriver(DRIVER))
          .contains("PVCS=2 SIDECAR=running", "FRESH=1 NODE-AGENT=0");
      assertThat(agent.status().out()).contains("[in-tree]").doesNotContain("not-csi");
      assertThat(agent.status("--fail-on-gaps").code()).isEqualTo(Code.HEALTH_UNKNOWN.number);
      assertThat(agent.status("--fail-on-gaps", "--accept-gap=not-csi").code())
          .isEqualTo(Code.HEALTH_UNKNOWN.number);
      assertThat(agent.status("--fail-on-gaps", "--accept-gap=in-tree").code()).isZero();

      // Once a pod mounts the migrated volume, the agent checks it.
      String uid = pods.createRunning("db", Duration.ofHours(1));
      FakeMounts.makeHealthy(
          FakeMounts.createLost(agent.kubeletDirectory(), uid, PV, DRIVER, VOLUME_ID));
      eventually("it is checked", () -> agent.status("--fail-on-gaps").code() == 0);
    }
  }
}
