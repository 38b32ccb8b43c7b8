package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.FakeDriver.entry;

import com.google.protobuf.Message;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerPublishVolumeResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerUnpublishVolumeResponse;
import io.github.csihealth.csi.v1.CreateVolumeResponse;
import io.github.csihealth.csi.v1.DeleteVolumeResponse;
import io.github.csihealth.csi.v1.NodeGetInfoResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.NodeStageVolumeResponse;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeResponse;
import io.github.csihealth.csi.v1.NodeUnstageVolumeResponse;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeCapability.MountVolume;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fake driver that can create volumes, and wants them attached and staged before they are used.
 * It is also the injector of its own faults.
 */
final class VolumeDriver implements FaultInjector, AutoCloseable {

  /** A step of a volume's life. */
  record Step(MethodDescriptor<?, ?> perform, MethodDescriptor<?, ?> undo) {}

  static final List<Step> STEPS =
      List.of(
          new Step(ControllerGrpc.getCreateVolumeMethod(), ControllerGrpc.getDeleteVolumeMethod()),
          new Step(
              ControllerGrpc.getControllerPublishVolumeMethod(),
              ControllerGrpc.getControllerUnpublishVolumeMethod()),
          new Step(NodeGrpc.getNodeStageVolumeMethod(), NodeGrpc.getNodeUnstageVolumeMethod()),
          new Step(NodeGrpc.getNodePublishVolumeMethod(), NodeGrpc.getNodeUnpublishVolumeMethod()));

  final FakeDriver fake = FakeDriver.start();

  /** The volumes that were created and not yet deleted: volume-1, volume-2 and so on. */
  final Set<String> volumes = new ConcurrentSkipListSet<>();

  /** The volumes that were passed to {@link #deleteOnBackend}. */
  final Set<String> deletedOnBackend = new ConcurrentSkipListSet<>();

  private final AtomicInteger lastId = new AtomicInteger();
  private volatile boolean isDisconnected;

  VolumeDriver() {
    for (MethodDescriptor<?, ?> method :
        List.of(
            CsiMethods.GET_VOLUME_HEALTH,
            CsiMethods.LIST_VOLUME_HEALTH,
            CsiMethods.NODE_GET_VOLUME_HEALTH,
            CsiMethods.NODE_GET_STORAGE_HEALTH,
            CsiMethods.GET_VOLUME,
            CsiMethods.LIST_VOLUMES,
            CsiMethods.NODE_GET_VOLUME_STATS)) {
      fake.fail(method, DriverFault.status(Status.UNAVAILABLE), request -> isDisconnected);
    }
    fake.controllerCapabilities(
            ControllerServiceCapability.RPC.Type.CREATE_DELETE_VOLUME,
            ControllerServiceCapability.RPC.Type.PUBLISH_UNPUBLISH_VOLUME,
            ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH,
            ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH)
        .nodeCapabilities(
            NodeServiceCapability.RPC.Type.STAGE_UNSTAGE_VOLUME,
            NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH,
            NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH)
        .answer(ControllerGrpc.getCreateVolumeMethod(), request -> create())
        .answer(
            ControllerGrpc.getDeleteVolumeMethod(),
            request -> {
              volumes.remove(request.getVolumeId());
              fake.forget(request.getVolumeId());
              return DeleteVolumeResponse.getDefaultInstance();
            });
    succeeds(
        ControllerGrpc.getControllerPublishVolumeMethod(),
        ControllerPublishVolumeResponse.getDefaultInstance());
    succeeds(
        ControllerGrpc.getControllerUnpublishVolumeMethod(),
        ControllerUnpublishVolumeResponse.getDefaultInstance());
    succeeds(
        NodeGrpc.getNodeGetInfoMethod(), NodeGetInfoResponse.newBuilder().setNodeId("n").build());
    succeeds(NodeGrpc.getNodeStageVolumeMethod(), NodeStageVolumeResponse.getDefaultInstance());
    succeeds(NodeGrpc.getNodeUnstageVolumeMethod(), NodeUnstageVolumeResponse.getDefaultInstance());
    succeeds(NodeGrpc.getNodePublishVolumeMethod(), NodePublishVolumeResponse.getDefaultInstance());
    succeeds(
        NodeGrpc.getNodeUnpublishVolumeMethod(), NodeUnpublishVolumeResponse.getDefaultInstance());
  }

  private <R extends Message> void succeeds(MethodDescriptor<?, R> method, R response) {
    fake.answer(method, request -> response);
  }

  static VolumeCapability mountCapability(Mode mode) {
    return VolumeCapability.newBuilder()
        .setAccessMode(VolumeCapability.AccessMode.newBuilder().setMode(mode))
        .setMount(MountVolume.getDefaultInstance())
        .build();
  }

  private CreateVolumeResponse create() {
    String volumeId = "volume-" + lastId.incrementAndGet();
    volumes.add(volumeId);
    fake.healthy(volumeId);
    var response = CreateVolumeResponse.newBuilder();
    response.getVolumeBuilder().setVolumeId(volumeId);
    return response.build();
  }

  @Override
  public void degradeVolume(String volumeId) {
    fake.setHealth(
        volumeId, entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", "1 of 3 replicas is down"));
  }

  @Override
  public void recoverVolume(String volumeId) {
    fake.healthy(volumeId);
  }

  @Override
  public void degradeStorage() {
    fake.setStorageHealth(
        StorageBackendHealth.newBuilder()
            .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
            .setReason("PathsLost")
            .build());
  }

  @Override
  public void recoverStorage() {
    fake.setStorageHealth();
  }

  @Override
  public void disconnectBackend() {
    isDisconnected = true;
  }

  @Override
  public void reconnectBackend() {
    isDisconnected = false;
  }

  @Override
  public void deleteOnBackend(String volumeId) {
    deletedOnBackend.add(volumeId);
    fake.setHealth(volumeId, entry(VolumeHealthErrorType.INACCESSIBLE, "VolumeNotFound", ""));
  }

  /** It affects the created volumes, or else the given volume "a". */
  @Override
  public void cutDataPath() {
    volumesOnNode()
        .forEach(
            id -> fake.setHealth(id, entry(VolumeHealthErrorType.INACCESSIBLE, "PathsLost", "")));
    fake.setStorageHealth(
        StorageBackendHealth.newBuilder()
            .setStatus(StorageHealthErrorType.STORAGE_UNREACHABLE)
            .setReason("PathsLost")
            .build());
  }

  @Override
  public void restoreDataPath() {
    volumesOnNode().forEach(fake::healthy);
    recoverStorage();
  }

  private Set<String> volumesOnNode() {
    return volumes.isEmpty() ? Set.of("a") : volumes;
  }

  /**
   * Leaves the driver only storage health, and returns an injector with only the methods for it.
   */
  FaultInjector limitToStorage() {
    fake.controllerCapabilities()
        .nodeCapabilities(NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH);
    return new FaultInjector() {
      @Override
      public void degradeStorage() {
        VolumeDriver.this.degradeStorage();
      }

      @Override
      public void recoverStorage() {
        VolumeDriver.this.recoverStorage();
      }
    };
  }

  /**
   * Returns the suite with this injector. It waits for no change, so that failures take no time.
   */
  DriverConformance conformance(Channel channel) {
    var conformance = DriverConformance.of(channel).faults(this);
    conformance.overrideRecoveryTime(Duration.ZERO);
    return conformance;
  }

  @Override
  public void close() {
    fake.close();
  }
}
