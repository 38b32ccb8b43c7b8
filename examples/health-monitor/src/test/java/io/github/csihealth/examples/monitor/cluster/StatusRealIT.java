package io.github.csihealth.examples.monitor.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The health of pods and nodes, as the library writes it and {@code status} shows it. */
@OnRealCluster
class StatusRealIT {

  private static final String DRIVER = "disk.csihealth.example";
  private static final Instant LONG_AGO = Instant.parse("2026-01-01T00:00:00Z");

  private final RealCluster cluster = RealCluster.shared();
  private final KubernetesVersion version = KubeApiServer.version();
  private String namespace;

  @BeforeEach
  void createNamespace() {
    namespace = cluster.newNamespace();
  }

  @Test
  void theHealthOfPodsAndNodesIsStoredAndShown() throws Exception {
    var volume = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "DiskSlow", "5 s");
    storeInPod(volume);
    var storage =
        new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "PathLost", "");
    var health = new StorageHealthStatus(List.of(storage.since(LONG_AGO)));
    // A CSINode has no namespace, so it is named after the test's namespace, which is unique.
    store(
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": "%s"},
         "spec": {"drivers": [{"name": "%s", "nodeID": "1"}]}}
        """
            .formatted(namespace, DRIVER),
        node -> HealthPatch.ofCsiNode(node, DRIVER, health, version));

    Program status = Program.status(cluster.server.kubeconfig());
    assertThat(status.code()).as(status.err()).isZero();
    assertThat(
            status
                .out()
                .lines()
                .takeWhile(line -> !line.isEmpty()) // The first table.
                .filter(line -> line.contains(namespace)))
        .satisfiesExactlyInAnyOrder(
            line ->
                assertThat(line).matches("Pod .* web .* Degraded +DiskSlow +status +\\d+d +5 s"),
            line ->
                assertThat(line)
                    .matches("CSINode .* StorageUnreachable +PathLost +status +\\d+d .*"));
  }

  @Test
  void aWatchStartsWithWhatIsAlreadyStored() throws Exception {
    var lost = new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "DisksLost", "");
    storeInPod(lost);

    Program status =
        Program.status(
            cluster.server.kubeconfig(), "-n", namespace, "--watch", "--fail-on=DataLoss");
    assertThat(status.code()).as(status.err()).isEqualTo(Code.UNHEALTHY.number);
    assertThat(status.out()).contains("DisksLost").doesNotContain("cannot list");
  }

  @Test
  void statusReadsKubectlOutput(@TempDir Path folder) throws Exception {
    // Fragments that could be taken for YAML syntax or for the logs in a cluster-info dump.
    String message =
        "${HOME}: 1e3 #\t\"\uD83D\uDCBE\"\n---\n==== START logs for \n" + "long ".repeat(50);
    storeInPod(new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "No", message));
    var shell = new Shell(folder, cluster.server.kubeconfig());
    var commands =
        new ArrayList<>(
            List.of(
                "get pods,events -o json --show-managed-fields",
                "get pods,events -o yaml --show-managed-fields",
                "get pods -o kyaml",
                "get pod web -o yaml",
                "get pods -o 'jsonpath={.items[*]}'",
                "get --raw /api/v1/namespaces/" + namespace + "/pods",
                "get pods -o yaml --watch --output-watch-events --request-timeout=3s"));
    // These commands decode pods into kubectl's own types, which drop the fields of a newer server.
    if (kubectlVersion(shell).compareTo(version) >= 0) {
      commands.addAll(List.of("cluster-info dump", "cluster-info dump -o yaml"));
    }
    for (String command : commands) {
      Path dump =
          Files.writeString(
              folder.resolve("dump"), shell.run("kubectl -n " + namespace + " " + command));
      Program status = Program.run("status", "-o", "json", "-n", namespace, "-f", dump.toString());
      assertThat(status.code()).as("%s: %s", command, status.err()).isZero();
      assertThat(new JsonMapper().readTree(status.out()).findValuesAsText("message"))
          .as(command)
          .containsExactly(message);
    }
  }

  private static KubernetesVersion kubectlVersion(Shell shell) throws Exception {
    String minor = shell.run("kubectl version --client").split("\\.", -1)[1];
    return KubernetesVersion.valueOf("V1_" + minor);
  }

  private void storeInPod(VolumeHealthCondition volume) {
    var health = new VolumeHealthStatus(List.of(volume), LONG_AGO);
    store(
        """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "%s", "name": "web"},
         "spec": {"containers": [{"name": "web", "image": "web"}],
           "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}
        """
            .formatted(namespace),
        pod -> HealthPatch.ofPod(pod, "data", health, version));
  }

  /** Creates an object, and patches its status with the patch for the JSON that was stored. */
  private void store(String object, Function<String, HealthPatch> patch) {
    String stored =
        cluster.admin.getKubernetesSerialization().asJson(cluster.admin.resource(object).create());
    cluster
        .admin
        .resource(object)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), patch.apply(stored).body());
  }
}
