package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NeedsTools("alertmanager")
class InhibitionRealTest {
  private static final List<String> STATUSES = List.of("DataLoss", "Inaccessible", "Degraded");

  private final ArrayNode alerts = new JsonMapper().createArrayNode();
  private final List<JsonNode> notified = new ArrayList<>();

  /** Labels are honored for both monitors, for the agent only, for neither, or are enforced. */
  @ParameterizedTest
  @CsvSource({
    "honored, honored",
    "honored, exported",
    "exported, exported",
    "node, driver",
    "own, own"
  })
  void oneAlertIsLeftOfEachFault(String agent, String sidecar, @TempDir Path folder)
      throws IOException {
    for (String status : STATUSES) {
      String claim = "of-" + status;
      notified.add(add("NodeVolume", status, agent, "shop", claim));
      add("VolumeHealth", status, sidecar, "shop", claim);
      notified.add(add("VolumeHealth", status, sidecar, "bank", claim));
      notified.add(add("VolumeHealth", status, sidecar, "shop", "other"));
      notified.add(add("VolumeHealth", status, sidecar, "shop", claim).put("cluster", "other"));
      if (!status.equals("DataLoss")) {
        add("NodeClaim", status, agent, "shop", claim);
        notified.add(add("NodeClaim", status, agent, "jobs", claim));
        add("VolumeHealth", status, sidecar, "jobs", claim);
      }
    }
    notified.add(add("NodeClaim", "Inaccessible", agent, "shop", "of-Degraded"));
    notified.add(add("VolumeHealth", "DataLoss", sidecar, "shop", "of-Degraded"));

    Files.writeString(
        folder.resolve("config.yaml"),
        "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
            + Files.readString(Path.of("chart/inhibit-rules.yaml")));
    try (var server = new ToolServer("alertmanager", folder, "--cluster.listen-address=")) {
      assertThat(server.send("POST", "/api/v2/alerts", alerts.toString()).statusCode())
          .isEqualTo(200);
      String unmuted = "/api/v2/alerts?inhibited=false";
      eventually("duplicates are muted", () -> server.get(unmuted).size() <= notified.size());
      assertThat(server.get(unmuted).findValues("labels"))
          .containsExactlyInAnyOrderElementsOf(notified);
    }
  }

  /** Adds an alert. The scrape is "honored", "exported", or the namespace that is enforced. */
  private ObjectNode add(
      String kind, String status, String scrape, String namespace, String claim) {
    ObjectNode labels =
        alerts
            .addObject()
            .putObject("labels")
            .put("alertname", kind + status)
            .put("namespace", namespace)
            .put("persistentvolumeclaim", claim);
    if (kind.startsWith("Node")) {
      labels.put("status", status);
    }
    return switch (scrape) {
      case "honored" -> labels;
      case "exported" -> labels.put("exported_namespace", namespace);
      default -> labels.put("exported_namespace", namespace).put("namespace", scrape);
    };
  }
}
