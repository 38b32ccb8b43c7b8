package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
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

/** The alerts on volumes that nothing checks, evaluated on the metrics of a real monitor. */
@NeedsTools("promtool")
@Timeout(600)
class UncheckedVolumesRealTest {
  private static final String UNCHECKED = "VolumeHealthUnchecked";
  private static final String PROBES_FAILING = "VolumeHealthProbesFailing";
  private static final String ANY = ".+";
  private static final List<String> VOLUMES =
      IntStream.range(0, 6).mapToObj(i -> "vol-" + i).toList();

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

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  private final Map<String, VolumeHealthReport> vendor = new ConcurrentHashMap<>();
  private final List<RecordedMonitor> monitors = new ArrayList<>();
  private final AlertHistory history = new AlertHistory();
  @TempDir private Path folder;

  @BeforeEach
  void bind() {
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
      for (int failing : List.of(1, VOLUMES.size() / 2, VOLUMES.size())) {
        failures.forEach(failure -> all.add(Arguments.of(source, failing, failure)));
      }
    }
    return all;
  }

  @ParameterizedTest
  @MethodSource("outages")
  void anAlertFiresUntilTheVolumesAreCheckedAgain(Source source, int failing, Failure failure)
      throws Exception {
    RecordedMonitor monitor = start(source, 0);
    monitor.runUntil(10, source.minutesPerPoll);
    fail(source, VOLUMES.subList(0, failing), failure);
    monitor.runUntil(130, source.minutesPerPoll);
    recover();
    monitor.runUntil(180, source.minutesPerPoll);

    expectQuiet(ANY, 0, 10);
    expectFiring(alertFor(source, failing, failure), 45, 130);
    expectQuiet(ANY, 165, 180);
    evaluate();
  }

  private static String alertFor(Source source, int failing, Failure failure) {
    if (source == Source.LEGACY && failure == Failure.UNKNOWN_HEALTH) {
      return "CsiVolumeDegraded"; // A VolumeCondition can only be normal or abnormal.
    }
    boolean provesDeletion =
        source == Source.LEGACY && failure == Failure.NOT_FOUND && failing < VOLUMES.size();
    return provesDeletion ? "CsiVolumeInaccessible" : UNCHECKED;
  }

  /** The volume has left the list, and only its own call can confirm the recovery. */
  @Test
  void aBackoffIsNoRecovery() throws Exception {
    driver.setHealth("vol-0", FakeDriver.entry(1, "Slow", ""));
    RecordedMonitor monitor = start(Source.LISTS, 0);
    monitor.runUntil(10, 5);
    driver.healthy("vol-0").fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    monitor.runUntil(250, 5);
    recover();
    monitor.runUntil(330, 5);

    expectFiring(PROBES_FAILING, 45, 250);
    expectFiring(UNCHECKED, 45, 250);
    expectQuiet(ANY, 310, 330);
    evaluate();
  }

  @ParameterizedTest
  @EnumSource
  void anOutageOfTenMinutesIsQuiet(Source source) throws Exception {
    RecordedMonitor monitor = start(source, 0);
    monitor.runUntil(10, source.minutesPerPoll);
    fail(source, VOLUMES, Failure.INTERNAL);
    monitor.runUntil(21, source.minutesPerPoll);
    recover();
    monitor.runUntil(70, source.minutesPerPoll);

    expectQuiet(UNCHECKED, 0, 70);
    expectQuiet(ANY, 35, 70);
    evaluate();
  }

  @Test
  void aMonitorThatTakesOverAfterTenMinutesIsQuiet() throws Exception {
    RecordedMonitor first = start(Source.PER_VOLUME, 0);
    first.runUntil(20, 1);
    first.stayDownUntil(60);
    start(Source.PER_VOLUME, 30).runUntil(60, 1);
    expectQuiet(ANY, 0, 60);
    evaluate();
  }

  /** Each poll meets a volume that was deleted after the poll began. */
  @Test
  void pvcsThatComeAndGoAreQuiet() throws Exception {
    RecordedMonitor monitor = start(Source.PER_VOLUME, 0);
    for (int minute = 1; minute <= 40; minute++) {
      String name = "job-" + minute;
      server.boundClaim("shop", name, driver.name(), name);
      eventually("it is monitored", () -> monitor.monitoredClaims() > VOLUMES.size());
      monitor.runUntil(minute, 1);
      server.delete("persistentvolumeclaims", "shop", name);
      eventually("it is gone", () -> monitor.monitoredClaims() == VOLUMES.size());
    }
    expectQuiet(ANY, 0, 40);
    evaluate();
  }

  @Test
  void aDeletedVolumeHasOnlyItsOwnAlert() throws Exception {
    RecordedMonitor monitor = start(Source.LEGACY, 0);
    monitor.runUntil(10, 5);
    driver.forget("vol-0");
    monitor.runUntil(150, 5);

    expectFiring("CsiVolumeInaccessible", 30, 150);
    expectQuiet(UNCHECKED, 0, 150);
    expectQuiet(PROBES_FAILING, 60, 150);
    evaluate();
  }

  @Test
  void aSidecarOnEachNodeIsQuiet() throws Exception {
    for (List<String> ofOtherNode : List.of(VOLUMES.subList(0, 3), VOLUMES.subList(3, 6))) {
      recover();
      ofOtherNode.forEach(driver::forget);
      start(Source.PER_VOLUME, 0).runUntil(60, 1);
    }
    expectQuiet(ANY, 0, 60);
    evaluate();
  }

  private RecordedMonitor start(Source source, int minute) throws Exception {
    var monitor = new RecordedMonitor("monitor-" + monitors.size(), server);
    monitors.add(monitor);
    monitor.stayDownUntil(minute);
    switch (source) {
      case LISTS -> monitor.start(driver);
      case PER_VOLUME -> monitor.start(driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH));
      case LEGACY -> monitor.start(driver.playVolumeConditions());
      case CUSTOM -> monitor.start(handles -> readVendor());
    }
    return monitor;
  }

  private Map<String, VolumeHealthReport> readVendor() throws IOException {
    if (vendor.isEmpty()) {
      throw new IOException("no array responds");
    }
    return vendor;
  }

  /** A health list fails as a whole. A legacy list and a custom source omit the volumes. */
  private void fail(Source source, List<String> volumes, Failure failure) {
    if (failure == Failure.UNKNOWN_HEALTH) {
      volumes.forEach(name -> driver.setHealth(name, FakeDriver.entry(0, "HealthUnknown", "")));
      volumes.forEach(name -> vendor.put(name, VolumeHealthReport.UNKNOWN));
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
      case CUSTOM -> volumes.forEach(vendor::remove);
    }
  }

  private void recover() {
    driver
        .recover(LIST_VOLUME_HEALTH)
        .recover(GET_VOLUME_HEALTH)
        .recover(ControllerGrpc.getControllerGetVolumeMethod());
    VOLUMES.forEach(driver::healthy);
    vendor.putAll(Maps.toMap(VOLUMES, name -> VolumeHealthReport.HEALTHY));
  }

  private void expectQuiet(String alerts, int from, int until) {
    history.expectQuiet(alerts, from, until);
  }

  private void expectFiring(String alert, int from, int until) {
    history.expectFiring(alert, from, until);
  }

  private void evaluate() throws Exception {
    monitors.forEach(monitor -> monitor.addTo(history));
    history.evaluate(folder);
  }
}
