package io.github.csihealth.examples.monitor.alerts;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.nio.file.Path;

/** A test of the current rules for promtool, with one sample per minute. */
final class AlertHistory {
  static final Path RULES = Path.of("chart/volume-alerts.yaml");

  private final ObjectNode file = new JsonMapper().createObjectNode();
  private final ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");

  void add(String series, String values) {
    test.withArray("input_series").addObject().put("series", series).put("values", values);
  }

  void expectQuiet(String alerts, int from, int until) {
    expectEmpty(firingMinutes(alerts, until - from), until - 1);
  }

  void expectFiring(String alert, int from, int until) {
    int minutes = until - from;
    expectEmpty(
        "(max(%s) or vector(0)) < %d".formatted(firingMinutes(alert, minutes), minutes), until - 1);
  }

  private static String firingMinutes(String alerts, int minutes) {
    return "count_over_time(ALERTS{alertstate='firing', alertname=~'%s'}[%dm])"
        .formatted(alerts, minutes);
  }

  private void expectEmpty(String query, int minute) {
    test.withArray("promql_expr_test")
        .addObject()
        .put("expr", query)
        .put("eval_time", minute + "m")
        .putArray("exp_samples");
  }

  void evaluate(Path folder) throws Exception {
    file.putArray("rule_files").add(RULES.toAbsolutePath().toString());
    AlertsRealTest.assertPasses(
        Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
  }
}
