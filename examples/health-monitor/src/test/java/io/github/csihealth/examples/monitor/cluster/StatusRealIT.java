package io.github.csihealth.examples.monitor.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.kubernetes.ClusterObjects;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The health of pods and nodes, as the library writes it and {@code status} shows it. */
@OnRealCluster
class StatusRealIT {

  private static final String DRIVER = "disk.csihealth.example";
  private static final Instant LONG_AGO = Instant.parse("2026-01-01T00:00:00Z");

  private final RealCluster cluster = RealCluster.shared();
  private final String namespace = cluster.newNamespace();

  @Test
  void theHealthOfPodsAndNodesIsStoredAndShown(@TempDir Path folder) throws Exception {
    var volume = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "DiskSlow", "5 s");
    store(
        """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "%s", "name": "web"},
         "spec": {"containers": [{"name": "web", "image": "web"}],
           "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}
        """
            .formatted(namespace),
        "volumeHealth",
        new VolumeHealthStatus(List.of(volume), LONG_AGO).toJson("data"));
    var storage =
        new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "PathLost", "");
    store(
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": "%s"},
         "spec": {"drivers": [{"name": "%s", "nodeID": "1"}]}}
        """
            .formatted(namespace, DRIVER),
        "storageHealth",
        new StorageHealthStatus(List.of(storage.since(LONG_AGO))).toJson(DRIVER));

    Path config = Files.writeString(folder.resolve("kubeconfig"), cluster.server.kubeconfig());
    Program status = Program.run("status", "--kubeconfig=" + config);
    assertThat(status.code()).as(status.err()).isZero();
    assertThat(status.out().lines().filter(line -> line.contains(namespace)))
        .satisfiesExactlyInAnyOrder(
            line ->
                assertThat(line).matches("Pod .* web .* Degraded +DiskSlow +status +\\d+d +5 s"),
            line ->
                assertThat(line)
                    .matches("CSINode .* StorageUnreachable +PathLost +status +\\d+d .*"));
  }

  @Test
  void aWatchStartsWithWhatIsAlreadyStored() throws Exception {
    String own = cluster.newNamespace();
    cluster
        .admin
        .resource(
            "{\"apiVersion\": \"v1\", \"kind\": \"Pod\", \"metadata\": {\"namespace\": \"%s\", \"name\": \"web\"}, \"spec\": {\"containers\": [{\"name\": \"web\", \"image\": \"web\"}]}}"
                .formatted(own))
        .create();
    try (var objects = new ClusterObjects(cluster.admin, own, true)) {
      assertThat(objects.now().get("Pod"))
          .extracting(pod -> pod.path("kind").asText())
          .containsExactly("Pod");
    }
  }

  private void store(String object, String field, String health) {
    cluster.admin.resource(object).create();
    cluster
        .admin
        .resource(object)
        .subresource("status")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "{\"status\": {\"%s\": [%s]}}".formatted(field, health));
  }
}
