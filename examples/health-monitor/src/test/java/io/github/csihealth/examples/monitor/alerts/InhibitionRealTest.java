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

/** Which duplicates of an alert {@code chart/inhibit-rules.yaml} mutes. */
@NeedsTools("alertmanager")
class InhibitionRealTest {
  private static final List<String> STATUSES = List.of("DataLoss", "Inaccessible", "Degraded");

  /** Where an alert has the namespace of its PVC. */
  enum Scrape {
    /** Only in {@code namespace}. */
    HONORED,
    /** Also in {@code exported_namespace}. */
    EXPORTED,
    /** Only in {@code exported_namespace}, and {@code namespace} is that of the monitor. */
    ENFORCED_APART,
    /** The same, but the agent and the sidecar share one namespace. */
    ENFORCED_TOGETHER
  }

  private final ArrayNode alerts = new JsonMapper().createArrayNode();
  private final List<JsonNode> notified = new ArrayList<>();

  /**
   * For one PVC and status, a NodeVolume alert mutes NodeClaim and VolumeHealth, and a NodeClaim
   * alert mutes VolumeHealth.
   */
  @ParameterizedTest
  @CsvSource({
    "HONORED, HONORED",
    "HONORED, EXPORTED",
    "EXPORTED, EXPORTED",
    "ENFORCED_APART, ENFORCED_APART",
    "ENFORCED_TOGETHER, ENFORCED_TOGETHER"
  })
  void oneAlertIsLeftOfEachFault(Scrape agent, Scrape sidecar, @TempDir Path folder)
      throws IOException {
    for (String status : STATUSES) {
      String claim = "of-" + status;
      expectNotified(alert("NodeVolume", status, agent, "shop", claim));
      expectMuted(alert("VolumeHealth", status, sidecar, "shop", claim));
      // Other PVCs: in another namespace, with another name, and in another cluster.
      expectNotified(alert("VolumeHealth", status, sidecar, "bank", claim));
      expectNotified(alert("VolumeHealth", status, sidecar, "shop", "other"));
      expectNotified(alert("VolumeHealth", status, sidecar, "shop", claim).put("cluster", "other"));
      if (!status.equals("DataLoss")) { // There is no alert NodeClaimDataLoss.

        expectMuted(alert("NodeClaim", status, agent, "shop", claim));
        // In this namespace, no NodeVolume alert fires.
        expectNotified(alert("NodeClaim", status, agent, "jobs", claim));
        expectMuted(alert("VolumeHealth", status, sidecar, "jobs", claim));
      }
    }
    // An alert mutes none with another status.
    expectNotified(alert("NodeClaim", "Inaccessible", agent, "shop", "of-Degraded"));
    expectNotified(alert("VolumeHealth", "DataLoss", sidecar, "shop", "of-Degraded"));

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

  /** Adds an alert to those that will be sent, and to those that must stay unmuted. */
  private void expectNotified(ObjectNode labels) {
    alerts.addObject().set("labels", labels);
    notified.add(labels);
  }

  private void expectMuted(ObjectNode labels) {
    alerts.addObject().set("labels", labels);
  }

  /** Returns the labels of an alert. Those of the agent have names that begin with "Node". */
  private static ObjectNode alert(
      String kind, String status, Scrape scrape, String namespace, String claim) {
    boolean isOfAgent = kind.startsWith("Node");
    ObjectNode labels =
        new JsonMapper()
            .createObjectNode()
            .put("alertname", kind + status)
            .put("namespace", namespace)
            .put("persistentvolumeclaim", claim);
    if (isOfAgent) {
      labels.put("status", status);
    }
    if (scrape != Scrape.HONORED) {
      labels.put("exported_namespace", namespace);
    }
    return switch (scrape) {
      case HONORED, EXPORTED -> labels;
      case ENFORCED_APART -> labels.put("namespace", isOfAgent ? "node" : "driver");
      case ENFORCED_TOGETHER -> labels.put("namespace", "own");
    };
  }
}
