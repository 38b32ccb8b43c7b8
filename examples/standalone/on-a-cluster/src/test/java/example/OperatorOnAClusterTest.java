package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the operator, as packaged and with its RBAC, beside a real controller manager and monitor.
 */
@Timeout(300)
class OperatorOnAClusterTest {
  private static final Path OPERATOR = Path.of("../operator");

  private final Set<String> failedVolumes = ConcurrentHashMap.newKeySet();
  private KubernetesClient admin;

  @Test
  void aFailedDiskIsReplaced(@TempDir Path folder) throws Exception {
    var cluster = new ControlPlane();
    admin =
        new KubernetesClientBuilder()
            .withConfig(Config.fromKubeconfig(cluster.kubeconfig()))
            .build();
    admin
        .resource(
            Files.readString(
                OPERATOR.resolve("target/classes/META-INF/fabric8/databases.example.com-v1.yml")))
        .create();
    cluster.await(() -> admin.raw("/apis/example.com/v1/databases") != null);
    Path log = folder.resolve("log");
    var command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                OPERATOR + "/target/classes" + File.pathSeparator + OPERATOR + "/target/lib/*",
                "example.DatabaseReconciler",
                "kube-system")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    String kubeconfig = cluster.kubeconfig("database-operator", OPERATOR.resolve("rbac.yaml"));
    command
        .environment()
        .put("KUBECONFIG", Files.writeString(folder.resolve("kubeconfig"), kubeconfig).toString());
    Process operator = command.start();
    try (var monitor =
        HealthMonitor.builder(Fabric8.api(admin), "disk.example.com")
            .source(handles -> handles.stream().collect(toMap(handle -> handle, this::health)))
            .interval(Duration.ofSeconds(1))
            .heartbeat("kube-system")
            .start()) {
      admin.raw(
          "/apis/example.com/v1/namespaces/default/databases",
          "POST",
          """
          {"apiVersion": "example.com/v1", "kind": "Database", "metadata": {"name": "db"},
           "spec": {"image": "example.com/db", "replaceAfterSeconds": 5}}
          """);
      cluster.await(() -> hasReason("Healthy") || !operator.isAlive());
      String failed = claim().uid();

      failedVolumes.add(failed); // It is also the handle of the volume.
      cluster.await(() -> hasReason("DiskFailure"));
      cluster.await(() -> hasReason("Healthy"));
      assertThat(claim().uid()).isNotEqualTo(failed);
      assertThat(
              admin.persistentVolumes().withLabel("csihealth.github.io/replaced").list().getItems())
          .extracting(volume -> volume.getSpec().getPersistentVolumeReclaimPolicy())
          .containsExactly("Retain");
      assertThat(admin.raw("/api/v1/namespaces/default/events"))
          .containsOnlyOnce("ReplacingVolume");
    } finally {
      operator.destroyForcibly().waitFor();
      System.out.println(Files.readString(log));
      admin.close();
      cluster.stop();
    }
  }

  private VolumeHealthReport health(String handle) {
    return failedVolumes.contains(handle)
        ? VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""))
        : VolumeHealthReport.HEALTHY;
  }

  private Claim claim() {
    return Claim.parse(admin.raw("/api/v1/namespaces/default/persistentvolumeclaims/data-db"));
  }

  private boolean hasReason(String reason) {
    return admin
        .raw("/apis/example.com/v1/namespaces/default/databases/db")
        .contains("\"reason\":\"" + reason + '"');
  }
}
