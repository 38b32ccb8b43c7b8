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

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final WaitingPodFixture pods = new WaitingPodFixture(agent);
  private final InMemoryApiServer server = agent.server();

  @BeforeEach
  void createVolume() {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "orders"},
         "spec": {"volumeName": "gp2"}, "status": {"phase": "Bound"}}
        """);
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "gp2", "annotations": {"pv.kubernetes.io/migrated-to": "ebs"}},
         "spec": {"awsElasticBlockStore": {"volumeID": "1"}, "claimRef": {"uid": "%s"}}, "status": {"phase": "Bound"}}
        """
            .formatted(server.claim("shop", "orders").uid()));
  }

  @Test
  void aPodThatCannotMountItIsReported() {
    pods.createWaiting("db", OVERDUE);
    agent.startAndAwaitLease();
    assertThat(agent.conditions()).containsExactly("db Inaccessible MountFailed ebs");
  }

  @Test
  void onlyAnAgentVerifiesIt() throws Exception {
    server.boundClaim("shop", "native", "ebs", "native");
    agent.startAndAwaitLease();
    try (var cluster = FakeCluster.on(server)) {
      cluster.monitor().restart();
      eventually(
          "the CSI volume is fresh",
          () -> agent.status().rowOfDriver("ebs").contains("PVCS=2 SIDECAR=running"));
      assertThat(agent.status().rowOfDriver("ebs"))
          .contains("PVCS=2 SIDECAR=running", "FRESH=1 NODE-AGENT=0");
      assertThat(agent.status().out()).contains("[in-tree]").doesNotContain("not-csi");
      assertThat(agent.status("--fail-on-gaps").code()).isEqualTo(Code.HEALTH_UNKNOWN.number);
      // Earlier releases called this gap not-csi, so that name still accepts it.
      assertThat(agent.status("--fail-on-gaps", "--accept-gap=not-csi").code()).isZero();

      String uid = pods.createRunning("db", Duration.ofHours(1));
      FakeMounts.makeHealthy(
          FakeMounts.createLost(agent.kubeletDirectory(), uid, "gp2", "ebs", "1"));
      eventually("it is checked", () -> agent.status("--fail-on-gaps").code() == 0);
    }
  }
}
