package io.github.csihealth.endtoend;

import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetInfoRequest;
import io.github.csihealth.csi.v1.NodeGetInfoResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeRequest;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeRequest;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeResponse;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A CSI driver without any capability. It bind-mounts the disk that a volume is named after. */
final class BindDriver extends NodeGrpc.NodeImplBase implements AutoCloseable {

  static final String NAME = "bind.example.com";

  private final Disks disks;
  private final Registration registration;
  private final UnixServer server;
  private final Map<String, String> targets = new ConcurrentHashMap<>();

  BindDriver(Path folder, Path kubelet, Disks disks) throws IOException {
    this.disks = disks;
    registration = new Registration(folder, kubelet, NAME);
    server =
        UnixServer.builder(registration.endpoint()).service(new Identity()).service(this).start();
  }

  /** Where a disk was last published. */
  String target(String disk) {
    return targets.get(disk);
  }

  @Override
  public void nodeGetInfo(NodeGetInfoRequest request, StreamObserver<NodeGetInfoResponse> call) {
    respond(call, NodeGetInfoResponse.newBuilder().setNodeId(KubeApiServer.NODE).build());
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> call) {
    respond(call, NodeGetCapabilitiesResponse.getDefaultInstance());
  }

  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> call) {
    String disk = request.getVolumeContextOrDefault("disk", request.getVolumeId());
    targets.put(disk, request.getTargetPath());
    boolean exists = disks.run("exists \"$1\" || echo missing", disk).isEmpty();
    if (exists) {
      disks.run("publish \"$@\"", disk, request.getTargetPath());
      respond(call, NodePublishVolumeResponse.getDefaultInstance());
    } else {
      call.onError(Status.NOT_FOUND.withDescription("there is no such disk").asException());
    }
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> call) {
    String error = disks.run("unpublish \"$1\" || echo failed", request.getTargetPath());
    if (error.isEmpty()) {
      respond(call, NodeUnpublishVolumeResponse.getDefaultInstance());
    } else {
      call.onError(Status.INTERNAL.withDescription(error).asException());
    }
  }

  private static <T> void respond(StreamObserver<T> call, T response) {
    call.onNext(response);
    call.onCompleted();
  }

  @Override
  public void close() {
    registration.close();
    server.close();
  }

  private static final class Identity extends IdentityGrpc.IdentityImplBase {
    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> call) {
      respond(call, GetPluginInfoResponse.newBuilder().setName(NAME).setVendorVersion("1").build());
    }
  }
}
