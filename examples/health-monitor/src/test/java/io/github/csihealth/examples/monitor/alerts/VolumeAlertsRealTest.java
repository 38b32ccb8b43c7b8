package io.github.csihealth.examples.monitor.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The alerts of {@code volume-alerts.yaml}, on timelines with one character per minute. A row is
 * the sidecar, the agent's report about a pod, or the alert. An x is a fault, and a # means that
 * exactly one alert fires.
 */
@NeedsTools("promtool")
class VolumeAlertsRealTest {
  private static final int MINUTES = 70;

  /** The labels in which the sidecar and the agent have the PVC's namespace. */
  private enum Scrape {
    HONORED("namespace='%s'", "namespace='%s'"),
    NOT_HONORED(
        "namespace='driver', exported_namespace='%s'",
        "namespace='agent', exported_namespace='%s'"),
    MIXED("namespace='shop', exported_namespace='%s'", "namespace='%s'"),
    OPENSHIFT(
        "namespace='own', exported_namespace='%s'", "namespace='own', exported_namespace='%s'");

    final String sidecar;
    final String agent;

    Scrape(String sidecar, String agent) {
      this.sidecar = sidecar;
      this.agent = agent;
    }
  }

  @TempDir private Path folder;

  @Test
  void theTimelinesOfTheRunbookAreTrue() throws Exception {
    List<String> timelines =
        Pattern.compile("(?s)```text\nminute[^\n]*\n(.*?)```")
            .matcher(Files.readString(Path.of("../../docs/alerts.md")))
            .results()
            .map(match -> match.group(1))
            .toList();
    assertThat(timelines).hasSize(3);
    for (String timeline : timelines) {
      assertAlert("Inaccessible", timeline);
    }
  }

  @Test
  void aPodThatMovesJustAfterTheAlertBeganKeepsIt() throws Exception {
    assertAlert(
        "Inaccessible",
        """
        old pod  xxxxxxx
        new pod  ...............xxxxxxxxxx
        alert    ......###########################
        """);
  }

  @Test
  void aRestartOfTheAgentAndLostScrapesChangeNothing() throws Exception {
    assertAlert(
        "Inaccessible",
        """
        pod    xxxxxxxxx.xxxx...xx.xxxxxxxxx
        alert  ......###############################
        """);
  }

  @Test
  void aForcedDetachAfterSixMinutesStaysQuiet() throws Exception {
    assertAlert(
        "Inaccessible",
        """
        new pod  ...xxxx
        alert    .......
        """);
  }

  /** Its result stands for five minutes, and for a sixth if the next list is slow. */
  @Test
  void aFaultThatOnlyOneListSawStaysQuiet() throws Exception {
    for (String status : List.of("Inaccessible", "Degraded", "Unknown")) {
      assertAlert(
          status,
          """
          sidecar  ..xxxxxx
          alert    ........
          """);
    }
  }

  @Test
  void dataLossPagesAtOnce() throws Exception {
    assertAlert(
        "DataLoss",
        """
        sidecar  ..x
        pod      ......xx
        alert    ..###############
        """);
  }

  @Test
  void warningsNeedFifteenMinutesAndOutlastAMove() throws Exception {
    for (String status : List.of("Degraded", "Unknown")) {
      assertAlert(
          status,
          """
          old pod  xxxxxxxxxxxxxxxxxxxx
          new pod  .........................xxxxxxxxxxxxxxx
          alert    ..............#########################################
          """);
    }
  }

  private void assertAlert(String status, String timeline) throws Exception {
    for (Scrape scrape : Scrape.values()) {
      ObjectNode file = new JsonMapper().createObjectNode();
      Path rules =
          AlertsRealTest.copyRules("chart/volume-alerts.yaml", scrape == Scrape.OPENSHIFT, folder);
      file.putArray("rule_files").add(rules.toString());
      ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
      for (String namespace : List.of("shop", "bank")) {
        for (String row : timeline.lines().toList()) {
          List<String> cells = Splitter.onPattern(" {2,}").splitToList(row);
          String name = cells.get(0);
          if (name.equals("alert")) {
            expect(
                test,
                scrape == Scrape.OPENSHIFT ? "own" : namespace,
                namespace,
                status,
                cells.get(1));
          } else {
            addSeries(test, series(scrape, name, namespace, status), cells.get(1));
          }
        }
      }
      AlertsRealTest.assertPasses(
          Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
    }
  }

  private static String series(Scrape scrape, String source, String namespace, String status) {
    String labels =
        "instance='%s', pod='%1$s', persistentvolumeclaim='data', status='%s'"
            .formatted(source, status);
    if (source.equals("sidecar")) {
      return "csi_controller_volume_health_status{%s, %s}"
          .formatted(scrape.sidecar.formatted(namespace), labels);
    }
    return "csi_health_node_volume_status{%s, %s, node='%s', volume='disk', reason='Any'}"
        .formatted(scrape.agent.formatted(namespace), labels, source);
  }

  private static void addSeries(ObjectNode test, String series, String marks) {
    String values =
        (marks + ".")
            .chars()
            .mapToObj(mark -> mark == 'x' ? "1" : "stale")
            .collect(Collectors.joining(" "));
    test.withArray("input_series").addObject().put("series", series).put("values", values);
  }

  private static void expect(
      ObjectNode test, String namespaceLabel, String namespace, String status, String marks) {
    String labels =
        "alertname='CsiVolume%s', status='%1$s', namespace='%s', exported_namespace='%s', persistentvolumeclaim='data'"
            .formatted(status, namespaceLabel, namespace);
    for (int minute = 0; minute < MINUTES; minute++) {
      ArrayNode samples =
          test.withArray("promql_expr_test")
              .addObject()
              .put(
                  "expr",
                  "count without (alertstate, severity) (ALERTS{exported_namespace='"
                      + namespace
                      + "'})")
              .put("eval_time", minute + "m")
              .putArray("exp_samples");
      if (minute < marks.length() && marks.charAt(minute) == '#') {
        samples.addObject().put("labels", "{" + labels + "}").put("value", 1);
      }
    }
  }
}
