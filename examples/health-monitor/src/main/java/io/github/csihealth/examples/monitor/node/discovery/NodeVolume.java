package io.github.csihealth.examples.monitor.node.discovery;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Use;
import io.github.csihealth.model.Pod;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A CSI volume that the kubelet has published for a pod.
 *
 * @param spec the volume's entry in the pod's spec
 * @param claimAccess the access that its PVC and PV specify
 * @param path where it is mounted on the host
 * @param uses its mounts in the containers that are running or will run
 */
public record NodeVolume(
    Pod pod,
    Pod.Volume spec,
    PodMounts mounts,
    KubeletDirectory.Location location,
    VolumeAccess claimAccess,
    Path path,
    List<Use> uses) {

  /**
   * Drivers of object stores, whose volumes are checked as read-only because each write would be an
   * upload. The mount checks cannot detect that themselves, since such a mount may name only a
   * bucket.
   */
  private static final Set<String> OBJECT_STORE_DRIVERS =
      Set.of("gcsfuse.csi.storage.gke.io", "s3.csi.aws.com");

  /** Derives the path from the location, and the uses from the pod's mounts. */
  public NodeVolume(
      Pod pod,
      Pod.Volume spec,
      PodMounts mounts,
      KubeletDirectory.Location location,
      VolumeAccess claimAccess) {
    this(
        pod,
        spec,
        mounts,
        location,
        claimAccess,
        Path.of(location.published().publishPath()),
        mounts.usesOf(spec.name()).toList());
  }

  public String driver() {
    return location.driver();
  }

  /** Whether the volume's pod is terminating. */
  public boolean isTerminating() {
    return mounts.isTerminating();
  }

  public NodeHealthPoller.Volume published() {
    return location.published();
  }

  /** The mount on the host that a container gets when it starts. */
  public Path pathOf(Use use) {
    return use.isSubPath()
        ? location.subPaths().resolve(use.container().name() + "/" + use.index())
        : path();
  }

  /** Returns the volume's mounts on the host, and the intended access of each. */
  public Map<Path, VolumeAccess> paths() {
    VolumeAccess access =
        OBJECT_STORE_DRIVERS.contains(driver())
            ? VolumeAccess.READ_ONLY
            : mounts.accessTo(spec.name(), claimAccess);
    var paths = ImmutableMap.<Path, VolumeAccess>builder().put(path(), access);
    uses().stream()
        .filter(Use::isSubPath)
        .forEach(use -> paths.put(pathOf(use), use.isReadOnly() ? VolumeAccess.READ_ONLY : access));
    return paths.buildKeepingLast();
  }
}
