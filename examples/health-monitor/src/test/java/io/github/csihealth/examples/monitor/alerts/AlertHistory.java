package io.github.csihealth.examples.monitor.alerts;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A test of alert rules for promtool, with one sample per minute. Times are in minutes. The {@code
 * expect} methods only record what {@link #evaluate} checks.
 */
final class AlertHistory {
  static final Path RULES = Path.of("chart/volume-alerts.yaml");

  private final ObjectNode file = new JsonMapper().createObjectNode();
  private final ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");

  AlertHistory(Path... ruleFiles) {
    for (Path rules : ruleFiles) {
      file.withArray("rule_files").add(rules.toAbsolutePath().toString());
    }
  }

  /** Copies rules so that each sets the namespace "own", as OpenShift enforces it. */
  static Path withEnforcedNamespace(Path rules, Path folder) throws IOException {
    JsonNode copy = Yaml.parse(Files.readString(rules));
    copy.findParents("expr").forEach(rule -> rule.withObject("/labels").put("namespace", "own"));
    return Files.writeString(folder.resolve("rules.yaml"), copy.toString());
  }

  /** Adds a series that is 1 in the minutes in which the timeline has one of these characters. */
  void addTimeline(String series, String timeline, String marks) {
    // A last minute without a mark makes the series stale when the timeline ends.
    String minutes = timeline + ".";
    add(
        series,
        minutes
            .chars()
            .mapToObj(mark -> marks.indexOf(mark) < 0 ? "stale" : "1")
            .collect(joining(" ")));
  }

  /** Adds a series, whose values are in promtool's notation, such as "1 stale" or "1x60". */
  void add(String series, String values) {
    test.withArray("input_series").addObject().put("series", series).put("values", values);
  }

  /** Expects that no alert whose name matches the pattern fires in these minutes. */
  void expectQuiet(String alerts, int from, int until) {
    expectEmpty(firingMinutes(alerts, until - from), until - 1);
  }

  /** Expects that the alert fires in each of these minutes. */
  void expectFiring(String alert, int from, int until) {
    int minutes = until - from;
    // The query has a result only if the alert fired in fewer minutes.
    expectEmpty(
        "(max(%s) or vector(0)) < %d".formatted(firingMinutes(alert, minutes), minutes), until - 1);
  }

  /** Returns a query for how many of the last minutes each alert has fired in. */
  private static String firingMinutes(String alerts, int minutes) {
    return "count_over_time(ALERTS{alertstate='firing', alertname=~'%s'}[%dm])"
        .formatted(alerts, minutes);
  }

  /** Expects one sample with these labels in each minute with a #, and none in the others. */
  void expectTimeline(String query, String labels, String timeline, int minutes) {
    for (int minute = 0; minute < minutes; minute++) {
      if (timeline.startsWith("#", minute)) {
        expectSamples(query, minute, Map.of(labels, 1));
      } else {
        expectEmpty(query, minute);
      }
    }
  }

  void expectEmpty(String query, int minute) {
    expectSamples(query, minute, Map.of());
  }

  void expectSamples(String query, int minute, Map<String, Integer> valuesByLabels) {
    ArrayNode samples =
        test.withArray("promql_expr_test")
            .addObject()
            .put("expr", query)
            .put("eval_time", minute + "m")
            .putArray("exp_samples");
    valuesByLabels.forEach(
        (labels, value) -> samples.addObject().put("labels", labels).put("value", value));
  }

  void evaluate(Path folder) throws Exception {

    assertPasses(Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
  }

  /** Runs a file of tests with promtool. */
  static void assertPasses(String file) {
    String promtool = Path.of(System.getenv(KubeApiServer.ASSETS), "promtool").toString();
    Program result = Program.spawn(List.of(promtool, "test", "rules", file));
    assertThat(result.code()).as("%s%s", result.out(), result.err()).isZero();
  }

  /** Returns the names of the alerts whose texts name a PVC. */
  List<String> alertsAboutPvcs() throws IOException {
    var names = new ArrayList<String>();
    for (JsonNode rules : file.path("rule_files")) {
      for (JsonNode alert :
          Yaml.parse(Files.readString(Path.of(rules.asText()))).findParents("alert")) {
        if (alert.toString().contains("$labels.persistentvolumeclaim")) {
          names.add(alert.path("alert").asText());
        }
      }
    }
    return names;
  }
}
