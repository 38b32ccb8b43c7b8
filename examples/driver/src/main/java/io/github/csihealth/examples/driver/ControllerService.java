package io.github.csihealth.examples.driver;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.examples.driver.csi.CapacityRange;
import io.github.csihealth.examples.driver.csi.ControllerGetCapabilitiesRequest;
import io.github.csihealth.examples.driver.csi.ControllerGetCapabilitiesResponse;
import io.github.csihealth.examples.driver.csi.ControllerGrpc;
import io.github.csihealth.examples.driver.csi.ControllerServiceCapability;
import io.github.csihealth.examples.driver.csi.ControllerServiceCapability.RPC;
import io.github.csihealth.examples.driver.csi.CreateVolumeRequest;
import io.github.csihealth.examples.driver.csi.CreateVolumeResponse;
import io.github.csihealth.examples.driver.csi.DeleteVolumeRequest;
import io.github.csihealth.examples.driver.csi.DeleteVolumeResponse;
import io.github.csihealth.examples.driver.csi.ValidateVolumeCapabilitiesRequest;
import io.github.csihealth.examples.driver.csi.ValidateVolumeCapabilitiesResponse;
import io.github.csihealth.examples.driver.csi.ValidateVolumeCapabilitiesResponse.Confirmed;
import io.github.csihealth.examples.driver.csi.Volume;
import io.github.csihealth.examples.driver.csi.VolumeCapability;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;

/** Creates and deletes volumes. */
final class ControllerService extends ControllerGrpc.ControllerImplBase {

  private final VolumeFolders volumes;

  ControllerService(VolumeFolders volumes) {
    this.volumes = volumes;
  }

  @Override
  public void controllerGetCapabilities(
      ControllerGetCapabilitiesRequest request,
      StreamObserver<ControllerGetCapabilitiesResponse> observer) {
    Responses.respond(
        observer,
        () ->
            ControllerGetCapabilitiesResponse.newBuilder()
                .addCapabilities(
                    ControllerServiceCapability.newBuilder()
                        .setRpc(RPC.newBuilder().setType(RPC.Type.CREATE_DELETE_VOLUME)))
                .build());
  }

  @Override
  public void createVolume(
      CreateVolumeRequest request, StreamObserver<CreateVolumeResponse> observer) {
    Responses.respond(
        observer,
        () -> {
          List<VolumeCapability> capabilities = request.getVolumeCapabilitiesList();
          checkArgument(!request.getName().isEmpty(), "name is empty");
          checkArgument(!capabilities.isEmpty(), "volume_capabilities is empty");
          checkArgument(areAllFilesystems(capabilities), "volumes cannot be block devices");
          CapacityRange range = request.getCapacityRange();
          String id = volumes.create(request.getName(), range.getRequiredBytes());
          long capacity = volumes.capacity(id);
          if (capacity != range.getRequiredBytes() && !isWithin(range, capacity)) {
            throw Status.ALREADY_EXISTS
                .withDescription("volume " + request.getName() + " exists with another capacity")
                .asRuntimeException();
          }
          return CreateVolumeResponse.newBuilder()
              .setVolume(Volume.newBuilder().setVolumeId(id).setCapacityBytes(capacity))
              .build();
        });
  }

  /** Returns whether a capacity satisfies the range, in which a limit of 0 means no limit. */
  private static boolean isWithin(CapacityRange range, long capacity) {
    long limit = range.getLimitBytes();
    return capacity >= range.getRequiredBytes() && (limit == 0 || capacity <= limit);
  }

  private static boolean areAllFilesystems(List<VolumeCapability> capabilities) {
    return capabilities.stream().noneMatch(VolumeCapability::hasBlock);
  }

  @Override
  public void deleteVolume(
      DeleteVolumeRequest request, StreamObserver<DeleteVolumeResponse> observer) {
    Responses.respond(
        observer,
        () -> {
          checkArgument(!request.getVolumeId().isEmpty(), "volume_id is empty");
          volumes.delete(request.getVolumeId());
          return DeleteVolumeResponse.getDefaultInstance();
        });
  }

  @Override
  public void validateVolumeCapabilities(
      ValidateVolumeCapabilitiesRequest request,
      StreamObserver<ValidateVolumeCapabilitiesResponse> observer) {
    Responses.respond(
        observer,
        () -> {
          List<VolumeCapability> capabilities = request.getVolumeCapabilitiesList();
          checkArgument(!request.getVolumeId().isEmpty(), "volume_id is empty");
          checkArgument(!capabilities.isEmpty(), "volume_capabilities is empty");
          volumes.requireExists(request.getVolumeId());
          var response = ValidateVolumeCapabilitiesResponse.newBuilder();
          if (areAllFilesystems(capabilities)) {
            response.setConfirmed(Confirmed.newBuilder().addAllVolumeCapabilities(capabilities));
          } else {
            response.setMessage("volumes cannot be block devices");
          }
          return response.build();
        });
  }
}
