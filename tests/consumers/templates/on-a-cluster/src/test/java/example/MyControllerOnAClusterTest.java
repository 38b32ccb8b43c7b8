package example;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.authentication.TokenRequest;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.Ports;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs two replicas of the controller template, as packaged and with its RBAC, on a real API
 * server.
 */
@Timeout(600)
class MyControllerOnAClusterTest {
  private static final Path TEMPLATE = Path.of("templates/controller");
  private static final String CLAIM = "/api/v1/namespaces/storage/persistentvolumeclaims/data";
  private static final String VOLUME = "/api/v1/persistentvolumes/pv-1";

  @TempDir private Path folder;
  private final List<Replica> replicas = new ArrayList<>();
  private KubernetesClient admin;

  private record Replica(Process process, int port, Path log) {
    String metrics() {
      try (var page = URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
        return new String(page.readAllBytes(), UTF_8);
      } catch (IOException e) {
        return "";
      }
    }

    boolean leads() {
      return metrics().contains("csi_health_monitor_leader{driver_name=\"csi.vendor.com\"} 1");
    }

    String output() {
      try {
        return Files.readString(log);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @AfterEach
  void stop() {
    for (Replica replica : replicas) {
      replica.process.destroyForcibly().onExit().join();
      System.out.println(replica.output());
    }
  }

  @Test
  void itSurvivesAVendorOutageAnApiServerRestartAndAKilledLeader() throws Exception {
    try (var server = new KubeApiServer()) {
      server.start(/* volumeHealth= */ true);
      try (var client =
          new KubernetesClientBuilder()
              .withConfig(Config.fromKubeconfig(server.kubeconfig()))
              .build()) {
        admin = client;
        Path kubeconfig = install(server);
        Path vendor = Files.writeString(folder.resolve("vendor.json"), "{\"vol-1\": \"offline\"}");
        Replica first = start(kubeconfig, vendor);
        Replica second = start(kubeconfig, vendor);
        eventually(
            "health is stored", () -> health().equals("[Inaccessible/Offline]") && isFresh());
        eventually(
            "it has a metric", () -> leader().metrics().contains("status=\"Inaccessible\"} 1"));
        assertThat(first.leads() && second.leads()).isFalse();

        assertAVendorOutageKeepsTheFault(vendor);
        assertItSurvivesAnApiServerRestart(server, vendor);
        assertTheStandbyReplacesAKilledLeader(vendor);
        assertSigtermEndsFreshnessAndReleasesTheLease();
      }
    }
  }

  private void assertAVendorOutageKeepsTheFault(Path vendor) throws Exception {
    Files.delete(vendor);
    eventually("the outage is logged", () -> leader().output().contains("health poll failed"));
    eventually("the vendor's outage ends the freshness", () -> !isFresh());
    assertThat(health()).isEqualTo("[Inaccessible/Offline]");
  }

  private void assertItSurvivesAnApiServerRestart(KubeApiServer server, Path vendor)
      throws Exception {
    Replica before = leader();
    server.kill();
    Files.writeString(vendor, "{\"vol-1\": \"rebuilding\"}");
    eventually("the leader gives up", () -> !before.leads());
    server.start(/* volumeHealth= */ true);
    eventually("it goes on", () -> health().equals("[Degraded/Rebuilding]") && isFresh());
    assertThat(replicas).allMatch(replica -> replica.process.isAlive());
  }

  private void assertTheStandbyReplacesAKilledLeader(Path vendor) throws Exception {
    leader().process.destroyForcibly().onExit().join();
    Files.writeString(vendor, "{\"vol-1\": \"online\"}");
    eventually("the standby takes over", () -> health().equals("[]") && isFresh());
    eventually(
        "the recovery has an Event",
        () -> admin.raw("/api/v1/events").contains("VolumeHealthRecovered"));
  }

  private void assertSigtermEndsFreshnessAndReleasesTheLease() throws Exception {
    Process last = leader().process;
    last.destroy();
    last.waitFor();
    assertThat(isFresh()).as("after SIGTERM").isFalse();
    var leases = admin.leases().inNamespace("storage");
    assertThat(
            leases
                .withName("external-health-monitor-leader-csi-vendor-com")
                .get()
                .getSpec()
                .getHolderIdentity())
        .isNull();
  }

  /** Returns the kubeconfig of the controller's service account. */
  private Path install(KubeApiServer server) throws IOException {
    admin
        .resource(
            new NamespaceBuilder().withNewMetadata().withName("storage").endMetadata().build())
        .create();
    admin.resourceList(Files.readString(TEMPLATE.resolve("rbac.yaml"))).create();
    String modes = "accessModes: [ReadWriteOnce]";
    var claim =
        admin
            .resource(
                """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {namespace: storage, name: data}
                spec: {%s, resources: {requests: {storage: 1Gi}}, volumeName: pv-1}
                """
                    .formatted(modes))
            .create();
    var volume =
        admin
            .resource(
                """
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: pv-1}
                spec:
                  %s
                  capacity: {storage: 1Gi}
                  csi: {driver: csi.vendor.com, volumeHandle: vol-1}
                  claimRef: {namespace: storage, name: data, uid: "%s"}
                """
                    .formatted(modes, claim.getMetadata().getUid()))
            .create();
    for (var object : List.of(claim, volume)) {
      admin.resource(object).subresource("status").patch("{\"status\": {\"phase\": \"Bound\"}}");
    }
    TokenRequest token =
        admin.serviceAccounts().inNamespace("storage").withName("my-controller").tokenRequest();
    return Files.writeString(
        folder.resolve("kubeconfig"),
        KubeApiServer.kubeconfig(server.url(), token.getStatus().getToken()));
  }

  private Replica start(Path kubeconfig, Path vendor) throws IOException {
    int port = Ports.free();
    Path log = folder.resolve(port + ".log");
    var command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dhost=127.0.0.1",
                "-Dport=" + port,
                "-cp",
                TEMPLATE + "/target/classes" + File.pathSeparator + TEMPLATE + "/target/lib/*",
                "MyController",
                vendor.toUri().toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    command.environment().put("KUBECONFIG", kubeconfig.toString());
    replicas.add(new Replica(command.start(), port, log));
    return replicas.get(replicas.size() - 1);
  }

  private Replica leader() {
    return replicas.stream().filter(Replica::leads).findFirst().orElseThrow();
  }

  private String health() {
    return Claim.parse(admin.raw(CLAIM)).health().conditions().toString();
  }

  private boolean isFresh() {
    return Freshness.of(
            Claim.parse(admin.raw(CLAIM)),
            PersistentVolume.parse(admin.raw(VOLUME)),
            Heartbeat.parseList(
                admin.raw("/apis/coordination.k8s.io/v1/namespaces/storage/leases")),
            Set.of("storage"),
            Instant.now())
        == Freshness.FRESH;
  }
}
