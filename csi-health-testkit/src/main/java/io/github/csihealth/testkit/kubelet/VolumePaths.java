package io.github.csihealth.testkit.kubelet;

import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.Pod;
import java.nio.file.Path;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Where the volumes of a node are published and staged. */
record VolumePaths(BiFunction<Pod, String, Path> publish, Function<String, Path> staging) {

  /** Gives empty paths, which a request omits. */
  static final VolumePaths NONE = new VolumePaths((pod, id) -> Path.of(""), id -> Path.of(""));

  NodeGetVolumeHealthRequest request(Pod pod, String volumeId) {
    return NodeGetVolumeHealthRequest.newBuilder()
        .setVolumeId(volumeId)
        .setVolumePublishPath(absolute(publish.apply(pod, volumeId)))
        .setStagingTargetPath(absolute(staging.apply(volumeId)))
        .build();
  }

  /**
   * Makes a path absolute. An empty path stays empty, instead of becoming the working directory.
   */
  private static String absolute(Path path) {
    return path.toString().isEmpty() ? "" : path.toAbsolutePath().toString();
  }
}
