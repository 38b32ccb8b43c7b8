package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.endCall;

import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

/**
 * A node plugin that offers both health RPCs. Each has a fixed response, or fails with a {@link
 * Status}.
 */
final class FakeNodePlugin extends NodeGrpc.NodeImplBase {
  private final Object volumeResponse;
  private final Object storageResponse;

  FakeNodePlugin(Object volumeResponse, Object storageResponse) {
    this.volumeResponse = volumeResponse;
    this.storageResponse = storageResponse;
  }

  static NodeGetVolumeHealthResponse nodeResponse(VolumeHealth health) {
    return NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build();
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
    var response = NodeGetCapabilitiesResponse.newBuilder();
    response.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.GET_VOLUME_HEALTH);
    response.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.GET_STORAGE_HEALTH);
    endCall(response.build(), observer);
  }

  @Override
  public void nodeGetVolumeHealth(
      NodeGetVolumeHealthRequest request, StreamObserver<NodeGetVolumeHealthResponse> observer) {
    endCall(volumeResponse, observer);
  }

  @Override
  public void nodeGetStorageHealth(
      NodeGetStorageHealthRequest request, StreamObserver<NodeGetStorageHealthResponse> observer) {
    endCall(storageResponse, observer);
  }
}
