package io.github.csihealth.examples.monitor.node.discovery;

import io.github.csihealth.model.Pod;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A volume of a pod that waits to start, and so has no sandbox yet. The kubelet may or may not have
 * mounted the volume.
 *
 * @param spec the volume's entry in the pod's spec
 * @param name the name of the PV, or of an inline volume
 * @param driver empty if the volume is not known to be a CSI volume
 * @param isForOneNode whether the volume is a PV that cannot be attached to two nodes
 * @param paths where the volume would be mounted on the host
 */
public record AwaitedVolume(
    Pod pod,
    Pod.Volume spec,
    PodMounts mounts,
    String name,
    String driver,
    boolean isForOneNode,
    List<Path> paths) {

  public boolean hasCsiDriver() {
    return !driver.isEmpty();
  }

  /** Whether the pod has waited for longer than this time. */
  public boolean hasWaited(Duration time, Instant now) {
    return mounts.waitingSince().orElseThrow().plus(time).isBefore(now);
  }
}
