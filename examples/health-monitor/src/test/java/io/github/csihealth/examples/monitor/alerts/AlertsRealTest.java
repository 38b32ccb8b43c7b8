package io.github.csihealth.examples.monitor.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import com.google.common.collect.Streams;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** The alerts, on the histories in the folder {@code alerts} of the test resources. */
@NeedsTools("promtool")
class AlertsRealTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "claims",
        "monitors",
        "writes",
        "node-volumes",
        "node-claims",
        "node-agents",
        "volume-alerts"
      })
  void alertsFireOnlyWhenTheirConditionHolds(String histories) throws Exception {
    assertPasses("src/test/resources/alerts/" + histories + ".yaml");
  }

  @ParameterizedTest
  @CsvSource({
    "'', ''",
    "idle, 0",
    "agent, 1",
    "sidecar, 1",
    "agent sidecar exported, 1",
    "agent other, 2",
    "missing, 1",
    "missing agent, 1"
  })
  void aTileCountsEachPvcOnceAndNothingWithoutASource(
      String sources, String count, @TempDir Path folder) throws Exception {
    String fault = "persistentvolumeclaim=\"orders\", status=\"Inaccessible\"}";
    Map<String, String> series =
        Map.of(
            "idle", "csi_health_node_ready",
            "agent", "csi_health_node_volume_status{namespace=\"shop\", pod=\"a\", " + fault,
            "exported",
                "csi_health_node_volume_status{namespace=\"x\", exported_namespace=\"shop\", "
                    + fault,
            "sidecar", "csi_controller_volume_health_status{namespace=\"shop\", " + fault,
            "missing",
                "csi_health_monitor_volume_missing{namespace=\"shop\", persistentvolumeclaim=\"orders\"}",
            "other", "csi_controller_volume_health_status{namespace=\"bank\", " + fault);
    var json = new JsonMapper();
    JsonNode tile = json.readTree(Path.of("deploy/dashboard.json").toFile()).at("/panels/1");
    assertThat(tile.findValue("steps").at("/0/color").asText())
        .as("without data")
        .isEqualTo("gray");

    ObjectNode file = json.createObjectNode();
    ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
    for (String source : Splitter.on(' ').omitEmptyStrings().split(sources)) {
      test.withArray("input_series")
          .addObject()
          .put("series", series.get(source))
          .put("values", "1");
    }
    String query = tile.findValue("expr").asText().replace("$namespace", ".*");
    ArrayNode expected =
        test.putArray("promql_expr_test").addObject().put("expr", query).putArray("exp_samples");
    if (!count.isEmpty()) {
      expected.addObject().put("labels", "{}").put("value", Integer.parseInt(count));
    }
    assertPasses(Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
  }

  /** The volume has every fault for an hour, and alerts outlast it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      chart/volume-alerts.yaml             | namespace="shop"
      chart/volume-alerts.yaml             | namespace="storage", exported_namespace="shop"
      chart/alerts.yaml deploy/alerts.yaml | namespace="shop"
      chart/alerts.yaml deploy/alerts.yaml | namespace="storage", exported_namespace="shop"
      """)
  void theDashboardShowsAVolumeWheneverAnAlertOnItFires(
      String ruleFiles, String namespace, @TempDir Path folder) throws Exception {
    var json = new JsonMapper();
    ObjectNode file = json.createObjectNode();
    var alerts = new TreeSet<String>();
    for (String rules : Splitter.on(' ').split(ruleFiles)) {
      file.withArray("rule_files").add(Path.of(rules).toAbsolutePath().toString());
      for (String rule : Splitter.on("- alert: ").split(Files.readString(Path.of(rules)))) {
        if (rule.contains("$labels.persistentvolumeclaim")) {
          alerts.add(rule.lines().findFirst().orElseThrow());
        }
      }
    }
    ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
    BiConsumer<String, String> addSeries =
        (start, values) ->
            test.withArray("input_series")
                .addObject()
                .put("series", start.replace("}", ", " + namespace + "}"))
                .put("values", values);
    addSeries.accept("csi_health_monitor_volume_missing{persistentvolumeclaim=\"a\"}", "1x60");
    addSeries.accept(
        "kubelet_volume_stats_health_status_abnormal{persistentvolumeclaim=\"b\"}", "1x60");
    for (String status : List.of("DataLoss", "Inaccessible", "Degraded", "Unknown")) {
      String labels = "{status=\"" + status + "\", persistentvolumeclaim=\"%s\", pod=\"%s\"}";
      addSeries.accept("csi_controller_volume_health_status" + labels.formatted("c", ""), "1x60");
      addSeries.accept("csi_health_node_volume_status" + labels.formatted("d", "db"), "1x60");
      for (int run = 1; run <= 6; run++) {
        addSeries.accept(
            "csi_health_node_volume_status" + labels.formatted("e", "job-" + run),
            "_x%d 1 stale".formatted(run * 10));
      }
    }
    String firing = "ALERTS{alertstate=\"firing\", persistentvolumeclaim!=\"\"}";
    String shown =
        Streams.stream(json.readTree(Path.of("deploy/dashboard.json").toFile()).path("panels"))
            .filter(panel -> panel.path("type").asText().equals("table"))
            .map(panel -> "(" + panel.findValue("expr").asText() + ")")
            .collect(Collectors.joining(" or "))
            .replace("$namespace", "shop")
            .replace("$driver", ".*");
    String hidden = "%s unless on (namespace, persistentvolumeclaim) (%s)".formatted(firing, shown);
    ArrayNode checks = test.putArray("promql_expr_test");
    for (int minute = 0; minute < 90; minute++) {
      checks.addObject().put("expr", hidden).put("eval_time", minute + "m").putArray("exp_samples");
    }
    ArrayNode fired =
        checks
            .addObject()
            .put("expr", "group by (alertname) (count_over_time(" + firing + "[2h]))")
            .put("eval_time", "90m")
            .putArray("exp_samples");
    alerts.forEach(
        name -> fired.addObject().put("labels", "{alertname=\"" + name + "\"}").put("value", 1));
    assertPasses(Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
  }

  /** Copies a file of rules. If the namespace is enforced, as on OpenShift, each rule sets it. */
  static Path copyRules(String file, boolean isEnforced, Path folder) throws IOException {
    JsonNode rules =
        new JsonMapper()
            .valueToTree(
                new Load(LoadSettings.builder().build())
                    .loadFromString(Files.readString(Path.of(file))));
    if (isEnforced) {
      rules.findParents("expr").forEach(rule -> rule.withObject("/labels").put("namespace", "own"));
    }
    return Files.writeString(folder.resolve("rules.yaml"), rules.toString());
  }

  static void assertPasses(String file) throws Exception {
    var promtool =
        new ProcessBuilder(
                Path.of(System.getenv(KubeApiServer.ASSETS), "promtool").toString(),
                "test",
                "rules",
                file)
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), UTF_8);
    assertThat(promtool.waitFor()).as(output).isZero();
  }
}
