package io.github.csihealth.endtoend;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import io.github.csihealth.examples.monitor.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The metrics of an agent, on which the chart's alerts run as if each scrape lasted for minutes.
 */
final class MetricHistory {

  private static final String FIRING = "ALERTS{alertstate=\"firing\", persistentvolumeclaim!=\"\"}";

  private static final Path RULES = Path.of("chart/volume-alerts.yaml");

  private final Shell shell;
  private final Supplier<Stream<String>> scrape;

  /** The values by series and minute. */
  private final Table<String, Integer, String> values = TreeBasedTable.create();

  private int minutes;

  /** The scrape returns the lines of the metrics that have a value. */
  MetricHistory(Shell shell, Supplier<Stream<String>> scrape) {
    this.shell = shell;
    this.scrape = scrape;
  }

  /** Scrapes once, and records the result for so many minutes. */
  void recordMinutes(int length) {
    for (String line : scrape.get().toList()) {
      int blank = line.lastIndexOf(' ');
      for (int minute = minutes; minute < minutes + length; minute++) {
        // A counter rises by one each minute, whatever value was scraped.
        String value = line.contains("_total") ? "" + minute : line.substring(blank + 1);
        values.put(line.substring(0, blank), minute, value);
      }
    }
    minutes += length;
  }

  void assertNoAlert(Path folder) throws Exception {
    assertNeverPresent("ALERTS", folder);
  }

  void assertNoAlertAboutAPvc(Path folder) throws Exception {
    assertNeverPresent(FIRING, folder);
  }

  private void assertNeverPresent(String series, Path folder) throws Exception {
    ObjectNode file = toTestFile();
    addQuery(file, "count_over_time(" + series + "[1d])", minutes - 1); // It expects no sample.
    assertPasses(file, folder);
  }

  /**
   * Asserts that one alert about a PVC fires from this minute to the end, and that no other alert
   * about a PVC ever does.
   */
  void assertOneAlertFrom(int start, Path folder) throws Exception {
    ObjectNode file = toTestFile();
    for (int minute = start; minute < minutes; minute++) {
      for (String alerts : new String[] {FIRING, "count_over_time(" + FIRING + "[1d])"}) {
        addQuery(file, "count(" + alerts + ")", minute)
            .addObject()
            .put("labels", "{}")
            .put("value", 1);
      }
    }
    assertPasses(file, folder);
  }

  /** Returns the input of {@code promtool test rules}, with the series but no queries yet. */
  private ObjectNode toTestFile() {
    ObjectNode file = new JsonMapper().createObjectNode();
    file.putArray("rule_files").add(RULES.toAbsolutePath().toString());
    ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
    for (Map.Entry<String, Map<Integer, String>> series : values.rowMap().entrySet()) {
      var text = new StringJoiner(" ");
      for (int minute = 0; minute < minutes; minute++) {
        text.add(series.getValue().getOrDefault(minute, "stale"));
      }
      test.withArray("input_series")
          .addObject()
          .put("series", series.getKey())
          .put("values", text.toString());
    }
    return file;
  }

  /** Adds a query at this minute, and returns its list of expected samples, which is empty. */
  private static ArrayNode addQuery(ObjectNode file, String query, int minute) {
    return file.withArray("/tests/0/promql_expr_test")
        .addObject()
        .put("expr", query)
        .put("eval_time", minute + "m")
        .putArray("exp_samples");
  }

  private void assertPasses(ObjectNode file, Path folder) throws Exception {
    Path path = Files.writeString(folder.resolve("alerts-test.yaml"), file.toString());
    assertThat(shell.run("promtool test rules " + path + " 2>&1 || true")).contains("SUCCESS");
  }
}
