package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;

import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The result of some checks of a path.
 *
 * @param mount the mount through which the checks ran, which may be that of another pod
 * @param isStuck whether a system call of the checks has not returned
 */
record Finding(
    VolumeHealthReport ofMount,
    Content content,
    @Nullable Mount mount,
    VolumeHealthReport ofDevice,
    @Nullable Device device,
    boolean isStuck) {

  /** What is at the path. Whether a full directory is a fault depends on who uses it. */
  enum Content {
    NOT_SEEN,
    DIRECTORY,
    FULL_DIRECTORY,
    BLOCK_DEVICE,
    READ_ONLY_BLOCK_DEVICE,
    FILE
  }

  static final Finding NOTHING = of(HEALTHY);

  static Finding of(VolumeHealthReport report) {
    return of(report, Content.NOT_SEEN);
  }

  static Finding of(VolumeHealthReport report, Content content) {
    return new Finding(report, content, null, HEALTHY, null, false);
  }

  Finding withContent(Content seen) {
    return new Finding(ofMount, seen, mount, ofDevice, device, isStuck);
  }

  Finding through(Mount used) {
    return new Finding(ofMount, content, used, ofDevice, device, isStuck);
  }

  /** Sets the device under the path, and replaces the report on it. */
  Finding withDevice(@Nullable Device below, VolumeHealthReport report) {
    return new Finding(ofMount, content, mount, report, below, isStuck);
  }

  Finding combinedWith(VolumeHealthReport more) {
    return new Finding(sum(ofMount, more), content, mount, ofDevice, device, isStuck);
  }

  Finding stuckIf(boolean hasTimedOut) {
    return new Finding(ofMount, content, mount, ofDevice, device, isStuck || hasTimedOut);
  }

  VolumeHealthReport report() {
    return sum(ofMount, ofDevice);
  }

  /** Whether the volume cannot be read now, so that more calls would only fail or hang too. */
  boolean isUnreadable() {
    VolumeHealthReport report = report();
    return report.has(VolumeHealthStatusType.INACCESSIBLE) || MountFault.UNRESPONSIVE.isIn(report);
  }

  MountInspection toInspection(Path path) {
    List<StorageLayer> devices = device == null ? List.of() : List.of(device.toLayer());
    if (mount == null || !(mount.isOnDisk() || mount.hasServerOrDaemon())) {
      return new MountInspection(report(), devices, isStuck);
    }
    String name = mount.isOnNetwork() ? mount.share() : path.toString();
    String fault =
        ofMount.conditions().stream()
            .map(VolumeHealthCondition::message)
            .collect(Collectors.joining("; "));
    return new MountInspection(
        report(), List.of(new StorageLayer(name, mount.type(), fault, devices)), isStuck);
  }

  /** Combines two reports. A failed check stays visible beside a fault that another check found. */
  private static VolumeHealthReport sum(VolumeHealthReport one, VolumeHealthReport other) {
    if (one.isHealthy() || other.isHealthy()) {
      return one.isHealthy() ? other : one;
    }
    return VolumeHealthReport.combine(List.of(one, other));
  }
}
