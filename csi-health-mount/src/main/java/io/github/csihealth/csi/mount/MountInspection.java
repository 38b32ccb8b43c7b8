package io.github.csihealth.csi.mount;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.List;

/**
 * The health of a path, with the file system and the devices under it.
 *
 * @param report the health of the path
 * @param layers the top layer of the storage stack, which leads to those below it; empty if the
 *     path is neither on a device nor on a server
 * @param isStuck whether a system call of the check has not returned. That call keeps the volume
 *     busy until it returns or this process exits
 * @see MountHealth#inspectAll
 */
public record MountInspection(
    VolumeHealthReport report,
    @EmptyIfMissing List<StorageLayer> layers,
    @EmptyIfMissing boolean isStuck) {

  public MountInspection {
    layers = List.copyOf(layers);
  }
}
