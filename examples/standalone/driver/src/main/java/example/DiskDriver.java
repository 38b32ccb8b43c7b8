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
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.csi.v1.ProbeResponse;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * A CSI driver for disks. Its services have no health code: {@link HealthService} adds the RPCs.
 */
class DiskDriver {

  /** The client of your storage system. */
  interface Backend {
    /** Returns the health of all disks. If it cannot, it must throw, and never return a part. */
    Map<String, VolumeHealthReport> disks() throws IOException;
  }

  private static final VolumeHealthReport DELETED =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              VolumeHealthStatusType.INACCESSIBLE,
              "VolumeNotFound",
              "the disk was deleted on the storage system"));

  private final Backend backend;
  private final Set<String> createdVolumes;

  /**
   * Creates a driver.
   *
   * @param createdVolumes the driver's own record of its volumes, which must outlast a restart.
   *     CreateVolume adds an ID after it has created the disk, and DeleteVolume removes the ID
   *     before it deletes the disk
   */
  DiskDriver(Backend backend, Set<String> createdVolumes) {
    this.backend = backend;
    this.createdVolumes = createdVolumes;
  }

  /** Creates a driver that has created these disks, which exist only in memory. */
  DiskDriver(Map<String, VolumeHealthReport> disks) {
    this(() -> Map.copyOf(disks), Set.copyOf(disks.keySet()));
  }

  UnixServer start(UnixEndpoint endpoint, Executor threads) throws IOException {
    HealthService health =
        HealthService.on(threads).volumes(this::healthOf).list(request -> healthOfAll());
    return UnixServer.builder(endpoint)
        .service(new Identity())
        .service(health.addTo(new Controller().bindService()))
        .start();
  }

  private Optional<VolumeHealthReport> healthOf(HealthRequest request) throws IOException {
    return Optional.ofNullable(healthOfAll().get(request.volumeId()));
  }

  /** A volume that the driver has created, and that the backend no longer has, was deleted. */
  private Map<String, VolumeHealthReport> healthOfAll() throws IOException {
    // The records come first, so that a disk that is created meanwhile does not look deleted.
    Set<String> expected = Set.copyOf(createdVolumes);
    var health = new HashMap<>(backend.disks());
    expected.forEach(volumeId -> health.putIfAbsent(volumeId, DELETED));
    return health;
  }

  private static class Identity extends IdentityGrpc.IdentityImplBase {
    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> observer) {
      observer.onNext(GetPluginInfoResponse.newBuilder().setName("disk.example.com").build());
      observer.onCompleted();
    }

    /** The sidecar calls this first. An empty response means that the driver is ready. */
    @Override
    public void probe(ProbeRequest request, StreamObserver<ProbeResponse> observer) {
      observer.onNext(ProbeResponse.getDefaultInstance());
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
