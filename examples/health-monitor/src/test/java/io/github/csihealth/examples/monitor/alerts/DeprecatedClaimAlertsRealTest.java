package io.github.csihealth.examples.monitor.alerts;

import com.google.common.base.Splitter;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * When the deprecated alerts in {@code chart/alerts.yaml} fire, for a PVC and for its pods. Each
 * character of a timeline is a minute. A letter names the pod that has the fault, with * for all at
 * once; a # means that an alert fires.
 */
@NeedsTools("promtool")
class DeprecatedClaimAlertsRealTest {
  private static final int MINUTES = 80;

  @TempDir private Path folder;

  @Test
  void aSteadyFaultRaisesOnlyThePodsAlertAlsoAcrossARestartOfTheAgent() throws Exception {
    assertAlerts(
        "Inaccessible",
        """
        fault  aaaaaaaaaaaaaaaaaaaa..aaaaaaaaaaaaaaaaaaaa
        pod    .....##########################################
        PVC    ...............................................
        """);
  }

  @Test
  void twoBlipsRaiseNothing() throws Exception {
    assertAlerts(
        "Inaccessible",
        """
        fault  aa......bb
        pod    ..........
        PVC    ..........
        """);
  }

  @Test
  void twoBlipsOfASharedVolumeRaiseNothing() throws Exception {
    assertAlerts(
        "Inaccessible",
        """
        fault  **......**
        pod    ..........
        PVC    ..........
        """);
  }

  @Test
  void recreatedPodsLeaveNoSilence() throws Exception {
    assertAlerts(
        "Inaccessible",
        """
        fault  aaaaaaaaaa....bbb....cccccccccccccccccccccccccccccc
        pod    .....###################################################
        PVC    ........................................................
        """);
  }

  @Test
  void aDegradedVolumeKeepsItsAlertInTheNextPod() throws Exception {
    assertAlerts(
        "Degraded",
        """
        fault  aaaaaaaaaaaaaaaa....bbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
        pod    ...............########################################
        PVC    .......................................................
        """);
  }

  @Test
  void aNextPodThatMountsWithinAMinuteRaisesNoOtherAlert() throws Exception {
    assertAlerts(
        "Inaccessible",
        """
        fault  aaaaaaaaaab
        pod    .....###########
        PVC    ................
        """);
  }

  @Test
  void aCronJobRaisesThePvcsAlertWithItsThirdRun() throws Exception {
    assertAlerts(
        "Degraded",
        """
        fault  a..............b..............c..............d
        pod    .............................................................
        PVC    ..............................###############################
        """);
  }

  @Test
  void aFaultThatKeepsReturningInOnePodRaisesThePvcsAlert() throws Exception {
    assertAlerts(
        "Inaccessible",
        """
        fault  aaaa.aaaa.aaaa.aaaa.aaaa.
        pod    .......................................
        PVC    .......################################
        """);
  }

  /** The gap resets the 15 minutes of the pod's alert, but the PVC's alert fires in minute 17. */
  @Test
  void restartsOfTheAgentOrThePodDoNotPutTheAlertOff() throws Exception {
    assertAlerts(
        "Degraded",
        """
        fault  aaaaaaaaaaaaaa.aaaaaaaaaaaaaa
        pod    .................................
        PVC    .................################
        """);
  }

  /** Plays a history in two namespaces at once, also with the labels that OpenShift enforces. */
  private void assertAlerts(String status, String timelines) throws Exception {
    Map<String, String> rows =
        Splitter.on('\n')
            .omitEmptyStrings()
            .withKeyValueSeparator(Splitter.onPattern(" +"))
            .split(timelines);
    Path rules = Path.of("chart/alerts.yaml");
    play(rules, "namespace='%s'", status, rows);
    play(
        AlertHistory.withEnforcedNamespace(rules, folder),
        "namespace='own', exported_namespace='%s'",
        status,
        rows);
  }

  private void play(Path rules, String namespaceTemplate, String status, Map<String, String> rows)
      throws Exception {
    var history = new AlertHistory(rules);
    for (String namespace : List.of("shop", "bank")) {
      String labels =
          "%s, persistentvolumeclaim='data', status='%s'"
              .formatted(namespaceTemplate.formatted(namespace), status);
      for (String pod : List.of("a", "b", "c", "d")) {
        String series = "csi_health_node_volume_status{%s, pod='%s'}".formatted(labels, pod);
        history.addTimeline(series, rows.get("fault"), /* marks= */ pod + "*");
      }
      String firing = "group(ALERTS{alertstate='firing', " + labels + ", alertname='%s'})";
      history.expectTimeline(
          firing.formatted("NodeVolume" + status), /* labels= */ "{}", rows.get("pod"), MINUTES);
      history.expectTimeline(
          firing.formatted("NodeClaim" + status), /* labels= */ "{}", rows.get("PVC"), MINUTES);
    }
    history.evaluate(folder);
  }
}
