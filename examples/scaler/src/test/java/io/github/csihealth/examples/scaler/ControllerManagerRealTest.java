package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The scaler with its own ClusterRole, beside the real StatefulSet controller and garbage
 * collector.
 */
@NeedsTools({"etcd", "kube-apiserver", "kube-controller-manager"})
class ControllerManagerRealTest {

  @Test
  @Timeout(600)
  void noPvcIsLostUnderEitherRetentionPolicy() throws Exception {
    var clock = new ManualClock(Instant.now());
    var cluster = new ControlPlane();
    try (var admin = TestServer.client(cluster.kubeconfig());
        var restricted =
            TestServer.client(cluster.kubeconfig("csi-health-scaler", Path.of("rbac.yaml")))) {
      var retaining = Database.create(admin, "retaining");
      var deleting = Database.create(admin, "deleting");
      deleting.patch(
          "{'spec': {'persistentVolumeClaimRetentionPolicy': {'whenScaled': 'Delete'}}}");
      cluster.await(() -> retaining.readyReplicas() == 2 && deleting.readyReplicas() == 2);
      List<String> retained = retaining.claimUids();
      List<String> endangered = deleting.claimUids();

      try (var scaler = new RunningScaler(restricted, clock, RunningScaler.TRUSTING)) {
        retaining.report("data-db-1", clock.instant(), INACCESSIBLE);
        deleting.report("data-db-1", clock.instant(), INACCESSIBLE);
        scaler.runFor(Duration.ofMinutes(12));
        cluster.await(() -> admin.pods().inNamespace("retaining").list().getItems().isEmpty());
        assertThat(deleting.events()).containsExactly("NotScalingDown");

        retaining.report("data-db-1", clock.instant()); // It is healthy again.
        scaler.runFor(Duration.ofMinutes(5));
      }
      cluster.await(() -> retaining.readyReplicas() == 2);
      assertThat(retaining.events()).containsExactlyInAnyOrder("ScaledDown", "ScaledUp");
      assertThat(retaining.claimUids()).isEqualTo(retained);
      assertThat(deleting.claimUids()).hasSize(2).isEqualTo(endangered);

      // As a control, scaling down does delete these PVCs.
      deleting.scale(0);
      cluster.await(() -> deleting.claimUids().isEmpty());
    } finally {
      cluster.stop();
    }
  }
}
