package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.NeedsTools;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The alerts on volumes that nothing checks, evaluated on the metrics of a real monitor. Times are
 * in simulated minutes.
 */
@NeedsTools("promtool")
@Timeout(600)
class UncheckedVolumesRealTest {
  private static final String UNCHECKED = "VolumeHealthUnchecked";
  private static final String PROBES_FAILING = "VolumeHealthProbesFailing";
  private static final String ANY_ALERT = ".+";

  /** Upper bounds, with slack. The alerts wait up to 20 minutes, and look back 30. */
  private static final int MINUTES_TO_FIRE = 35;

  private static final int MINUTES_TO_RESOLVE = 35;

  private static final List<String> VOLUMES =
      IntStream.range(0, 6).mapToObj(i -> "vol-" + i).toList();

  /** How the monitor gets health: CSI's two health calls, VolumeConditions, or a VolumeSource. */
  enum Source {
    LISTS(5),
    PER_VOLUME(1),
    LEGACY(5),
    CUSTOM(1);

    final int minutesPerPoll;

    Source(int minutesPerPoll) {
      this.minutesPerPoll = minutesPerPoll;
    }
  }

  /** A gRPC status code, or a response that says that the check failed. */
  enum Failure {
    INTERNAL,
    UNAVAILABLE,
    RESOURCE_EXHAUSTED,
    DEADLINE_EXCEEDED,
    NOT_FOUND,
    UNKNOWN_HEALTH
  }

  private record Outage(Source source, int failingVolumes, Failure failure) {}

  /** The outages that count as faults of the volumes. All others raise {@link #UNCHECKED}. */
  private static final Map<Outage, String> OTHER_ALERTS =
      Map.of(
          // A VolumeCondition can only be normal or abnormal.
          new Outage(Source.LEGACY, 1, Failure.UNKNOWN_HEALTH),
          "CsiVolumeDegraded",
          new Outage(Source.LEGACY, 3, Failure.UNKNOWN_HEALTH),
          "CsiVolumeDegraded",
          new Outage(Source.LEGACY, 6, Failure.UNKNOWN_HEALTH),
          "CsiVolumeDegraded",
          // NOT_FOUND proves a deletion, unless all volumes get it.
          new Outage(Source.LEGACY, 1, Failure.NOT_FOUND),
          "CsiVolumeInaccessible",
          new Outage(Source.LEGACY, 3, Failure.NOT_FOUND),
          "CsiVolumeInaccessible");

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  private final Map<String, VolumeHealthReport> customReports = new ConcurrentHashMap<>();
  private final List<RecordedMonitor> monitors = new ArrayList<>();
  private final AlertHistory history = new AlertHistory(AlertHistory.RULES);
  @TempDir private Path folder;

  @BeforeEach
  void bindHealthyVolumes() {
    VOLUMES.forEach(name -> server.boundClaim("shop", name, driver.name(), name));
    recover();
  }

  @AfterEach
  void close() {
    monitors.forEach(RecordedMonitor::close);
    driver.close();
    server.close();
  }

  static List<Arguments> outages() {
    var all = new ArrayList<Arguments>();
    for (Source source : Source.values()) {
      List<Failure> failures = List.of(Failure.values());
      if (source == Source.CUSTOM) { // It has no status codes.
        failures = List.of(Failure.INTERNAL, Failure.UNKNOWN_HEALTH);
      }
      for (int failing : List.of(1, 3, 6)) {
        failures.forEach(failure -> all.add(Arguments.of(source, failing, failure)));
      }
    }
    return all;
  }

  @ParameterizedTest
  @MethodSource("outages")
  void anAlertFiresUntilTheVolumesAreCheckedAgain(
      Source source, int failingVolumes, Failure failure) throws Exception {
    RecordedMonitor monitor = start(source);
    monitor.runUntil(10);
    breakChecks(source, VOLUMES.subList(0, failingVolumes), failure);
    monitor.runUntil(130);
    recover();
    monitor.runUntil(180);

    history.expectQuiet(ANY_ALERT, 0, 10);
    history.expectFiring(
        OTHER_ALERTS.getOrDefault(new Outage(source, failingVolumes, failure), UNCHECKED),
        10 + MINUTES_TO_FIRE,
        130);
    history.expectQuiet(ANY_ALERT, 130 + MINUTES_TO_RESOLVE, 180);
    assertExpectedAlerts();
  }

  /** The volume has left the list, and only its own call can confirm the recovery. */
  @Test
  void aBackoffIsNoRecovery() throws Exception {
    driver.setHealth("vol-0", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
    RecordedMonitor monitor = start(Source.LISTS);
    monitor.runUntil(10);
    driver.healthy("vol-0").fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    monitor.runUntil(250);
    recover();
    monitor.runUntil(330);

    history.expectFiring(PROBES_FAILING, 10 + MINUTES_TO_FIRE, 250);
    history.expectFiring(UNCHECKED, 10 + MINUTES_TO_FIRE, 250);
    // The backoff delays the next check by up to eight polls, of five minutes each.
    int nextCheck = 250 + 40;
    history.expectQuiet(ANY_ALERT, nextCheck + 20, 330); // The alerts get 20 minutes to resolve.
    assertExpectedAlerts();
  }

  @ParameterizedTest
  @EnumSource
  void anOutageOfTenMinutesIsQuiet(Source source) throws Exception {
    RecordedMonitor monitor = start(source);
    monitor.runUntil(10);
    breakChecks(source, VOLUMES, Failure.INTERNAL);
    monitor.runUntil(21); // The end is exclusive, so the poll at minute 20 is the last to fail.
    recover();
    monitor.runUntil(70);

    history.expectQuiet(UNCHECKED, 0, 70);
    // Other alerts may fire, but must end within a quarter of an hour after the outage.
    history.expectQuiet(ANY_ALERT, 35, 70);
    assertExpectedAlerts();
  }

  @Test
  void aMonitorThatTakesOverAfterTenMinutesIsQuiet() throws Exception {
    RecordedMonitor first = start(Source.PER_VOLUME);
    first.runUntil(20);
    first.stayDownUntil(60);
    startAt(30, Source.PER_VOLUME).runUntil(60);
    history.expectQuiet(ANY_ALERT, 0, 60);
    assertExpectedAlerts();
  }

  /** Each poll meets a new PVC whose volume the driver does not know, as if just deleted. */
  @Test
  void pvcsThatComeAndGoAreQuiet() throws Exception {
    RecordedMonitor monitor = start(Source.PER_VOLUME);
    for (int minute = 1; minute <= 40; minute++) {
      String name = "job-" + minute;
      server.boundClaim("shop", name, driver.name(), name);
      eventually("it is monitored", () -> monitor.monitoredClaims() > VOLUMES.size());
      monitor.runUntil(minute);
      server.delete("persistentvolumeclaims", "shop", name);
      eventually("it is gone", () -> monitor.monitoredClaims() == VOLUMES.size());
    }
    history.expectQuiet(ANY_ALERT, 0, 40);
    assertExpectedAlerts();
  }

  @Test
  void aDeletedVolumeHasOnlyItsOwnAlert() throws Exception {
    RecordedMonitor monitor = start(Source.LEGACY);
    monitor.runUntil(10);
    driver.forget("vol-0");
    monitor.runUntil(150);

    // The alert needs 7 minutes after the poll that finds the deletion. The rest is slack.
    history.expectFiring("CsiVolumeInaccessible", 30, 150);
    history.expectQuiet(UNCHECKED, 0, 150);
    // The first failed calls may raise this alert, but it must not last.
    history.expectQuiet(PROBES_FAILING, 60, 150);
    assertExpectedAlerts();
  }

  @Test
  void aSidecarOnEachNodeIsQuiet() throws Exception {
    // Each sidecar's driver knows only the three volumes of its own node.
    for (List<String> ofOtherNode : List.of(VOLUMES.subList(0, 3), VOLUMES.subList(3, 6))) {
      recover();
      ofOtherNode.forEach(driver::forget);
      start(Source.PER_VOLUME).runUntil(60);
    }
    history.expectQuiet(ANY_ALERT, 0, 60);
    assertExpectedAlerts();
  }

  @Test
  void sidecarsOnManyNodesRaiseAnAlertOnlyWhenTheirOwnVolumesFail() throws Exception {
    // Each of six nodes has one volume. The sidecars of two of them are enough for the ratio.
    for (String own : VOLUMES.subList(0, 2)) {
      recover();
      VOLUMES.stream().filter(volume -> !volume.equals(own)).forEach(driver::forget);
      RecordedMonitor monitor = start(Source.PER_VOLUME);
      monitor.runUntil(40);
      breakChecks(Source.PER_VOLUME, List.of(own), Failure.NOT_FOUND);
      monitor.runUntil(100);
    }
    history.expectQuiet(ANY_ALERT, 0, 40);
    history.expectFiring(PROBES_FAILING, 90, 100);
    assertExpectedAlerts();
  }

  private RecordedMonitor start(Source source) throws Exception {
    return startAt(0, source);
  }

  private RecordedMonitor startAt(int minute, Source source) throws Exception {
    var monitor = new RecordedMonitor("monitor-" + monitors.size(), server, source.minutesPerPoll);
    monitors.add(monitor);
    monitor.stayDownUntil(minute);
    switch (source) {
      case LISTS -> monitor.start(driver);
      case PER_VOLUME -> monitor.start(driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH));
      case LEGACY -> monitor.start(driver.playVolumeConditions());
      case CUSTOM -> monitor.start(handles -> readCustomSource());
    }
    return monitor;
  }

  private Map<String, VolumeHealthReport> readCustomSource() throws IOException {
    if (customReports.isEmpty()) {
      throw new IOException("no array responds");
    }
    return customReports;
  }

  /** A health list fails as a whole. A legacy list and a custom source omit the volumes. */
  private void breakChecks(Source source, List<String> volumes, Failure failure) {
    if (failure == Failure.UNKNOWN_HEALTH) {
      volumes.forEach(name ->
          driver.setHealth(
              name,
              FakeDriver.entry(
                  VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE, "HealthUnknown", "")));
      volumes.forEach(name -> customReports.put(name, VolumeHealthReport.UNKNOWN));
      return;
    }
    var fault = DriverFault.status(Status.Code.valueOf(failure.name()).toStatus());
    switch (source) {
      case LISTS, PER_VOLUME ->
          driver
              .fail(LIST_VOLUME_HEALTH, fault)
              .fail(GET_VOLUME_HEALTH, fault, get -> volumes.contains(get.getVolumeId()));
      case LEGACY -> {
        volumes.forEach(driver::forget);
        driver.fail(
            ControllerGrpc.getControllerGetVolumeMethod(),
            fault,
            get -> volumes.contains(get.getVolumeId()));
      }
      case CUSTOM -> volumes.forEach(customReports::remove);
    }
  }

  private void recover() {
    driver
        .recover(LIST_VOLUME_HEALTH)
        .recover(GET_VOLUME_HEALTH)
        .recover(ControllerGrpc.getControllerGetVolumeMethod());
    VOLUMES.forEach(driver::healthy);
    customReports.putAll(Maps.toMap(VOLUMES, name -> VolumeHealthReport.HEALTHY));
  }

  private void assertExpectedAlerts() throws Exception {
    monitors.forEach(monitor -> monitor.addTo(history));
    history.evaluate(folder);
  }
}
