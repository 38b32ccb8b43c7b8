package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.internal.mapping.RepeatedEntries;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A list keeps a fault while the check of its volume fails. */
class ListedFindingsTest {
  private static final VolumeHealthReport LOST =
      VolumeHealthReport.of(new VolumeHealthCondition(DATA_LOSS, "Lost", ""));
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
  private static final VolumeHealthReport PARTIAL =
      VolumeHealthReport.combine(List.of(SLOW, UNKNOWN));

  private volatile Map<String, VolumeHealthReport> backend = Map.of();

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(MoreExecutors.directExecutor())
              .volumes(request -> Optional.ofNullable(backend.get(request.volumeId())))
              .list(request -> backend)
              .addTo(new Controller().bindService()));

  private static class Controller extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetCapabilities(
        ControllerGetCapabilitiesRequest request,
        StreamObserver<ControllerGetCapabilitiesResponse> observer) {
      observer.onNext(ControllerGetCapabilitiesResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  /** Returns the listed reasons that have a known status, as Kubernetes' own sidecar reads them. */
  @CanIgnoreReturnValue
  private List<String> list(VolumeHealthReport report) {
    backend = Map.of("v1", report);
    return ControllerGrpc.newBlockingStub(driver.channel)
        .controllerListVolumeHealth(ControllerListVolumeHealthRequest.getDefaultInstance())
        .getEntriesList()
        .stream()
        .flatMap(volume -> volume.getHealthStatusesList().stream())
        .filter(entry -> entry.getStatusValue() != 0)
        .map(entry -> entry.getReason())
        .toList();
  }

  private void get(Map<String, VolumeHealthReport> reports) {
    backend = reports;
    var unused =
        ControllerGrpc.newBlockingStub(driver.channel)
            .controllerGetVolumeHealth(
                ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build());
  }

  @Test
  void findingsAreRepeatedUntilAllChecksSucceed() {
    list(LOST);
    assertThat(list(UNKNOWN)).containsExactly("Lost");
    assertThat(list(PARTIAL)).containsExactly("Lost", "Slow");
    assertThat(list(UNKNOWN)).containsExactly("Lost", "Slow");
    assertThat(list(SLOW)).containsExactly("Slow");
    assertThat(list(UNKNOWN)).containsExactly("Slow");
    list(HEALTHY);
    assertThat(list(UNKNOWN)).isEmpty();
  }

  @Test
  void aCallForTheVolumeEndsAFindingToo() {
    list(LOST);
    get(Map.of("v1", HEALTHY));
    assertThat(list(UNKNOWN)).isEmpty();

    list(LOST);
    assertThatThrownBy(() -> get(Map.of())).hasMessageContaining("NOT_FOUND");
    assertThat(list(UNKNOWN)).isEmpty();
  }

  @Test
  void aListRepeatsTheFindingOfACallWithoutThatCallsSecrets() {
    list(LOST);
    backend =
        Map.of(
            "v1",
            VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Denied_hunter2xyzzy", "")));
    var unused =
        ControllerGrpc.newBlockingStub(driver.channel)
            .controllerGetVolumeHealth(
                ControllerGetVolumeHealthRequest.newBuilder()
                    .setVolumeId("v1")
                    .putSecrets("password", "hunter2xyzzy")
                    .build());

    assertThat(list(UNKNOWN)).containsExactly("Redacted");
  }

  @Test
  void aListRepeatsTheFindingOfAnEarlierListWithoutItsSecrets() {
    backend =
        Map.of(
            "v1",
            VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Denied_hunter2xyzzy", "")));
    var unused =
        ControllerGrpc.newBlockingStub(driver.channel)
            .controllerListVolumeHealth(
                ControllerListVolumeHealthRequest.newBuilder()
                    .putSecrets("password", "hunter2xyzzy")
                    .build());

    assertThat(list(UNKNOWN)).containsExactly("Redacted");
  }

  /** A fault that is found again counts as fresh, and could get its volume replaced. */
  @Test
  void thePollerDoesNotTakeARepeatedFindingForANewOne() {
    var poller = HealthPoller.on(driver.channel);
    for (VolumeHealthReport report : List.of(LOST, UNKNOWN, PARTIAL)) {
      backend = Map.of("v1", report);
      assertThat(poller.poll(List.of("v1"), List.of("v1"))).isEqualTo(backend);
    }
  }

  @Test
  void skippingNeverLeavesAHealthyVolume() {
    var onlyRepeated =
        RepeatedEntries.prepend(
            VolumeFindings.toMessageOrUnknown("v1", LOST), VolumeHealth.getDefaultInstance());
    assertThat(RepeatedEntries.skip(onlyRepeated)).isEqualTo(onlyRepeated);
  }

  @Test
  void aCallForTheVolumeMarksItsRepeatsToo() {
    var health =
        HealthService.on(MoreExecutors.directExecutor())
            .volumes(request -> Optional.of(backend.get("v1")));
    try (var withoutList = new DriverServer(health.addTo(new Controller().bindService()))) {
      var poller = HealthPoller.on(withoutList.channel);
      var foundAgain = VolumeHealthReport.combine(List.of(LOST, UNKNOWN));
      for (VolumeHealthReport report : List.of(LOST, PARTIAL, foundAgain, PARTIAL)) {
        backend = Map.of("v1", report);
        assertThat(poller.poll(List.of("v1"), List.of("v1"))).isEqualTo(backend);
      }
      var response =
          ControllerGrpc.newBlockingStub(withoutList.channel)
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build());
      assertThat(response.getVolumeHealth().getHealthStatusesList())
          .map(entry -> entry.getReason())
          .containsExactly("Lost", "LastKnownHealth", "Slow", "HealthUnknown");
    }
  }
}
