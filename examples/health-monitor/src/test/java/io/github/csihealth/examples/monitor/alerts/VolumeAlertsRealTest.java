package io.github.csihealth.examples.monitor.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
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

  /** The agent reports the wait of the new pod only after the first three minutes. */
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
  void twoBriefFaultsStayQuietHoweverManyPodsSeeThem() throws Exception {
    assertAlert(
        "Inaccessible",
        """
        one pod    xxx.....xxx
        other pod  xxx.....xxx
        alert      ...........
        """);
  }

  @Test
  void theAlertLastsUntilTheLastPodIsRepaired() throws Exception {
    assertAlert(
        "Inaccessible",
        """
        one pod    xxxxxxxxxx
        other pod  xxxxxxxxxxxxxxxxxxxxxxxxx
        alert      ......###########################
        """);
  }

  @Test
  void gapsBeforeTheAlertDoNotResetItsCount() throws Exception {
    assertAlert(
        "Inaccessible",
        """
        pod    xxxx.xxxx.xxxx.xxxx.xxxx
        alert  .......########################
        """);
  }

  /** The guide leaves such pods to KubeJobFailed and KubePersistentVolumeFillingUp. */
  @Test
  void theShortPodsOfACronJobStayQuiet() throws Exception {
    assertAlert(
        "Degraded",
        """
        first pod   x
        second pod  ..........x
        third pod   ....................x
        alert       .....................
        """);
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

  /** Plays the timelines in two namespaces at once, with each kind of scrape. */
  private void assertAlert(String status, String timelines) throws Exception {
    for (Scrape scrape : Scrape.values()) {
      var history =
          new AlertHistory(
              scrape == Scrape.OPENSHIFT
                  ? AlertHistory.withEnforcedNamespace(AlertHistory.RULES, folder)
                  : AlertHistory.RULES);
      for (String namespace : List.of("shop", "bank")) {
        for (String row : timelines.lines().toList()) {
          List<String> cells = Splitter.onPattern(" {2,}").splitToList(row);
          String name = cells.get(0);
          String timeline = cells.get(1);
          if (name.equals("alert")) {
            expectAlert(history, scrape, namespace, status, timeline);
          } else {
            history.addTimeline(series(scrape, name, namespace, status), timeline, "x");
          }
        }
      }
      history.evaluate(folder);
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

  private static void expectAlert(
      AlertHistory history, Scrape scrape, String namespace, String status, String timeline) {
    String query =
        "count without (alertstate, severity) (ALERTS{exported_namespace='%s'})"
            .formatted(namespace);
    String labels =
        "{alertname='CsiVolume%s', status='%1$s', namespace='%s', exported_namespace='%s', persistentvolumeclaim='data'}"
            .formatted(status, scrape == Scrape.OPENSHIFT ? "own" : namespace, namespace);
    history.expectTimeline(query, labels, timeline, MINUTES);
  }
}
