package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.statistics.Statistics;

/** Each fault that a monitor gets is stored on the PVC, or the monitor logs its loss. */
class NoFaultVanishesInTheMonitorTest {
  private static final String DRIVER = FakeDriver.DEFAULT_NAME;

  /** A status that the CSI specification does not define yet. */
  private static final int FUTURE_STATUS = 99;

  @Property(tries = 30, seed = "1", shrinking = ShrinkingMode.OFF)
  void fromASource(
      @ForAll KubernetesVersion version,
      @ForAll boolean isGateEnabled,
      @ForAll("faults") List<VolumeHealthCondition> faults) {
    Map<String, VolumeHealthReport> reports = Map.of("vol-1", VolumeHealthReport.of(faults));
    assertStoredOrLogged(version, isGateEnabled, faults, monitor -> monitor.source(() -> reports));
  }

  @Property(tries = 30, seed = "1", shrinking = ShrinkingMode.OFF)
  void fromADriver(
      @ForAll KubernetesVersion version,
      @ForAll boolean canList,
      @ForAll("faults") List<VolumeHealthCondition> faults) {
    try (var driver = FakeDriver.start()) {
      if (!canList) {
        driver.controllerCapabilities(Type.GET_VOLUME_HEALTH);
      }
      driver.setHealth(
          "vol-1",
          faults.stream()
              .map(NoFaultVanishesInTheMonitorTest::toEntry)
              .toArray(VolumeHealthEntry[]::new));
      assertStoredOrLogged(
          version,
          /* isGateEnabled= */ true,
          faults,
          monitor -> monitor.source(CsiSource.of(driver.channel())));
    }
  }

  private static void assertStoredOrLogged(
      KubernetesVersion version,
      boolean isGateEnabled,
      List<VolumeHealthCondition> faults,
      UnaryOperator<HealthMonitor.Builder> withSource) {
    var log = new RecordingLogger();
    List<VolumeHealthCondition> stored;
    try (var server = InMemoryApiServer.start(version)) {
      server.setVolumeHealthEnabled(isGateEnabled);
      server.boundClaim("shop", "data", DRIVER, "vol-1");
      HealthMonitor monitor =
          withSource
              .apply(HealthMonitor.builder(Clients.plain(server.url()), DRIVER))
              .interval(Duration.ofMillis(20))
              .timeout(NEVER)
              .annotations(!isGateEnabled) // Without the gate, only they can store a fault.
              .logger(log)
              .start();
      try (monitor) {
        eventually("a fault is stored", () -> !storedFaults(server).isEmpty());
      }
      stored = storedFaults(server);
    }

    List<VolumeHealthCondition> lost =
        faults.stream().filter(fault -> !isAmong(fault, stored)).toList();
    for (VolumeHealthCondition fault : lost) {
      if (fault.isKnown()) {
        assertLogged(log, "only the worst 16");
        assertThat(stored)
            .as("each stored fault is at least as severe; the worst status sorts first")
            .allMatch(kept -> kept.status().compareTo(fault.status()) <= 0);
      } else {
        // A log line may have only the start of a long reason.
        assertLogged(log, Ascii.truncate(fault.reason(), 20, /* truncationIndicator= */ ""));
      }
    }
    // At least one try must exceed the limit of 16 conditions.
    Statistics.label("over the limit")
        .collect(lost.stream().anyMatch(VolumeHealthCondition::isKnown))
        .coverage(isOver -> isOver.check(true).count(count -> count > 0));
  }

  private static void assertLogged(RecordingLogger log, String text) {
    assertThat(log.lines()).anySatisfy(line -> assertThat(line).contains("shop/data", text));
  }

  private static List<VolumeHealthCondition> storedFaults(InMemoryApiServer server) {
    return server.claim("shop", "data").health().conditions();
  }

  /**
   * Whether the fault is stored, with a repaired reason if it needs one. {@code compareTo} compares
   * the status and the reason, and ignores the message.
   */
  private static boolean isAmong(VolumeHealthCondition fault, List<VolumeHealthCondition> stored) {
    return VolumeHealthReport.of(fault).faults().stream()
        .anyMatch(repaired -> stored.stream().anyMatch(kept -> kept.compareTo(repaired) == 0));
  }

  private static VolumeHealthEntry toEntry(VolumeHealthCondition fault) {
    int status =
        fault.isKnown()
            ? VolumeHealthErrorType.valueOf(fault.status().name()).getNumber()
            : FUTURE_STATUS;
    return FakeDriver.entry(status, fault.reason(), fault.message());
  }

  /** Generates valid conditions together with invalid ones, often more than a PVC can hold. */
  @Provide
  Arbitrary<List<VolumeHealthCondition>> faults() {
    return Arbitraries.oneOf(
            HealthArbitraries.volumeConditionLists(),
            HealthArbitraries.invalidVolumeConditionLists())
        .list()
        .ofSize(2)
        .map(NoFaultVanishesInTheMonitorTest::concat)
        .filter(faults -> faults.stream().anyMatch(VolumeHealthCondition::isKnown));
  }

  private static List<VolumeHealthCondition> concat(List<List<VolumeHealthCondition>> lists) {
    var all = new ArrayList<VolumeHealthCondition>();
    lists.forEach(all::addAll);
    return all;
  }
}
