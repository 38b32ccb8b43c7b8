package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.model.HealthPlace.ANNOTATION;
import static io.github.csihealth.model.HealthPlace.STATUS;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * With only the permissions of upstream's sidecar, health is stored, moved and cleared. That
 * includes a PVC that exceeds a newer LimitRange, which forbids each update of it before v1.38.
 */
@OnRealCluster
class AnnotationRealIT {
  private static final VolumeHealthEntry LOST = entry(DATA_LOSS, "DisksFailed", "2 of 3");

  private static final String LIMIT_RANGE =
      """
      {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "storage"},
       "spec": {"limits": [{"type": "PersistentVolumeClaim", "max": {"storage": "500Mi"}}]}}
      """;

  @Test
  void withoutTheFeatureGate(@TempDir Path folder) throws Exception {
    try (var cluster = RealCluster.withFeatureGateDisabled()) {
      storeMoveAndClear(cluster, folder);
    }
  }

  @Test
  @Tag("nightly")
  @NeedsTools({"etcd", "kube-apiserver", "kube-apiserver-oldest", "kubectl"})
  void onTheOldestApiServer(@TempDir Path folder) throws Exception {
    try (var cluster = RealCluster.oldest()) {
      storeMoveAndClear(cluster, folder);
    }
  }

  private static void storeMoveAndClear(RealCluster cluster, Path folder) throws Exception {
    Accounts.createUpstream(cluster);
    try (var monitor = new ReplicaFixture(cluster)) {
      monitor.bind("orders", LOST);
      monitor.bind("media", LOST);
      cluster.admin.resource(LIMIT_RANGE).inNamespace(monitor.namespace).create();
      eventually("the LimitRange applies", () -> isCreationForbidden(monitor));
      monitor.startAs("upstream");
      awaitOnly(monitor, "orders", ANNOTATION);
      awaitOnly(monitor, "media", ANNOTATION);

      monitor.driver.healthy("media");
      awaitOnly(monitor, "media");

      // The guide's command for an uninstallation or a rollback. The running monitor undoes it.
      VolumeHealthStatus before = monitor.readClaim("orders").health();
      String command = Shell.exampleInSidecarGuide("health-claim-uid");
      assertThat(new Shell(folder, cluster.server.kubeconfig()).run(command))
          .isEqualToIgnoringNewLines("persistentvolumeclaim/orders patched");
      awaitOnly(monitor, "orders", ANNOTATION);

      // A restart saves waiting up to five minutes for the monitor to notice the feature gate.
      monitor.process().stop();
      cluster.server.kill();
      cluster.server.start(/* volumeHealth= */ true);
      Accounts.awaitRoles(cluster, "upstream");
      monitor.startAs("upstream");
      awaitOnly(monitor, "orders", STATUS);
      assertThat(monitor.readClaim("orders").health()).isEqualTo(before);

      monitor.driver.healthy("orders");
      awaitOnly(monitor, "orders");
    }
    assertThat(cluster.requestsOf("upstream"))
        .isNotEmpty()
        .extracting(request -> request.at("/responseStatus/code").asInt())
        .doesNotContain(401, 403);
  }

  private static boolean isCreationForbidden(ReplicaFixture monitor) {
    var twin =
        new PersistentVolumeClaimBuilder()
            .withNewMetadata()
            .withNamespace(monitor.namespace)
            .withName("twin")
            .endMetadata()
            .withSpec(monitor.claim("orders").get().getSpec())
            .build();
    try {
      monitor.cluster.admin.resource(twin).dryRun().create();
      return false;
    } catch (KubernetesClientException e) {
      return e.getMessage().contains("maximum storage usage");
    }
  }

  private static void awaitOnly(ReplicaFixture monitor, String claim, HealthPlace... places) {
    monitor.until(
        claim + " has health in " + List.of(places),
        () -> monitor.readClaim(claim).healthByPlace().keySet().equals(Set.of(places)));
  }
}
