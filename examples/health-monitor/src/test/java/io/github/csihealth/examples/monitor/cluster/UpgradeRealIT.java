package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.NeedsTools;
import io.github.csihealth.testkit.support.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * API servers that do not store health, with a driver from before CSI v1.13, and the upgrade to one
 * that does.
 */
@OnRealCluster
@NeedsTools({"etcd", "kube-apiserver", "kube-apiserver-oldest", "kubectl", "prometheus"})
@Tag("nightly")
class UpgradeRealIT {

  private static final VolumeHealthEntry LOST = entry(INACCESSIBLE, "PathLost", "no path");

  private RealCluster cluster;
  @TempDir private Path folder;

  @AfterEach
  void close() throws Exception {
    cluster.close();
  }

  @ParameterizedTest(name = "the oldest API server: {0}")
  @ValueSource(booleans = {true, false})
  void anUnhealthyVolumeAlertsAndItsHealthMovesToTheStatusSilently(boolean isOldest)
      throws Exception {
    cluster = RealCluster.withoutHealth(isOldest);
    kubectl("apply", "-k", withAnnotations().toString());
    int metrics = Ports.free();
    String[] flags = {"--annotate-claims", "--http-endpoint=127.0.0.1:" + metrics};
    try (var monitor = new Replica(cluster);
        var prometheus = new Prometheus(metrics, folder, isOldest)) {
      monitor.driver.playVolumeConditions();
      monitor.bind("orders", LOST);
      monitor.bind("media", LOST);
      monitor.start(flags);
      String alert = "PVC " + monitor.namespace + "/%s is degraded";
      monitor.until(
          "there are alerts",
          () ->
              prometheus
                  .alerts()
                  .containsAll(List.of(alert.formatted("orders"), alert.formatted("media"))));
      for (String name : List.of("orders", "media")) {
        monitor.until(
            "the health is stored", () -> claim(monitor, name).place() == HealthPlace.ANNOTATION);
      }
      monitor.until("there are Events", () -> events(monitor, "orders").size() == 1);
      assertThat(describe(monitor, "orders"))
          .contains("csihealth.github.io/health:", "PathLost: no path", "VolumeHealthAbnormal");
      assertThat(status(monitor))
          .anyMatch(line -> line.matches(".* orders .* Degraded .* annotation .*no path"))
          .anyMatch(line -> line.contains(" media "));

      monitor.driver.healthy("media");
      monitor.until("no alert", () -> !prometheus.alerts().contains(alert.formatted("media")));
      monitor.until(
          "no annotation", () -> !describe(monitor, "media").contains("csihealth.github.io"));
      monitor.until(
          "the recovery Event", () -> describe(monitor, "media").contains("VolumeHealthRecovered"));
      assertThat(status(monitor)).noneMatch(line -> line.contains(" media "));

      Claim before = claim(monitor, "orders");
      List<Event> events = events(monitor, "orders");
      cluster.server.kill();
      cluster.server.start(true);
      monitor.process().stop(); // Otherwise it would find out within five minutes.
      monitor.start(flags);
      monitor.until(
          "the health has moved", () -> claim(monitor, "orders").place() == HealthPlace.STATUS);
      monitor.until(
          "no annotation", () -> !describe(monitor, "orders").contains("csihealth.github.io"));
      assertThat(claim(monitor, "orders").health()).isEqualTo(before.health());
      assertThat(events(monitor, "orders")).isEqualTo(events);
      monitor.until("an alert", () -> prometheus.alerts().contains(alert.formatted("orders")));
    }
  }

  /** The deployment with the component for annotations. */
  private Path withAnnotations() throws IOException {
    Path here = Files.createTempDirectory(Path.of("target"), "deploy");
    Path deploy = here.toAbsolutePath().relativize(Path.of("deploy").toAbsolutePath());
    Files.writeString(
        here.resolve("kustomization.yaml"),
        "resources: [%s]\ncomponents: [%s/annotations]\n".formatted(deploy, deploy));
    return here;
  }

  private static Claim claim(Replica monitor, String name) {
    var client = monitor.cluster.admin;
    return Claim.parse(client.getKubernetesSerialization().asJson(monitor.claim(name).get()));
  }

  private static List<Event> events(Replica monitor, String claim) {
    return monitor
        .cluster
        .admin
        .v1()
        .events()
        .inNamespace(monitor.namespace)
        .withField("involvedObject.name", claim)
        .list()
        .getItems();
  }

  private List<String> status(Replica monitor) throws IOException {
    Path config = Files.writeString(folder.resolve("kubeconfig"), cluster.server.kubeconfig());
    return Program.run("status", "--kubeconfig=" + config, "-n", monitor.namespace)
        .out()
        .lines()
        .toList();
  }

  private String describe(Replica monitor, String claim) {
    return kubectl("describe", "pvc", claim, "--namespace=" + monitor.namespace);
  }

  /** What kubectl prints. */
  private String kubectl(String... arguments) {
    try {
      Path config = Files.writeString(folder.resolve("kubeconfig"), cluster.server.kubeconfig());
      var command = new ArrayList<String>();
      command.add(Path.of(System.getenv(KubeApiServer.ASSETS), "kubectl").toString());
      command.add("--kubeconfig=" + config);
      command.addAll(List.of(arguments));
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertThat(process.waitFor()).as(output).isZero();
      return output;
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
