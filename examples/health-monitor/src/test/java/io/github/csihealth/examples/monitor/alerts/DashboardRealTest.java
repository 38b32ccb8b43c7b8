package io.github.csihealth.examples.monitor.alerts;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.base.Splitter;
import com.google.common.collect.Streams;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

/** The queries of {@code deploy/dashboard.json}. */
@NeedsTools("promtool")
class DashboardRealTest {
  private static final String INACCESSIBLE =
      "persistentvolumeclaim='orders', status='Inaccessible'";
  private static final Map<String, String> SERIES_BY_SOURCE =
      Map.of(
          "idle", "csi_health_node_ready",
          "agent", "csi_health_node_volume_status{namespace='shop', pod='a', " + INACCESSIBLE + "}",
          "exported",
              "csi_health_node_volume_status{namespace='x', exported_namespace='shop', "
                  + INACCESSIBLE
                  + "}",
          "sidecar", "csi_controller_volume_health_status{namespace='shop', " + INACCESSIBLE + "}",
          "missing",
              "csi_health_monitor_volume_missing{namespace='shop', persistentvolumeclaim='orders'}",
          "other", "csi_controller_volume_health_status{namespace='bank', " + INACCESSIBLE + "}");

  /** The labels of a PVC's namespace, with and without {@code honor_labels}. */
  private static final List<String> NAMESPACES =
      List.of("namespace='shop'", "namespace='storage', exported_namespace='shop'");

  private static final String FIRING = "ALERTS{alertstate='firing', persistentvolumeclaim!=''}";

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({
    // keys of SERIES_BY_SOURCE, count (none if the query has no result)
    "'', ",
    "idle, 0",
    "agent, 1",
    "sidecar, 1",
    "agent sidecar exported, 1",
    "agent other, 2",
    "missing, 1",
    "missing agent, 1"
  })
  void aTileCountsEachPvcOnceAndNothingWithoutASource(String sources, Integer count)
      throws Exception {
    JsonNode tile = panels().get(1); // It counts the Inaccessible PVCs.
    assertThat(tile.findValue("steps").at("/0/color").asText())
        .as("without data")
        .isEqualTo("gray");

    var history = new AlertHistory();
    for (String source : Splitter.on(' ').omitEmptyStrings().split(sources)) {
      history.add(SERIES_BY_SOURCE.get(source), "1");
    }
    String query = tile.findValue("expr").asText().replace("$namespace", ".*");
    history.expectSamples(query, /* minute= */ 0, count == null ? Map.of() : Map.of("{}", count));
    history.evaluate(folder);
  }

  /** Plays an hour of faults and half an hour without, in which every alert about a PVC fires. */
  @ParameterizedTest
  @FieldSource("NAMESPACES")
  void aTableShowsAVolumeWheneverAnAlertOnItFires(String namespaceLabels) throws Exception {
    var history = new AlertHistory(AlertHistory.RULES);
    List<String> alerts =
        List.of(
            "CsiVolumeDataLoss", "CsiVolumeInaccessible", "CsiVolumeDegraded", "CsiVolumeUnknown");
    assertThat(history.alertsAboutPvcs()).as("the list is complete").hasSameElementsAs(alerts);
    addEveryFaultForAnHour(history, namespaceLabels);
    String notShown =
        "%s unless on (namespace, persistentvolumeclaim) (%s)"
            .formatted(FIRING, queryOfAllTables());
    for (int minute = 0; minute < 90; minute++) {
      history.expectEmpty(notShown, minute);
    }
    history.expectSamples(
        "group by (alertname) (count_over_time(" + FIRING + "[2h]))",
        /* minute= */ 90,
        alerts.stream().collect(Collectors.toMap(name -> "{alertname='" + name + "'}", name -> 1)));
    history.evaluate(folder);
  }

  private static void addEveryFaultForAnHour(AlertHistory history, String namespaceLabels) {
    String anHour = "1x60";
    history.add("csi_health_monitor_volume_missing" + labels(namespaceLabels, "a"), anHour);
    history.add(
        "kubelet_volume_stats_health_status_abnormal" + labels(namespaceLabels, "b"), anHour);
    for (String status : List.of("DataLoss", "Inaccessible", "Degraded", "Unknown")) {
      history.add(
          "csi_controller_volume_health_status"
              + labels(namespaceLabels, "c", /* pod= */ "", status),
          anHour);
      history.add(
          "csi_health_node_volume_status" + labels(namespaceLabels, "d", "db", status), anHour);
      // A job has the fault for one minute in every ten. "_x10" is ten minutes without a sample.
      for (int run = 1; run <= 6; run++) {
        history.add(
            "csi_health_node_volume_status" + labels(namespaceLabels, "e", "job-" + run, status),
            "_x%s 1 stale".formatted(run * 10));
      }
    }
  }

  private static String labels(String namespaceLabels, String pvc) {
    return "{%s, persistentvolumeclaim='%s'}".formatted(namespaceLabels, pvc);
  }

  private static String labels(String namespaceLabels, String pvc, String pod, String status) {
    return "{%s, persistentvolumeclaim='%s', pod='%s', status='%s'}"
        .formatted(namespaceLabels, pvc, pod, status);
  }

  private static String queryOfAllTables() throws IOException {
    return Streams.stream(panels())
        .filter(panel -> panel.path("type").asText().equals("table"))
        .map(panel -> "(" + panel.findValue("expr").asText() + ")")
        .collect(joining(" or "))
        .replace("$namespace", "shop")
        .replace("$driver", ".*");
  }

  private static JsonNode panels() throws IOException {
    return new JsonMapper().readTree(Path.of("deploy/dashboard.json").toFile()).path("panels");
  }
}
