package io.github.csihealth.examples.driver;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.examples.driver.csi.NodeGetCapabilitiesRequest;
import io.github.csihealth.examples.driver.csi.NodeGetCapabilitiesResponse;
import io.github.csihealth.examples.driver.csi.NodeGetInfoRequest;
import io.github.csihealth.examples.driver.csi.NodeGetInfoResponse;
import io.github.csihealth.examples.driver.csi.NodeGrpc;
import io.github.csihealth.examples.driver.csi.NodePublishVolumeRequest;
import io.github.csihealth.examples.driver.csi.NodePublishVolumeResponse;
import io.github.csihealth.examples.driver.csi.NodeUnpublishVolumeRequest;
import io.github.csihealth.examples.driver.csi.NodeUnpublishVolumeResponse;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;

/** Publishes volumes on the node. */
final class NodeService extends NodeGrpc.NodeImplBase {

  private final VolumeFolders volumes;
  private final Publisher publisher;

  NodeService(VolumeFolders volumes, Publisher publisher) {
    this.publisher = publisher;
    this.volumes = volumes;
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
    Responses.respond(observer, NodeGetCapabilitiesResponse::getDefaultInstance);
  }

  @Override
  public void nodeGetInfo(
      NodeGetInfoRequest request, StreamObserver<NodeGetInfoResponse> observer) {
    String node = System.getenv().getOrDefault("NODE_NAME", "localhost");
    Responses.respond(observer, () -> NodeGetInfoResponse.newBuilder().setNodeId(node).build());
  }

  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> observer) {
    Responses.respond(
        observer,
        () -> {
          checkArgument(!request.getVolumeId().isEmpty(), "volume_id is empty");
          checkArgument(!request.getTargetPath().isEmpty(), "target_path is empty");
          checkArgument(request.hasVolumeCapability(), "volume_capability is missing");
          Path data = volumes.data(request.getVolumeId());
          publisher.publish(data, Path.of(request.getTargetPath()), request.getReadonly());
          return NodePublishVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> observer) {
    Responses.respond(
        observer,
        () -> {
          checkArgument(!request.getVolumeId().isEmpty(), "volume_id is empty");
          checkArgument(!request.getTargetPath().isEmpty(), "target_path is empty");
          publisher.unpublish(Path.of(request.getTargetPath()));
          return NodeUnpublishVolumeResponse.getDefaultInstance();
        });
  }
}
