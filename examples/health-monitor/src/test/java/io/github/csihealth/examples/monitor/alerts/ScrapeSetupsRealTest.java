package io.github.csihealth.examples.monitor.alerts;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Every alert, with a second scrape job and with a lost scrape. */
@NeedsTools("promtool")
class ScrapeSetupsRealTest {
  // Times are in minutes.
  private static final int FAULT_BEGINS = 90;
  private static final int ALERT_IS_DUE = 125;
  private static final int SCRAPE_IS_LOST = 130;

  /** The minute of the lost scrape, and the 15 that an alert then needs to fire again. */
  private static final int PAUSE = 16;

  private static final int LAST_CHECK = 150;
  private static final int END = 160;
  private static final int ABSENT = -1;
  private static final String ANY = ".+";

  private static final String LEADER = "instance='leader', driver_name='disk'";
  private static final String STANDBY = "instance='standby', driver_name='disk'";
  private static final String AGENT = "instance='agent', node='a'";
  private static final String PVC = "namespace='shop', persistentvolumeclaim='data'";
  private static final String LIST = "method='ControllerListVolumeHealth'";
  private static final String GET = "method='ControllerGetVolumeHealth'";
  private static final String ERROR = "result='error'";
  private static final String SUCCESS = "result='success'";
  private static final String OF_SIDECAR = "csi_controller_volume_health_status";
  private static final String OF_BACKEND = "csi_health_node_storage_status";
  private static final String PROBES = "csi_volume_health_probe_total";
  private static final String IS_LEADER = "csi_health_monitor_leader";
  private static final String UNCHECKED = "csi_health_monitor_unchecked_volumes";
  private static final String BUILD_INFO = "csi_health_monitor_build_info";

  /** The alerts that need their 15 minutes again after a lost scrape, as the manual says. */
  private static final Set<String> MAY_PAUSE =
      Set.of(
          "VolumeHealthNoProbes",
          "VolumeHealthMonitorMissing",
          "VolumeHealthWritesRefused",
          "NodeHealthDriverDown",
          "NodeHealthWritesFailing");

  enum Setup {
    TWO_JOBS("main", "second"),
    LOST_SCRAPE("lossy");

    final List<String> jobs;

    Setup(String... jobs) {
      this.jobs = List.of(jobs);
    }
  }

  /** The value of each series in each minute. A series lacks its job and its closing brace. */
  private final Map<String, IntUnaryOperator> metrics = new HashMap<>();

  private final AlertHistory history = new AlertHistory(AlertHistory.RULES);
  @TempDir private Path folder;

  /** Two sidecars and an agent, which all work. */
  ScrapeSetupsRealTest() {
    set(minute -> 1, BUILD_INFO, "instance='leader'");
    set(minute -> 1, BUILD_INFO, "instance='standby'");
    set(minute -> 1, IS_LEADER, LEADER);
    set(minute -> 0, IS_LEADER, STANDBY);
    set(minute -> 0, UNCHECKED, LEADER);
    set(minute -> minute, "csi_health_monitor_polls_total", LEADER);
    set(minute -> minute, PROBES, LEADER, LIST, SUCCESS);
    set(minute -> 0, PROBES, LEADER, LIST, ERROR);
    set(minute -> 1, "up", "instance='agent'");
    set(minute -> 1, "csi_health_node_ready", AGENT);
    set(minute -> minute, "csi_health_node_rounds_total", AGENT);
    set(minute -> 0, "csi_health_node_pending_events", AGENT);
  }

  private static List<String> alerts() throws IOException {
    return Pattern.compile("- alert: (\\w+)")
        .matcher(Files.readString(AlertHistory.RULES))
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  static Stream<Arguments> alertsAndSetups() throws IOException {
    return alerts().stream()
        .flatMap(alert -> Stream.of(Setup.values()).map(setup -> Arguments.of(alert, setup)));
  }

  @ParameterizedTest
  @MethodSource("alertsAndSetups")
  void aLastingFaultRaisesOnlyItsAlert(String alert, Setup setup) throws Exception {
    addFaultThatRaises(alert);
    String others = alerts().stream().filter(other -> !other.equals(alert)).collect(joining("|"));
    history.expectQuiet(others, 0, END);
    history.expectQuiet(alert, 0, FAULT_BEGINS);
    history.expectFiring(alert, ALERT_IS_DUE, SCRAPE_IS_LOST);
    boolean mayPause = setup == Setup.LOST_SCRAPE && MAY_PAUSE.contains(alert);
    history.expectFiring(alert, SCRAPE_IS_LOST + (mayPause ? PAUSE : 0), LAST_CHECK);
    evaluate(setup);
  }

  @Test
  void theManualNamesTheAlertsThatPause() throws IOException {
    assertThat(Files.readAllLines(Path.of("../../docs/alerts.md")))
        .filteredOn(line -> line.contains("**A lost scrape"))
        .singleElement()
        .asString()
        .contains(MAY_PAUSE);
  }

  @ParameterizedTest
  @EnumSource
  void oneFailedCallOfAnHourlyPollIsQuiet(Setup setup) throws Exception {
    // The poll at minute 30 succeeds, and the next, at FAULT_BEGINS, fails.
    set(minute -> minute < 30 ? 1 : 2, PROBES, LEADER, LIST, SUCCESS);
    set(changesAtFault(0, 1), PROBES, LEADER, LIST, ERROR);
    history.expectQuiet(ANY, 0, END);
    evaluate(setup);
  }

  /** Each sidecar's lists work. Its calls for the other node's volumes fail, and back off. */
  @ParameterizedTest
  @EnumSource
  void workingSidecarsOnEachNodeAreQuiet(Setup setup) throws Exception {
    for (String sidecar : List.of(LEADER, STANDBY)) {
      set(minute -> 1, IS_LEADER, sidecar);
      backOff(sidecar);
    }
    history.expectQuiet(ANY, 0, END);
    evaluate(setup);
  }

  @ParameterizedTest
  @EnumSource
  void failingCallsThatBackOffAlertBesideASecondCluster(Setup setup) throws Exception {
    backOff(LEADER);
    set(minute -> 1, IS_LEADER, LEADER, "cluster='other'");
    set(minute -> 0, UNCHECKED, LEADER, "cluster='other'");
    // With 5 minutes of slack: one alert needs 20 minutes from the start, and the other 15 from
    // the first failure, at minute 40.
    history.expectFiring("VolumeHealthUnchecked", /* from= */ 25, END);
    history.expectFiring("VolumeHealthProbesFailing", /* from= */ 60, END);
    evaluate(setup);
  }

  /** Makes the calls for three volumes fail once in 40 minutes. */
  private void backOff(String sidecar) {
    set(minute -> 3, UNCHECKED, sidecar);
    set(minute -> minute / 40 * 3, PROBES, sidecar, GET, ERROR);
  }

  private void addFaultThatRaises(String alert) {
    IntUnaryOperator appears = changesAtFault(ABSENT, 1);
    IntUnaryOperator grows = minute -> Math.max(0, minute - FAULT_BEGINS);

    switch (alert) {
      case "CsiVolumeDataLoss" ->
          set(appears, OF_SIDECAR, "instance='leader'", PVC, "status='DataLoss'");
      case "CsiVolumeInaccessible" ->
          set(appears, OF_SIDECAR, "instance='leader'", PVC, "status='Inaccessible'");
      case "CsiVolumeDegraded" ->
          set(appears, OF_SIDECAR, "instance='leader'", PVC, "status='Degraded'");
      case "CsiVolumeUnknown" ->
          set(appears, "csi_health_node_volume_status", AGENT, PVC, "status='Unknown'");
      case "NodeStorageUnreachable" ->
          set(appears, OF_BACKEND, AGENT, "status='StorageUnreachable'");
      case "NodeStorageDegraded" -> set(appears, OF_BACKEND, AGENT, "status='StorageDegraded'");
      case "VolumeHealthUnknownCondition" ->
          set(grows, "csi_volume_health_unknown_condition_total", "instance='leader'");
      case "VolumeHealthProbesFailing" -> {
        set(minute -> Math.min(minute, FAULT_BEGINS), PROBES, LEADER, LIST, SUCCESS);
        set(grows, PROBES, LEADER, LIST, ERROR);
      }
      case "VolumeHealthUnchecked" -> set(changesAtFault(0, 1), UNCHECKED, LEADER);
      case "VolumeHealthNoProbes" -> set(changesAtFault(1, 0), IS_LEADER, LEADER);
      case "VolumeHealthMonitorMissing" ->
          set(changesAtFault(1, ABSENT), BUILD_INFO, "instance='standby'");
      case "VolumeHealthWritesRefused" ->
          set(changesAtFault(0, 1), "csi_health_monitor_unwritten_claims", LEADER);
      case "VolumeHealthWritesDropped" -> {
        // This alert fires at once, and for only 30 minutes.
        IntUnaryOperator growsLate = minute -> Math.max(0, minute - ALERT_IS_DUE + 1);
        set(growsLate, "csi_volume_health_status_writes_dropped_total", "instance='leader'");
      }
      case "KubeletHealthCallsFailing" ->
          set(
              grows,
              "csi_operations_seconds_count",
              "instance='kubelet'",
              "method_name='/csi.v1.Node/NodeGetVolumeHealth'",
              "grpc_status_code='Internal'");
      case "NodeHealthDriverDown" -> set(changesAtFault(1, 0), "csi_health_node_driver_up", AGENT);
      case "NodeHealthAgentDown" -> set(changesAtFault(1, 0), "csi_health_node_ready", AGENT);
      case "NodeHealthWritesFailing" ->
          set(changesAtFault(0, 1), "csi_health_node_pending_writes", AGENT);
      default -> throw new AssertionError("add a fault that raises " + alert);
    }
  }

  private static IntUnaryOperator changesAtFault(int before, int after) {
    return minute -> minute < FAULT_BEGINS ? before : after;
  }

  private void set(IntUnaryOperator values, String metric, String... labels) {
    metrics.put(metric + "{" + String.join(", ", labels), values);
  }

  private void evaluate(Setup setup) throws Exception {
    for (String job : setup.jobs) {
      for (String series : metrics.keySet()) {
        String values =
            IntStream.range(0, END)
                .mapToObj(minute -> scrape(job, series, minute))
                .collect(joining(" "));
        history.add("%s, job='%s'}".formatted(series, job), values);
      }
    }
    history.evaluate(folder);
  }

  private String scrape(String job, String series, int minute) {
    if (job.equals("lossy") && minute == SCRAPE_IS_LOST) {
      return series.startsWith("up{") ? "0" : "stale";
    }
    int value = metrics.get(series).applyAsInt(minute);
    return value == ABSENT ? "stale" : String.valueOf(value);
  }
}
