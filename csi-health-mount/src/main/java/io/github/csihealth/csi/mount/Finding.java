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
 * The result of some or all checks of a path. Each check returns a finding, or adds to that of the
 * checks before it.
 *
 * <p>A finding has two reports, so that an inspection can show which layer has failed. The
 * <em>mount report</em> is for the file system, and holds conditions such as a stale NFS handle.
 * The <em>device report</em> is for the block devices below, and holds conditions such as a lost
 * path of a multipath device. The health of the path is the {@linkplain #report sum of both}.
 *
 * <p>A system call that fails or times out is first recorded in the mount report, even if the call
 * was made on a device. Two later steps move such a condition to the device report:
 *
 * <ul>
 *   <li>{@link DeviceCheck} moves the timeout of a read from a device that hangs.
 *   <li>{@link #onTopOf} moves all that the device check has left in the mount report.
 * </ul>
 *
 * @param mountReport the conditions that an inspection shows on the file system
 * @param content what is at the path
 * @param mount the mount through which the checks ran, which may be that of another pod; null if
 *     the checks have not reached a mount
 * @param deviceReport the conditions of the device, or the reason why it was not found in sysfs
 * @param device the device under the path; null if there is none, or it was not found
 * @param isStuck whether a system call of the checks has not returned
 */
record Finding(
    VolumeHealthReport mountReport,
    Content content,
    @Nullable Mount mount,
    VolumeHealthReport deviceReport,
    @Nullable Device device,
    boolean isStuck) {

  /** What is at the path. */
  enum Content {
    /** The checks have not reached the path, or its stat has failed. */
    NOT_SEEN,
    DIRECTORY,
    /** A directory without free space, which is a fault only if the volume should be writable. */
    FULL_DIRECTORY,
    BLOCK_DEVICE,
    READ_ONLY_BLOCK_DEVICE,
    FILE
  }

  /** The empty finding: both reports are healthy, and it has no mount and no device. */
  static final Finding NOTHING = of(HEALTHY);

  static Finding of(VolumeHealthReport mountReport) {
    return of(mountReport, Content.NOT_SEEN);
  }

  static Finding of(VolumeHealthReport mountReport, Content content) {
    return new Finding(
        mountReport, content, /* mount= */ null, HEALTHY, /* device= */ null, /* isStuck= */ false);
  }

  /** Returns a finding with only a device and its device report. */
  static Finding ofDevice(Device device, VolumeHealthReport deviceReport) {
    return NOTHING.withDevice(device, deviceReport);
  }

  /** Returns a finding with only the reason why the device could not be found. */
  static Finding ofUnknownDevice(VolumeHealthReport deviceReport) {
    return NOTHING.withDevice(/* newDevice= */ null, deviceReport);
  }

  Finding withContent(Content newContent) {
    return new Finding(mountReport, newContent, mount, deviceReport, device, isStuck);
  }

  Finding withMount(Mount newMount) {
    return new Finding(mountReport, content, newMount, deviceReport, device, isStuck);
  }

  /** Sets the device under the path, and replaces the device report. */
  Finding withDevice(@Nullable Device newDevice, VolumeHealthReport newReport) {
    return new Finding(mountReport, content, mount, newReport, newDevice, isStuck);
  }

  /**
   * Joins this finding of a file system with the finding of the device check below it. The result
   * gets that check's device, and both reports of that check together become the device report. All
   * other components, including {@link #isStuck}, remain those of this finding.
   */
  Finding onTopOf(Finding ofDeviceCheck) {
    return withDevice(ofDeviceCheck.device(), ofDeviceCheck.report());
  }

  /** Adds the conditions of a report to the mount report. */
  Finding plusMountReport(VolumeHealthReport more) {
    return new Finding(combine(mountReport, more), content, mount, deviceReport, device, isStuck);
  }

  Finding asStuck() {
    return new Finding(mountReport, content, mount, deviceReport, device, /* isStuck= */ true);
  }

  /** The health of the path: the mount report and the device report together. */
  VolumeHealthReport report() {
    return combine(mountReport, deviceReport);
  }

  /** Whether the volume cannot be read now, so that more calls would only fail or hang too. */
  boolean isUnreadable() {
    VolumeHealthReport report = report();
    return report.has(VolumeHealthStatusType.INACCESSIBLE) || MountFault.UNRESPONSIVE.isIn(report);
  }

  /** Converts this finding to a tree of layers, with the file system on top of its device. */
  MountInspection toInspection(Path path) {
    List<StorageLayer> deviceLayers = device == null ? List.of() : List.of(device.toLayer());
    if (mount == null || !hasFileSystemLayer(mount)) {
      return new MountInspection(report(), deviceLayers, isStuck);
    }
    String name = mount.isOnNetwork() ? mount.share() : path.toString();
    String fault =
        mountReport.faults().stream()
            .map(VolumeHealthCondition::message)
            .collect(Collectors.joining("; "));
    var fileSystem = new StorageLayer(name, mount.type(), fault, deviceLayers);
    return new MountInspection(report(), List.of(fileSystem), isStuck);
  }

  /** Whether an inspection shows the file system. It omits tmpfs and devtmpfs, for example. */
  private static boolean hasFileSystemLayer(Mount mount) {
    return mount.isOnDisk() || mount.hasServerOrDaemon();
  }

  /** Combines two reports. A failed check stays visible beside a fault that another check found. */
  private static VolumeHealthReport combine(VolumeHealthReport first, VolumeHealthReport second) {
    if (first.isHealthy()) {
      return second;
    }
    if (second.isHealthy()) {
      return first;
    }
    return VolumeHealthReport.combine(List.of(first, second));
  }
}
