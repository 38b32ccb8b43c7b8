package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.table.Mount;
import java.nio.file.Path;

/**
 * A resolved path to check, with the results of its earlier checks.
 *
 * @param mount the mount that contains the path
 * @param isDeviceFile whether the path is a block device file within the mount, such as {@code
 *     /dev/sdb}, instead of a mount point
 * @param rawDeviceHistory the history of the device, if the path is a raw block volume
 */
record CheckTarget(
    Path path,
    Mount mount,
    boolean isDeviceFile,
    DirectoryHistory history,
    DeviceHistory rawDeviceHistory) {

  /** Identifies what the path shows. It is equal for all pods that share a volume. */
  Mount.Place place() {
    return mount.placeOf(path);
  }

  /**
   * Returns the watchdog step for a call on this target. A device file has its own scope, because
   * it can hang while the other files in its directory work.
   */
  Step step(Kind kind) {
    Mount.Place scope = isDeviceFile ? place() : mount.place();
    return new Step(kind, scope, /* subject= */ place(), path);
  }
}
