package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.testkit.apiserver.Rest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Monitoring goes on despite a tenant's oversized metadata, or a new CA of the API server. */
@OnRealCluster
class IsolationRealIT {
  private static final VolumeHealthEntry LOST = entry(INACCESSIBLE, "PathLost", "no path");
  private static final String STORED = "Inaccessible/PathLost: no path";
  private static final String LONG_KEY = "x".repeat(60_000);
  private static final String LONG_AND_DEEP_METADATA =
      """
      {"metadata": {"managedFields": [{"manager": "tool", "operation": "Update", "apiVersion": "v1",
        "fieldsType": "FieldsV1", "fieldsV1": {"f:%s": %s}}]}}\
      """
          .formatted(LONG_KEY, "{\"f:a\":".repeat(3000) + "{}" + "}".repeat(3000));

  private final RealCluster cluster = new RealCluster();

  @AfterAll
  void close() throws Exception {
    cluster.close();
  }

  @Test
  void oddObjectsAreListedWatchedAndWrittenBesideAFailedVolume(@TempDir Path folder)
      throws Exception {
    Path config = Files.writeString(folder.resolve("config"), cluster.server.kubeconfig());
    try (var monitor = new ReplicaFixture(cluster);
        var connection = ApiConnection.open(config)) {
      KubernetesApi api = connection.api();
      String namespace = monitor.namespace;
      monitor.bind("orders", LOST);
      addOddClaimAndPod(monitor, "listed");
      monitor.start();
      monitor.untilStored("orders", STORED);

      try (var watcher = HealthWatcher.builder(api).start()) {
        addOddClaimAndPod(monitor, "watched");
        for (String name : List.of("orders", "listed", "watched")) {
          monitor.driver.setHealth(name, LOST);
          monitor.until(
              "the watcher sees the fault of " + name,
              () ->
                  watcher.claim(namespace, name).filter(IsolationRealIT::hasLostPath).isPresent());
        }
        monitor.until(
            "the watcher sees the odd pod",
            () -> hasLostPath(watcher.ofPods(namespace, "app=watched")));
      }
      monitor.awaitPolls(3);
      assertThat(monitor.process().output()).doesNotContain("cannot be watched", "is not written");

      assertShowsAll(Program.run("status", "--kubeconfig=" + config, "-n", namespace));
      var shell = new Shell(folder, cluster.server.kubeconfig());
      Path dump = folder.resolve("dump.json"); // kubectl cannot print a long key as YAML.
      shell.run(
          "kubectl get pvc,pods -n %s -o json --show-managed-fields > %s"
              .formatted(namespace, dump));
      assertShowsAll(Program.run("status", "-f", dump.toString()));
    }
  }

  private static boolean hasLostPath(Claim claim) {
    return claim.health().get(VolumeHealthStatusType.INACCESSIBLE, LOST.getReason()).isPresent();
  }

  private static boolean hasLostPath(WorkloadHealth workload) {
    return workload.pods().values().stream()
        .flatMap(pod -> pod.findings().stream())
        .anyMatch(finding -> finding.condition().reason().equals(LOST.getReason()));
  }

  private void addOddClaimAndPod(ReplicaFixture monitor, String name) throws Exception {
    // Not with KubernetesApi, whose timeout these writes can outlast on a busy machine.
    Rest admin = cluster.server.admin();
    String path = "/api/v1/namespaces/" + monitor.namespace;
    monitor.bind(name);
    String pod =
        """
        {"metadata": {"name": "%1$s", "labels": {"app": "%1$s"}},
         "spec": {"containers": [{"name": "app", "image": "app"}],
           "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "%1$s"}}]}}\
        """
            .formatted(name);
    assertThat(admin.post(path + "/pods", pod).code()).isEqualTo(201);
    for (String resource : List.of("/pods/", "/persistentvolumeclaims/")) {
      String stored =
          admin.patch(path + resource + name, Rest.MERGE, LONG_AND_DEEP_METADATA).text();
      assertThat(stored).contains(LONG_KEY, "}".repeat(3000));
    }
  }

  private static void assertShowsAll(Program status) {
    assertThat(status.code()).as(status.err()).isZero();
    for (String name : List.of("orders", "listed", "watched")) {
      assertThat(status.out()).containsPattern(name + " .*PathLost");
    }
  }

  @Test
  void connectionsFollowARotatedCaOnceTheirFileHasIt(@TempDir Path folder) throws Exception {
    Path authority = Files.write(folder.resolve("ca.crt"), cluster.server.authority());
    Path configWithEmbeddedCa =
        Files.writeString(folder.resolve("config"), withEmbeddedAuthority());
    try (var replica = new ReplicaFixture(cluster);
        var connection = ApiConnection.open(configWithEmbeddedCa)) {
      replica.bind("data", LOST);
      String configWithCaFile = kubeconfig("certificate-authority: " + authority);
      var sidecar =
          MonitorProcess.start(configWithCaFile, replica.driver.endpoint(), Duration.ofMillis(100));
      try {
        sidecar.until("the fault is stored", () -> replica.conditions("data").contains(STORED));

        cluster.server.restartWithNewAuthority();
        replica.driver.healthy("data");
        assertThatThrownBy(() -> connection.api().send("GET", "/version", "", ""))
            .hasStackTraceContaining("SSLHandshakeException");
        Files.write(authority, cluster.server.authority());
        Files.writeString(configWithEmbeddedCa, withEmbeddedAuthority());

        assertThat(connection.api().send("GET", "/version", "", "").status()).isEqualTo(200);
        sidecar.until("the recovery is stored", () -> replica.conditions("data").isEmpty());
      } finally {
        sidecar.kill();
      }
    }
  }

  private String withEmbeddedAuthority() throws IOException {
    return kubeconfig(
        "certificate-authority-data: "
            + Base64.getEncoder().encodeToString(cluster.server.authority()));
  }

  private String kubeconfig(String trust) {
    return cluster.server.kubeconfig().replace("insecure-skip-tls-verify: true", trust);
  }
}
