package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import csi.v1.Csi;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * {@link HealthService#addTo} adds health to drivers that were generated from CSI v1.5 ("old"), and
 * from newer versions. The classes of v1.5 are in the package {@code csi.v1}, as {@link Csi} is.
 */
class HealthServiceAddToTest {

  private static final int FUTURE_CAPABILITY = 4242;
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "DiskSlow", "500 ms"));
  private static final StorageHealthReport PATH_LOST =
      StorageHealthReport.of(new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", ""));

  private static final HealthService HEALTH =
      HealthService.on(Runnable::run)
          .volumes(request -> Optional.of(SLOW))
          .list(request -> Map.of("vol-1", SLOW))
          .nodeVolumes(request -> Optional.of(SLOW))
          .storage(request -> PATH_LOST);

  @Test
  void anOldControllerReportsHealth() {
    try (var driver = new DriverServer(HEALTH.addTo(new OldController().bindService()))) {
      HealthPoller poller = HealthPoller.on(driver.channel);

      // The poll names no volume, so vol-1 comes from the list.
      assertThat(poller.poll(List.of(), /* unhealthy= */ List.of()))
          .isEqualTo(Map.of("vol-1", SLOW));
      assertThat(poller.needsListInterval()).isTrue();
      assertThat(poller.problem()).isEmpty();
    }
  }

  @Test
  void anOldNodeReportsHealth() {
    try (var driver = new DriverServer(HEALTH.addTo(new OldNode().bindService()))) {
      var node = driver.node();

      var volume = NodeGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build();
      assertThat(HealthMapping.toReport(node.nodeGetVolumeHealth(volume).getVolumeHealth()))
          .isEqualTo(SLOW);
      var storage = NodeGetStorageHealthRequest.getDefaultInstance();
      assertThat(HealthMapping.toReport(node.nodeGetStorageHealth(storage))).isEqualTo(PATH_LOST);
      assertThat(
              csi.v1.NodeGrpc.newBlockingStub(driver.channel)
                  .nodeGetCapabilities(Csi.NodeGetCapabilitiesRequest.getDefaultInstance())
                  .getCapabilitiesList())
          .extracting(capability -> capability.getRpc().getTypeValue())
          .containsExactly(
              NodeServiceCapability.RPC.Type.STAGE_UNSTAGE_VOLUME_VALUE,
              NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE,
              NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH_VALUE);
    }
  }

  @Test
  void theOtherMethodsAndCapabilitiesOfTheDriverStay() {
    try (var driver = new DriverServer(HEALTH.addTo(new OldController().bindService()))) {
      var controller = csi.v1.ControllerGrpc.newBlockingStub(driver.channel);

      assertThatThrownBy(
              () -> controller.deleteVolume(Csi.DeleteVolumeRequest.getDefaultInstance()))
          .hasMessage("FAILED_PRECONDITION: in use");
      assertThat(
              controller
                  .controllerGetCapabilities(
                      Csi.ControllerGetCapabilitiesRequest.getDefaultInstance())
                  .getCapabilitiesList())
          .extracting(capability -> capability.getRpc().getTypeValue())
          .containsExactly(
              RPC.Type.LIST_VOLUMES_VALUE,
              FUTURE_CAPABILITY,
              RPC.Type.GET_VOLUME_HEALTH_VALUE,
              RPC.Type.LIST_VOLUME_HEALTH_VALUE);
    }
  }

  /**
   * The generated health methods of this driver return UNIMPLEMENTED, and it already advertises
   * GET_VOLUME_HEALTH. The service replaces the methods, and does not repeat the capability.
   */
  @Test
  void aDriverFromANewerVersionReportsHealthToo() {
    var controller =
        new ControllerGrpc.ControllerImplBase() {
          @Override
          public void controllerGetCapabilities(
              ControllerGetCapabilitiesRequest request,
              StreamObserver<ControllerGetCapabilitiesResponse> observer) {
            observer.onNext(
                ControllerGetCapabilitiesResponse.newBuilder()
                    .addCapabilities(
                        ControllerServiceCapability.newBuilder()
                            .setRpc(RPC.newBuilder().setType(RPC.Type.GET_VOLUME_HEALTH)))
                    .build());
            observer.onCompleted();
          }
        };
    try (var driver = new DriverServer(HEALTH.addTo(controller.bindService()))) {
      assertThat(HealthPoller.on(driver.channel).poll(List.of(), /* unhealthy= */ List.of()))
          .isEqualTo(Map.of("vol-1", SLOW));
      assertThat(
              driver
                  .controller()
                  .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
                  .getCapabilitiesList())
          .extracting(capability -> capability.getRpc().getType())
          .containsExactly(RPC.Type.GET_VOLUME_HEALTH, RPC.Type.LIST_VOLUME_HEALTH);
    }
  }

  @Test
  void aServiceWithoutASourceIsRejected() {
    HealthService onlyNode = HealthService.on(Runnable::run).storage(request -> PATH_LOST);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> onlyNode.addTo(new OldController().bindService()))
        .withMessage(
            "no source of health belongs to the service csi.v1.Controller. This HealthService has sources only for csi.v1.Node. Pass that service, or use the HealthService that volumes() returns");
  }

  @Test
  void theAdviceForAMissingSourceFitsItsCause() {
    HealthService empty = HealthService.on(Runnable::run);
    HealthService onlyController = empty.volumes(request -> Optional.empty());
    var node = emptyNode();
    var identity = new IdentityGrpc.IdentityImplBase() {}.bindService();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> empty.addTo(node))
        .withMessageContaining("has no sources. It is immutable");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> onlyController.addTo(node))
        .withMessageContainingAll("only for csi.v1.Controller", "nodeVolumes() or storage()");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> onlyController.addTo(identity))
        .withMessageEndingWith("Only csi.v1.Controller and csi.v1.Node have health RPCs");
  }

  @Test
  void aListWithoutSingleVolumesIsRejected() {
    HealthService onlyList = HealthService.on(Runnable::run).list(request -> Map.of());

    assertThatIllegalArgumentException()
        .isThrownBy(() -> onlyList.addTo(new OldController().bindService()))
        .withMessageStartingWith("list() needs volumes()");
  }

  private static final class OldController extends csi.v1.ControllerGrpc.ControllerImplBase {

    @Override
    public void controllerGetCapabilities(
        Csi.ControllerGetCapabilitiesRequest request,
        StreamObserver<Csi.ControllerGetCapabilitiesResponse> observer) {
      observer.onNext(
          Csi.ControllerGetCapabilitiesResponse.newBuilder()
              .addCapabilities(capability(RPC.Type.LIST_VOLUMES_VALUE))
              .addCapabilities(capability(FUTURE_CAPABILITY))
              .build());
      observer.onCompleted();
    }

    private static Csi.ControllerServiceCapability.Builder capability(int type) {
      return Csi.ControllerServiceCapability.newBuilder()
          .setRpc(Csi.ControllerServiceCapability.RPC.newBuilder().setTypeValue(type));
    }

    @Override
    public void deleteVolume(
        Csi.DeleteVolumeRequest request, StreamObserver<Csi.DeleteVolumeResponse> observer) {
      observer.onError(Status.FAILED_PRECONDITION.withDescription("in use").asRuntimeException());
    }
  }

  private static final class OldNode extends csi.v1.NodeGrpc.NodeImplBase {

    @Override
    public void nodeGetCapabilities(
        Csi.NodeGetCapabilitiesRequest request,
        StreamObserver<Csi.NodeGetCapabilitiesResponse> observer) {
      observer.onNext(
          Csi.NodeGetCapabilitiesResponse.newBuilder()
              .addCapabilities(
                  Csi.NodeServiceCapability.newBuilder()
                      .setRpc(
                          Csi.NodeServiceCapability.RPC
                              .newBuilder()
                              .setType(Csi.NodeServiceCapability.RPC.Type.STAGE_UNSTAGE_VOLUME)))
              .build());
      observer.onCompleted();
    }
  }
}
