package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.grpc.stub.StreamObserver;

/** A controller plugin whose legacy RPCs return the volume vol-1, without a condition. */
final class FakeLegacyController extends ControllerGrpc.ControllerImplBase {
  @Override
  public void controllerGetVolume(
      ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> observer) {
    var response = ControllerGetVolumeResponse.newBuilder();
    response.getVolumeBuilder().setVolumeId("vol-1");
    HealthResponses.send(observer, response::build);
  }

  @Override
  public void listVolumes(
      ListVolumesRequest request, StreamObserver<ListVolumesResponse> observer) {
    var response = ListVolumesResponse.newBuilder();
    response.addEntriesBuilder().getVolumeBuilder().setVolumeId("vol-1");
    HealthResponses.send(observer, response::build);
  }
}
