package io.github.csihealth.examples.monitor.alerts;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * When the alerts of a PVC and of its pods fire. Each character of a timeline is a minute. A letter
 * names the pod that has the fault, with * for all at once; a # means that an alert fires.
 */
@NeedsTools("promtool")
class ClaimAlertsRealTest {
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
    List<String> rows =
        timelines
            .lines()
            .map(row -> row.substring("fault  ".length()) + ".".repeat(MINUTES))
            .toList();
    for (boolean isEnforced : List.of(false, true)) {
      ObjectNode file = new JsonMapper().createObjectNode();
      file.putArray("rule_files")
          .add(AlertsRealTest.copyRules("chart/alerts.yaml", isEnforced, folder).toString());
      ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
      String label = isEnforced ? "namespace='own', exported_namespace" : "namespace";
      for (String namespace : List.of("shop", "bank")) {
        String labels =
            "%s='%s', persistentvolumeclaim='data', status='%s'"
                .formatted(label, namespace, status);
        addFaults(test, labels, rows.get(0));
        expect(test, labels + ", alertname='NodeVolume" + status + "'", rows.get(1));
        expect(test, labels + ", alertname='NodeClaim" + status + "'", rows.get(2));
      }
      AlertsRealTest.assertPasses(
          Files.writeString(folder.resolve("test.yaml"), file.toString()).toString());
    }
  }

  private static void addFaults(ObjectNode test, String labels, String timeline) {
    for (char pod = 'a'; pod <= 'd'; pod++) {
      String marks = pod + "*";
      test.withArray("input_series")
          .addObject()
          .put("series", "csi_health_node_volume_status{%s, pod='%s'}".formatted(labels, pod))
          .put(
              "values",
              timeline
                  .chars()
                  .mapToObj(mark -> marks.indexOf(mark) < 0 ? "stale" : "1")
                  .collect(Collectors.joining(" ")));
    }
  }

  private static void expect(ObjectNode test, String labels, String timeline) {
    for (int minute = 0; minute < MINUTES; minute++) {
      ArrayNode samples =
          test.withArray("promql_expr_test")
              .addObject()
              .put("expr", "group(ALERTS{alertstate='firing', " + labels + "})")
              .put("eval_time", minute + "m")
              .putArray("exp_samples");
      if (timeline.charAt(minute) == '#') {
        samples.addObject().put("labels", "{}").put("value", 1);
      }
    }
  }
}
