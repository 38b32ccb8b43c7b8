package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.alerts.Prometheus;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.testkit.support.NeedsTools;
import io.github.csihealth.testkit.support.Ports;
import java.io.IOException;
import java.nio.file.Path;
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
    cluster = isOldest ? RealCluster.oldest() : RealCluster.withFeatureGateDisabled();
    kubectl("apply -k deploy");
    int metricsPort = Ports.free();
    String[] flags = {"--http-endpoint=127.0.0.1:" + metricsPort};
    boolean honorsLabels = isOldest; // Unrelated, but this covers both settings in two runs.
    try (var monitor = new ReplicaFixture(cluster);
        var prometheus = new Prometheus(metricsPort, folder, honorsLabels)) {
      monitor.driver.playVolumeConditions();
      monitor.bind("orders", LOST);
      monitor.bind("media", LOST);
      monitor.start(flags);
      // A VolumeCondition is only normal or abnormal, so LOST arrives as Degraded.
      String alert = "PVC " + monitor.namespace + "/%s is degraded";
      monitor.until(
          "there are alerts",
          () ->
              prometheus
                  .alerts()
                  .containsAll(List.of(alert.formatted("orders"), alert.formatted("media"))));
      for (String name : List.of("orders", "media")) {
        monitor.until(
            "the health is stored",
            () -> monitor.readClaim(name).place() == HealthPlace.ANNOTATION);
      }
      monitor.until("there are Events", () -> monitor.events("orders").size() == 1);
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

      // The upgrade to an API server that stores health.
      Claim before = monitor.readClaim("orders");
      List<Event> events = monitor.events("orders");
      cluster.server.kill();
      cluster.server.start(/* volumeHealth= */ true);
      // A restart saves waiting up to five minutes for the monitor to notice the upgrade.
      monitor.process().stop();
      monitor.start(flags);
      monitor.until(
          "the health has moved", () -> monitor.readClaim("orders").place() == HealthPlace.STATUS);
      monitor.until(
          "no annotation", () -> !describe(monitor, "orders").contains("csihealth.github.io"));
      assertThat(monitor.readClaim("orders").health()).isEqualTo(before.health());
      assertThat(monitor.events("orders")).isEqualTo(events);
      monitor.until("an alert", () -> prometheus.alerts().contains(alert.formatted("orders")));
    }
  }

  private List<String> status(ReplicaFixture monitor) {
    return Program.status(cluster.server.kubeconfig(), "-n", monitor.namespace)
        .out()
        .lines()
        .toList();
  }

  private String describe(ReplicaFixture monitor, String claim) {
    return kubectl("describe pvc " + claim + " --namespace=" + monitor.namespace);
  }

  private String kubectl(String arguments) {
    try {
      return new Shell(folder, cluster.server.kubeconfig()).run("kubectl " + arguments);
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
