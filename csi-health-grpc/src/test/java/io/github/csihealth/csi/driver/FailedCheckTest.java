package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * While one of its checks fails, a driver still sends what the others found, marks the response as
 * incomplete, and repeats its earlier findings.
 */
class FailedCheckTest {
  private static final VolumeHealthReport LOST =
      VolumeHealthReport.of(new VolumeHealthCondition(DATA_LOSS, "Lost", ""));
  private static final VolumeHealthReport FULL =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Full", "key hunter2-xyzzy"));

  /** One check finds {@link #FULL}, and another one fails. */
  private static final VolumeHealthReport PARTIAL =
      VolumeHealthReport.combine(List.of(FULL, VolumeHealthReport.UNKNOWN));

  private volatile VolumeHealthReport volume;
  private volatile StorageHealthReport storage;

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(MoreExecutors.directExecutor())
              .nodeVolumes(request -> Optional.ofNullable(volume))
              .storage(request -> storage)
              .addTo(emptyNode()));

  @CanIgnoreReturnValue
  private VolumeHealth callWith(VolumeHealthReport report) {
    return callAtPathWith("", report);
  }

  /**
   * Lets the source return a report, and calls NodeGetVolumeHealth. Null means that the volume is
   * not found.
   */
  @CanIgnoreReturnValue
  private VolumeHealth callAtPathWith(String publishPath, @Nullable VolumeHealthReport report) {
    volume = report;
    var request =
        NodeGetVolumeHealthRequest.newBuilder().setVolumeId("v1").setVolumePublishPath(publishPath);
    return driver.node().nodeGetVolumeHealth(request.build()).getVolumeHealth();
  }

  @CanIgnoreReturnValue
  private StorageHealthReport callWith(StorageHealthReport report) {
    storage = report;
    return HealthMapping.toReport(
        driver.node().nodeGetStorageHealth(NodeGetStorageHealthRequest.getDefaultInstance()));
  }

  @Test
  void aFindingLeavesTheDriverAndIsMarkedAsIncomplete() {
    VolumeHealthReport received = HealthMapping.toReport(callWith(PARTIAL));
    assertThat(received.faults()).isEqualTo(FULL.faults());
    assertThat(received.isUnknown()).isTrue();
  }

  @Test
  void earlierFindingsAreRepeatedForTheKubeletUntilAllChecksSucceed() {
    callWith(LOST);
    // A report without any finding fails the RPC. The next response still repeats Lost.
    assertThatThrownBy(() -> callWith(VolumeHealthReport.UNKNOWN)).hasMessageContaining("INTERNAL");
    assertThat(reasons(callWith(PARTIAL))).containsExactly("Lost", "Full", "HealthUnknown");
    assertThat(HealthMapping.toReport(callWith(FULL))).isEqualTo(FULL);
    // A healthy report ends the repetition too.
    callWith(LOST);
    callWith(VolumeHealthReport.HEALTHY);
    assertThat(HealthMapping.toReport(callWith(PARTIAL)).faults()).isEqualTo(FULL.faults());
  }

  @Test
  void eachPublishPathHasItsOwnEarlierFindings() {
    callAtPathWith("/pods/a", LOST);
    callAtPathWith("/pods/b", VolumeHealthReport.HEALTHY);
    assertThat(reasons(callAtPathWith("/pods/b", PARTIAL)))
        .containsExactly("Full", "HealthUnknown");
    assertThat(reasons(callAtPathWith("/pods/a", PARTIAL)))
        .containsExactly("Lost", "Full", "HealthUnknown");
  }

  @Test
  void theFindingsOfAVolumeThatWasNotFoundAreForgotten() {
    callWith(LOST);
    assertThatThrownBy(() -> callAtPathWith("", /* report= */ null))
        .hasMessageContaining("NOT_FOUND");
    assertThat(reasons(callWith(PARTIAL))).containsExactly("Full", "HealthUnknown");
  }

  @Test
  void aControllerMarksItsRepeatedFindingsSoThatThePollerSkipsThem() {
    var health =
        HealthService.on(MoreExecutors.directExecutor()).volumes(request -> Optional.of(volume));
    try (var plugin = new DriverServer(health.addTo(emptyController()))) {
      var poller = HealthPoller.on(plugin.channel);
      var foundAgain = VolumeHealthReport.combine(List.of(LOST, VolumeHealthReport.UNKNOWN));
      for (VolumeHealthReport report : List.of(LOST, PARTIAL, foundAgain, PARTIAL)) {
        volume = report;
        assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of("v1")))
            .isEqualTo(Map.of("v1", report));
      }
      var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build();
      assertThat(reasons(plugin.controller().controllerGetVolumeHealth(request).getVolumeHealth()))
          // The marker LastKnownHealth follows the findings that are only repeated.
          .containsExactly("Lost", "LastKnownHealth", "Full", "HealthUnknown");
    }
  }

  @Test
  void theMappingOfAListHasOnlyTheFaultsThatACheckHasFound() {
    var health =
        HealthService.on(MoreExecutors.directExecutor())
            .volumes(request -> Optional.of(volume))
            .list(request -> Map.of("v1", volume));
    try (var plugin = new DriverServer(health.addTo(emptyController()))) {
      var request = ControllerListVolumeHealthRequest.getDefaultInstance();
      var foundAgain = VolumeHealthReport.combine(List.of(LOST, VolumeHealthReport.UNKNOWN));
      for (VolumeHealthReport report : List.of(LOST, VolumeHealthReport.UNKNOWN, foundAgain)) {
        volume = report;
        VolumeHealth entry = plugin.controller().controllerListVolumeHealth(request).getEntries(0);
        assertThat(reasons(entry)).contains("Lost");
        assertThat(HealthMapping.toReport(entry)).isEqualTo(report);
      }
    }
  }

  @Test
  void earlierStorageFindingsAreRepeatedWhileACheckFails() {
    var down = new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "Down", "");
    var slow = new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "");
    callWith(StorageHealthReport.of(down));
    StorageHealthReport received =
        callWith(
            StorageHealthReport.combine(
                List.of(StorageHealthReport.of(slow), StorageHealthReport.UNKNOWN)));
    assertThat(received.faults()).containsExactly(down, slow);
    assertThat(received.isUnknown()).isTrue();
  }

  @Test
  void aRedactedListEntryStaysMarkedAsIncomplete() {
    var request =
        ControllerListVolumeHealthRequest.newBuilder().putSecrets("key", "hunter2-xyzzy").build();
    VolumeHealthReport received =
        HealthMapping.toReport(HealthResponses.list(request, Map.of("v1", PARTIAL)).getEntries(0));
    assertThat(received.faults()).hasToString("[Degraded/Full: key ***]");
    assertThat(received.isUnknown()).isTrue();
  }

  @Test
  void aRedactedStorageReportStaysMarkedAsIncomplete() {
    var request = NodeGetStorageHealthRequest.newBuilder().putSecrets("key", "hunter2-xyzzy");
    var slow =
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "key hunter2-xyzzy");
    var partial =
        StorageHealthReport.combine(
            List.of(StorageHealthReport.of(slow), StorageHealthReport.UNKNOWN));

    StorageHealthReport received =
        HealthMapping.toReport(HealthResponses.storage(request.build(), partial));

    assertThat(received.faults()).containsExactly(slow.with("Slow", "key ***"));
    assertThat(received.isUnknown()).isTrue();
  }

  private static List<String> reasons(VolumeHealth health) {
    return health.getHealthStatusesList().stream().map(entry -> entry.getReason()).toList();
  }
}
