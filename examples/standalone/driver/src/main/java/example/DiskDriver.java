package example;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * A CSI driver for disks. Its services have no health code: {@link HealthService} adds the RPCs.
 */
class DiskDriver {

  private final Map<String, VolumeHealthReport> disks;

  DiskDriver(Map<String, VolumeHealthReport> disks) {
    this.disks = disks;
  }

  UnixServer start(UnixEndpoint endpoint, Executor threads) throws IOException {
    HealthService health =
        HealthService.on(threads).volumes(this::healthOf).list(request -> Map.copyOf(disks));
    return UnixServer.builder(endpoint)
        .service(new Identity())
        .service(health.addTo(new Controller().bindService()))
        .start();
  }

  private Optional<VolumeHealthReport> healthOf(HealthRequest request) {
    return Optional.ofNullable(disks.get(request.volumeId()));
  }

  private static class Identity extends IdentityGrpc.IdentityImplBase {
    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> observer) {
      observer.onNext(GetPluginInfoResponse.newBuilder().setName("disk.example.com").build());
      observer.onCompleted();
    }
  }

  private static class Controller extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetCapabilities(
        ControllerGetCapabilitiesRequest request,
        StreamObserver<ControllerGetCapabilitiesResponse> observer) {
      observer.onNext(ControllerGetCapabilitiesResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }
}
