package example;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeRequest;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeRequest;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeResponse;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The Node service, which reports whether this node can reach the data of its disks. */
class NodePlugin extends NodeGrpc.NodeImplBase {

  /** The connections that carry this node's reads and writes, such as its iSCSI sessions. */
  interface DataPath {
    enum State {
      UP,
      DEGRADED,
      DOWN
    }

    /** Return DOWN if the storage does not respond, and throw only if the check itself fails. */
    State state() throws IOException;
  }

  static final VolumeHealthReport GONE =
      VolumeHealthReport.of(
          new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "VolumeNotFound", ""));

  private static final VolumeHealthReport CUT_OFF =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              VolumeHealthStatusType.INACCESSIBLE, "AllPathsDown", "the node cannot reach the disk"));

  private final HealthSource<Optional<VolumeHealthReport>> disks;
  private final DataPath dataPath;

  NodePlugin(HealthSource<Optional<VolumeHealthReport>> disks, DataPath dataPath) {
    this.disks = disks;
    this.dataPath = dataPath;
  }

  /** Returns this service with the node's health RPCs added. */
  ServerServiceDefinition withHealth() {
    return HealthService.of()
        .nodeVolumes(this::healthOfVolume)
        .storage(request -> healthOfStorage())
        .addTo(bindService());
  }

  private Optional<VolumeHealthReport> healthOfVolume(HealthRequest request) throws Exception {
    if (dataPath.state() != DataPath.State.DOWN) {
      return disks.get(request);
    }
    try {
      return disks.get(request).map(disk -> VolumeHealthReport.combine(List.of(disk, CUT_OFF)));
    } catch (IOException | RuntimeException apiIsDownToo) {
      // A failed RPC would leave the pod's volume healthy.
      return Optional.of(VolumeHealthReport.combine(List.of(VolumeHealthReport.UNKNOWN, CUT_OFF)));
    }
  }

  private StorageHealthReport healthOfStorage() throws IOException {
    return switch (dataPath.state()) {
      case UP -> StorageHealthReport.HEALTHY;
      case DEGRADED -> fault(StorageHealthStatusType.STORAGE_DEGRADED, "PathDown");
      case DOWN -> fault(StorageHealthStatusType.STORAGE_UNREACHABLE, "AllPathsDown");
    };
  }

  private static StorageHealthReport fault(StorageHealthStatusType status, String reason) {
    return StorageHealthReport.of(new StorageHealthCondition(status, reason, ""));
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
    observer.onNext(NodeGetCapabilitiesResponse.getDefaultInstance());
    observer.onCompleted();
  }

  /** Mount the disk here. The template's disks have no data. */
  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> observer) {
    observer.onNext(NodePublishVolumeResponse.getDefaultInstance());
    observer.onCompleted();
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> observer) {
    observer.onNext(NodeUnpublishVolumeResponse.getDefaultInstance());
    observer.onCompleted();
  }
}
