package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.FakeCluster;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** An in-tree PV that a CSI driver serves. */
@EnabledOnOs(OS.LINUX)
class MigratedVolumeTest extends WaitingPodFixture {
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
    createPod("db", false, 600, MOUNTS_DATA, "");
    startAgent(Duration.ofMillis(100));
    assertThat(series()).containsExactly("db Inaccessible MountFailed ebs");
  }

  @Test
  void onlyAnAgentVerifiesIt() throws Exception {
    server.boundClaim("shop", "native", "ebs", "native");
    startAgent(Duration.ofMillis(100));
    try (var cluster = FakeCluster.on(server)) {
      cluster.monitor().restart();
      eventually(
          "the CSI volume is fresh", () -> status().out().matches("(?s).*ebs +2 +running.*"));
      assertThat(status().out())
          .containsPattern("ebs +2 +running.* 1 +0")
          .contains("[in-tree]")
          .doesNotContain("not-csi");
      assertThat(status("--fail-on-gaps").code()).isEqualTo(14);
      assertThat(status("--fail-on-gaps", "--accept-gap=not-csi").code()).isZero();

      link(mountIn(createPod("db", true, 3600, MOUNTS_DATA, ""), "gp2", "ebs", "1"), "/proc");
      eventually("it is checked", () -> status("--fail-on-gaps").code() == 0);
    }
  }
}
