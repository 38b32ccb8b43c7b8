package io.github.csihealth.testkit.kubelet;

import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeMode;
import java.nio.file.Path;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Where the volumes of a node are published and staged. */
record VolumePaths(BiFunction<Pod, String, Path> publish, Function<String, Path> staging) {

  /** Gives empty paths, which a request omits. */
  static final VolumePaths NONE = new VolumePaths((pod, id) -> Path.of(""), id -> Path.of(""));

  NodeGetVolumeHealthRequest request(Pod pod, PersistentVolume volume) {
    String volumeId = volume.volumeHandle();
    var request = NodeGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId);
    // A kubelet takes the publish path from the volume's mounter, and a raw block volume has none.
    if (volume.volumeMode() != VolumeMode.BLOCK) {
      request.setVolumePublishPath(absolute(publish.apply(pod, volumeId)));
    }
    return request.setStagingTargetPath(absolute(staging.apply(volumeId))).build();
  }

  /**
   * Makes a path absolute. An empty path stays empty, instead of becoming the working directory.
   */
  private static String absolute(Path path) {
    return path.toString().isEmpty() ? "" : path.toAbsolutePath().toString();
  }
}
