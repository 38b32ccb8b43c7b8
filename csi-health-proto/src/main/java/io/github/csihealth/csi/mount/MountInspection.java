package io.github.csihealth.csi.mount;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;

/**
 * The health of a path, and what it sits on.
 *
 * @param layers the top of the stack; empty if it is neither on a device nor on a server
 * @param isStuck whether a system call of the check has not returned. It keeps the volume busy
 *     until it does, or this process exits
 * @see MountHealth#inspectAll
 */
public record MountInspection(
    VolumeHealthReport report, List<StorageLayer> layers, boolean isStuck) {

  public MountInspection {
    layers = List.copyOf(layers);
  }
}
