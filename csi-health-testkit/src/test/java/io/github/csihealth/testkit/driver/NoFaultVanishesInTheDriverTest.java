package io.github.csihealth.testkit.driver;

import static io.github.csihealth.testkit.TracedFaults.assertNamed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.TracedFaults;
import io.github.csihealth.testkit.TracedFaults.Fault;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AfterProperty;

/** Each fault that a test gives a {@link FakeDriver} reaches a poller, or its loss is named. */
@AddLifecycleHook(TryTimeout.class)
class NoFaultVanishesInTheDriverTest {
  private static final NodeHealthPoller.Volume MOUNT = new NodeHealthPoller.Volume("vol", "/a", "");

  private final FakeDriver driver = FakeDriver.start();

  @AfterProperty
  void stop() {
    driver.close();
  }

  @Property(tries = 60, seed = "1")
  void eachVolumeEntryArrivesOrIsNamed(@ForAll("volumeEntries") List<VolumeHealthEntry> sent) {
    driver.setHealth("vol", sent.toArray(VolumeHealthEntry[]::new));
    for (VolumeHealthReport report : pollEachRpc(Type.LIST_VOLUME_HEALTH, Type.GET_VOLUME_HEALTH)) {
      for (Fault lost : TracedFaults.lostOfVolume(sent, report.faults())) {
        assertLossIsNamed(lost, report.problems());
        if (lost.isKnown()) {
          var status = VolumeHealthStatusType.valueOf(lost.status());
          assertThat(report.faults())
              .as("at least as severe as the lost fault")
              .allMatch(kept -> kept.status().compareTo(status) <= 0);
        }
      }
    }
  }

  @Property(tries = 60, seed = "1")
  void eachStorageEntryArrivesOrIsNamed(@ForAll("storageEntries") List<StorageBackendHealth> sent) {
    driver.setStorageHealth(sent.toArray(StorageBackendHealth[]::new));
    StorageHealthReport report =
        NodeHealthPoller.on(driver.channel()).poll(List.of()).storage().orElseThrow();
    for (Fault lost : TracedFaults.lostOfStorage(sent, report.faults())) {
      assertLossIsNamed(lost, report.problems());
      if (lost.isKnown()) {
        var status = StorageHealthStatusType.valueOf(lost.status());
        assertThat(report.faults())
            .as("at least as severe as the lost fault")
            .allMatch(kept -> kept.status().compareTo(status) <= 0);
      }
    }
  }

  private static void assertLossIsNamed(Fault lost, List<String> problems) {
    if (lost.isKnown()) {
      assertNamed(problems, "only the worst 16");
    } else {
      // A problem is truncated, so it may have only the start of a long reason.
      assertNamed(problems, Ascii.truncate(lost.reason(), 20, ""));
    }
  }

  @Property(tries = 40, seed = "1")
  void eachFaultOfAReportArrives(@ForAll("unhealthyReports") VolumeHealthReport sent) {
    driver.setHealth("vol", sent);
    for (VolumeHealthReport report : pollEachRpc(Type.LIST_VOLUME_HEALTH, Type.GET_VOLUME_HEALTH)) {
      assertThat(statusesWithStartOfReason(report))
          .containsExactlyInAnyOrderElementsOf(statusesWithStartOfReason(sent));
    }
  }

  /** The legacy condition has no statuses, and only a message of 128 bytes. */
  @Property(tries = 40, seed = "1")
  void aLegacyDriverIsAbnormalWithTheReasonOfTheWorstFault(
      @ForAll("unhealthyReports") VolumeHealthReport sent) {
    driver.playVolumeConditions().playNodeVolumeConditions().setHealth("vol", sent);
    for (VolumeHealthReport report : pollEachRpc(Type.LIST_VOLUMES, Type.GET_VOLUME)) {
      assertThat(report.faults())
          .singleElement()
          .extracting(VolumeHealthCondition::message)
          .asString()
          .startsWith(startOfReason(sent.faults().get(0)));
    }
  }

  /** Polls the controller with its list and without it, and then the node. */
  private List<VolumeHealthReport> pollEachRpc(Type list, Type get) {
    var reports = new ArrayList<VolumeHealthReport>();
    driver.controllerCapabilities(list, get);
    reports.add(HealthPoller.on(driver.channel()).poll(List.of("vol"), List.of()).get("vol"));
    driver.controllerCapabilities(get);
    reports.add(HealthPoller.on(driver.channel()).poll(List.of("vol"), List.of()).get("vol"));
    reports.add(NodeHealthPoller.on(driver.channel()).poll(List.of(MOUNT)).volumes().get(MOUNT));
    // A list may omit a healthy volume.
    reports.replaceAll(report -> report == null ? VolumeHealthReport.HEALTHY : report);
    return reports;
  }

  private static List<String> statusesWithStartOfReason(VolumeHealthReport report) {
    return report.faults().stream()
        .map(condition -> condition.status() + "/" + startOfReason(condition))
        .toList();
  }

  /** Returns a part of the reason that survives the truncation to CSI's 128 bytes. */
  private static String startOfReason(VolumeHealthCondition condition) {
    return Ascii.truncate(condition.reason(), 100, "");
  }

  @Provide
  Arbitrary<List<VolumeHealthEntry>> volumeEntries() {
    return TracedFaults.volumeEntries();
  }

  @Provide
  Arbitrary<List<StorageBackendHealth>> storageEntries() {
    return TracedFaults.storageEntries();
  }

  @Provide
  Arbitrary<VolumeHealthReport> unhealthyReports() {
    // After a partly unknown report, the driver also sends the faults of earlier tries.
    return HealthArbitraries.volumeReports()
        .filter(report -> !report.isHealthy() && !report.isUnknown());
  }
}
