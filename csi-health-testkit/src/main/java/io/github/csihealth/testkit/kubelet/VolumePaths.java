package io.github.csihealth.testkit.kubelet;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeMode;
import java.nio.file.Path;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Where the volumes of a node are published and staged. */
record VolumePaths(BiFunction<Pod, String, Path> publish, Function<String, Path> staging) {

  /**
   * Gives only a staging path that does not exist, as a kubelet sends for a volume that is not
   * mounted.
   */
  static final VolumePaths UNMOUNTED =
      new VolumePaths((pod, id) -> Path.of(""), VolumePaths::missingStagingPath);

  /** Part of the error with which a driver of this SDK responds if it has nothing to check. */
  private static final String UNKNOWN_HEALTH = "the driver reports only unknown conditions";

  /** Hashes the volume ID as a kubelet does, because an ID need not be a valid file name. */
  private static Path missingStagingPath(String volumeId) {
    String hash = Hashing.sha256().hashString(volumeId, UTF_8).toString();
    return Path.of("/fake-kubelet", hash, "globalmount");
  }

  /** Returns a problem of a request, followed by advice if the default paths may be its cause. */
  String withAdvice(String problem) {
    if (!equals(UNMOUNTED) || !problem.contains(UNKNOWN_HEALTH)) {
      return problem;
    }
    return problem
        + ". If the driver uses MountHealth, pass the paths of real mounts to FakeKubelet.withPaths";
  }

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
