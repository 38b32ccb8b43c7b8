package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The deprecated {@code chart/alerts.yaml} in a Prometheus whose clock runs 100 times as fast. */
@NeedsTools("prometheus")
class DeprecatedAlertsRestartRealTest {
  /**
   * Stands in for the agent, since a scrape that times out on a busy machine would end the fault.
   */
  private static final String FAULT =
      """
      groups:
        - name: agent
          rules:
            - record: csi_health_node_volume_status
              expr: vector(1)
              labels: {namespace: shop, pod: db, persistentvolumeclaim: data, status: Inaccessible}
      """;

  @Test
  void aSteadyFaultKeepsItsOneAlertAcrossARestart(@TempDir Path folder) throws IOException {
    Files.writeString(folder.resolve("agent.yaml"), FAULT);
    Files.writeString(
        folder.resolve("rules.yaml"), faster(Files.readString(Path.of("chart/alerts.yaml"))));
    Files.writeString(
        folder.resolve("config.yaml"),
        faster("{global: {evaluation_interval: 30s}, rule_files: [agent.yaml, rules.yaml]}"));

    runPrometheusUntilFired(folder, /* evaluations= */ 10);
    // The second run continues the stored history, and must add no other alert.
    runPrometheusUntilFired(folder, /* evaluations= */ 20);
  }

  /** Waits until an alert has fired in this many evaluations, and asserts that no other has. */
  private static void runPrometheusUntilFired(Path folder, int evaluations) throws IOException {
    String firings =
        "count_over_time(ALERTS{alertstate='firing', persistentvolumeclaim='data'}[1h])";
    try (var prometheus = new ToolServer("prometheus", folder)) {
      eventually(
          "an alert has fired for a while",
          () -> !prometheus.query(firings + " >= " + evaluations).isEmpty());
      assertThat(prometheus.query(firings).findValuesAsText("alertname"))
          .containsExactly("NodeVolumeInaccessible");
    }
  }

  private static String faster(String text) {
    return ToolServer.withMinuteOf(Duration.ofMillis(600), text);
  }
}
