package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.NeedsTools;
import io.github.csihealth.testkit.support.Ports;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which alerts a real Prometheus raises about the packaged monitor's PVCs. */
@NeedsTools("prometheus")
@Timeout(600)
class LiveAlertsRealIT {

  private static final String SHOP = "PVC shop/data-0 has lost data";
  private static final String BANK = "PVC bank/data-0 has lost data";

  /** The agent and the kubelet in {@code node-metrics.txt} both report this fault. */
  private static final String ON_NODE = "PVC shop/data-0 is degraded";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  private final int port = Ports.free();
  private MonitorProcess monitor;

  @AfterEach
  void close() {
    monitor.kill();
    driver.close();
    server.close();
  }

  @ParameterizedTest(name = "honor_labels: {0}")
  @ValueSource(booleans = {true, false})
  void alertsFireForUnhealthyPvcs(boolean honorsLabels, @TempDir Path folder) throws Exception {
    server.setVolumeHealthEnabled(false);
    for (String namespace : List.of("shop", "bank")) {
      server.boundClaim(namespace, "data-0", driver.name(), namespace);
      driver.setHealth(namespace, entry(DATA_LOSS, "DiskDied", ""));
    }
    startMonitor();
    try (var prometheus = new Prometheus(port, folder, honorsLabels)) {
      monitor.until(
          "three alerts", () -> alertsAboutPvcs(prometheus).equals(Set.of(SHOP, BANK, ON_NODE)));

      // Each panel of the dashboard has data.
      var dashboard = new JsonMapper().readTree(Path.of("deploy/dashboard.json").toFile());
      for (String panel : dashboard.findValuesAsText("expr")) {
        String query =
            panel.replace("$namespace", "shop").replace("$driver", driver.name() + "|node-disk");
        monitor.until(query + " has a result", () -> prometheus.hasResult(query));
      }

      // The alerts outlast a restart of the monitor during an outage of the driver.
      monitor.kill();
      driver.fail(LIST_VOLUME_HEALTH, Status.UNAVAILABLE);
      driver.fail(GET_VOLUME_HEALTH, Status.UNAVAILABLE);
      startMonitor();
      // Without the last known health, CsiVolumeDataLoss would resolve after 10 seconds.
      monitor.until(
          "the new monitor has known nothing for 15 seconds",
          () ->
              prometheus.hasResult("csi_volume_health_probe_total{result=\"error\"} > 0")
                  && !prometheus.hasResult(
                      "last_over_time(csi_controller_volume_health_status[15s])"));
      assertThat(alertsAboutPvcs(prometheus)).containsExactlyInAnyOrder(SHOP, BANK, ON_NODE);

      driver.healthy("bank");
      driver.recover(LIST_VOLUME_HEALTH);
      driver.recover(GET_VOLUME_HEALTH);
      monitor.until(
          "one alert resolves", () -> alertsAboutPvcs(prometheus).equals(Set.of(SHOP, ON_NODE)));
    }
  }

  private void startMonitor() throws IOException {
    monitor =
        MonitorProcess.start(
            server.kubeconfig(),
            driver.endpoint(),
            Duration.ofMillis(100),
            "--annotate-claims=false", // So that a new monitor knows of no earlier fault.
            "--http-endpoint=127.0.0.1:" + port);
  }

  private static Set<String> alertsAboutPvcs(Prometheus prometheus) {
    return prometheus.alerts().stream()
        .filter(alert -> alert.startsWith("PVC "))
        .collect(Collectors.toSet());
  }
}
