package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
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

/** Through the RPC too, what a check found is reported, and a failed check clears nothing. */
class FailedCheckTest {
  private static final VolumeHealthReport LOST =
      VolumeHealthReport.of(new VolumeHealthCondition(DATA_LOSS, "Lost", ""));
  private static final VolumeHealthReport FULL =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Full", "key hunter2-xyzzy"));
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
              .addTo(new NodeGrpc.NodeImplBase() {}.bindService()));

  @CanIgnoreReturnValue
  private VolumeHealth respond(VolumeHealthReport report) {
    return respondAt("", report);
  }

  /** Without a report, the driver does not know the volume. */
  @CanIgnoreReturnValue
  private VolumeHealth respondAt(String publishPath, @Nullable VolumeHealthReport report) {
    volume = report;
    var request =
        NodeGetVolumeHealthRequest.newBuilder().setVolumeId("v1").setVolumePublishPath(publishPath);
    return NodeGrpc.newBlockingStub(driver.channel)
        .nodeGetVolumeHealth(request.build())
        .getVolumeHealth();
  }

  @CanIgnoreReturnValue
  private StorageHealthReport respond(StorageHealthReport report) {
    storage = report;
    return HealthMapping.toReport(
        NodeGrpc.newBlockingStub(driver.channel)
            .nodeGetStorageHealth(NodeGetStorageHealthRequest.getDefaultInstance()));
  }

  @Test
  void aFindingLeavesTheDriverAndIsMarkedAsIncomplete() {
    VolumeHealthReport received = HealthMapping.toReport(respond(PARTIAL));
    assertThat(received.conditions()).isEqualTo(FULL.conditions());
    assertThat(received.isUnknown()).isTrue();
  }

  @Test
  void earlierFindingsAreRepeatedForTheKubeletUntilAllChecksSucceed() {
    respond(LOST);
    assertThatThrownBy(() -> respond(VolumeHealthReport.UNKNOWN)).hasMessageContaining("INTERNAL");
    assertThat(respond(PARTIAL).getHealthStatusesList())
        .map(entry -> entry.getReason())
        .containsExactly("Lost", "Full", "HealthUnknown");
    assertThat(HealthMapping.toReport(respond(FULL))).isEqualTo(FULL);
    respond(LOST);
    respond(VolumeHealthReport.HEALTHY);
    assertThat(HealthMapping.toReport(respond(PARTIAL)).conditions()).isEqualTo(FULL.conditions());
  }

  @Test
  void eachPublishPathHasItsOwnEarlierFindings() {
    respondAt("/pods/a", LOST);
    respondAt("/pods/b", VolumeHealthReport.HEALTHY);
    assertThat(respondAt("/pods/b", PARTIAL).getHealthStatusesList())
        .map(entry -> entry.getReason())
        .containsExactly("Full", "HealthUnknown");
    assertThat(respondAt("/pods/a", PARTIAL).getHealthStatusesList())
        .map(entry -> entry.getReason())
        .containsExactly("Lost", "Full", "HealthUnknown");
  }

  @Test
  void theFindingsOfAVolumeThatWasNotFoundAreForgotten() {
    respond(LOST);
    assertThatThrownBy(() -> respondAt("", null)).hasMessageContaining("NOT_FOUND");
    assertThat(respond(PARTIAL).getHealthStatusesList())
        .map(entry -> entry.getReason())
        .containsExactly("Full", "HealthUnknown");
  }

  @Test
  void earlierStorageFindingsAreRepeatedWhileACheckFails() {
    var down = new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "Down", "");
    var slow = new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "");
    respond(StorageHealthReport.of(down));
    StorageHealthReport received =
        respond(
            StorageHealthReport.combine(
                List.of(StorageHealthReport.of(slow), StorageHealthReport.UNKNOWN)));
    assertThat(received.conditions()).containsExactly(down, slow);
    assertThat(received.isUnknown()).isTrue();
  }

  @Test
  void aRedactedListEntryStaysMarkedAsIncomplete() {
    var request =
        ControllerListVolumeHealthRequest.newBuilder().putSecrets("key", "hunter2-xyzzy").build();
    VolumeHealthReport received =
        HealthMapping.toReport(HealthResponses.list(request, Map.of("v1", PARTIAL)).getEntries(0));
    assertThat(received.conditions()).hasToString("[Degraded/Full: key ***]");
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

    assertThat(received.conditions()).containsExactly(slow.with("Slow", "key ***"));
    assertThat(received.isUnknown()).isTrue();
  }
}
