package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.internal.paths.AbsolutePaths.isAbsolute;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;

/**
 * A request for health that the driver has received, as it is passed to a {@link HealthSource}.
 *
 * @param volumeId the ID of the volume; empty in a request for all volumes or for the storage
 *     backends
 * @param volumePublishPath the path where the volume is published on the node, or was to be
 *     published; empty if the caller sent none, and in requests to the controller plugin. The
 *     kubelet never sends one for a raw block volume, so an empty path is no sign of a fault
 * @param stagingTargetPath the path where the volume is staged on the node, or was to be staged;
 *     empty if the caller sent none, and in requests to the controller plugin. For a raw block
 *     volume, the kubelet sends its global map path instead of the path of NodeStageVolume. That is
 *     the directory {@code plugins/kubernetes.io/csi/volumeDevices/<PV name>/dev} below the
 *     kubelet's root, with a device file for each pod
 * @param secrets the credentials in the request, by key; often empty
 */
public record HealthRequest(
    @EmptyIfMissing String volumeId,
    @EmptyIfMissing String volumePublishPath,
    @EmptyIfMissing String stagingTargetPath,
    @EmptyIfMissing Map<String, String> secrets) {

  public HealthRequest {
    secrets = ImmutableMap.copyOf(secrets);
  }

  /** Returns a description that is safe to log: it has only the number of secrets. */
  @Override
  public String toString() {
    return "HealthRequest[volumeId=%s, volumePublishPath=%s, stagingTargetPath=%s, %s secrets]"
        .formatted(volumeId, volumePublishPath, stagingTargetPath, secrets.size());
  }

  static HealthRequest of(ControllerGetVolumeHealthRequest call) {
    return validated(
        call.getVolumeId(), /* publishPath= */ "", /* stagingPath= */ "", call.getSecretsMap());
  }

  static HealthRequest of(NodeGetVolumeHealthRequest call) {
    return validated(
        call.getVolumeId(), call.getVolumePublishPath(), call.getStagingTargetPath(), Map.of());
  }

  static HealthRequest of(ControllerListVolumeHealthRequest call) {
    if (call.getMaxEntries() < 0) {
      throw invalid("max_entries is negative");
    }
    return withoutVolume(call.getSecretsMap());
  }

  static HealthRequest of(NodeGetStorageHealthRequest call) {
    return withoutVolume(call.getSecretsMap());
  }

  /** Returns a request for all volumes, or for the storage backends. */
  static HealthRequest withoutVolume(Map<String, String> secrets) {
    return new HealthRequest(
        /* volumeId= */ "", /* volumePublishPath= */ "", /* stagingTargetPath= */ "", secrets);
  }

  /** Returns a request for one volume, without paths. It does not validate the ID. */
  static HealthRequest ofVolumeId(String volumeId, Map<String, String> secrets) {
    return new HealthRequest(
        volumeId, /* volumePublishPath= */ "", /* stagingTargetPath= */ "", secrets);
  }

  private static HealthRequest validated(
      String volumeId, String publishPath, String stagingPath, Map<String, String> secrets) {
    if (volumeId.isEmpty()) {
      throw invalid("volume_id is empty");
    }
    for (String path : List.of(publishPath, stagingPath)) {
      if (!path.isEmpty() && !isAbsolute(path)) {
        throw invalid("volume_publish_path and staging_target_path must be absolute");
      }
    }
    return new HealthRequest(volumeId, publishPath, stagingPath, secrets);
  }

  private static StatusRuntimeException invalid(String description) {
    return Status.INVALID_ARGUMENT.withDescription(description).asRuntimeException();
  }
}
