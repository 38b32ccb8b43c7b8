package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;

/**
 * The conditions that {@link MountHealth} reports. Their reasons are stable. Later versions may add
 * faults. No condition has the status {@code DataLoss}, because a node cannot know which data the
 * backend still has.
 */
public enum MountFault {
  /**
   * The directory exists, but nothing is mounted on it, or only the node's staging directory, so
   * that the pod writes to the node's disk. A bind mount of any other host directory is healthy. Of
   * stacked mounts, the top one counts.
   */
  MISSING(INACCESSIBLE, "MountMissing"),
  /** The server no longer recognizes the file handle (ESTALE). */
  STALE(INACCESSIBLE, "MountStale"),
  /** The FUSE daemon or the server is gone (ENOTCONN and similar errors). */
  DISCONNECTED(INACCESSIBLE, "MountDisconnected"),
  /** A system call has not returned within the timeout, or the device's I/O is stuck. */
  UNRESPONSIVE(DEGRADED, "MountUnresponsive"),
  /** Reads still hang a minute after the volume became {@link #UNRESPONSIVE}. */
  HUNG(INACCESSIBLE, "MountHung"),
  /** The directory of a bind mount, the target of a symbolic link, or a share was deleted. */
  SOURCE_DELETED(INACCESSIBLE, "MountSourceDeleted"),
  /** A bind-mounted file was replaced or deleted, and the mount keeps its old content. */
  SOURCE_REPLACED(DEGRADED, "MountSourceReplaced"),
  /** The kernel has shut the file system down. */
  SHUT_DOWN(INACCESSIBLE, "FilesystemShutDown"),
  /** The root directory fails with an I/O error. */
  UNREADABLE(INACCESSIBLE, "FilesystemUnreadable"),
  /** The volume should be writable, but the kernel or the server has made it read-only. */
  READ_ONLY(DEGRADED, "FilesystemReadOnly"),
  /**
   * The file system has recorded errors since the last fsck, or fails in a way that no other
   * constant covers. On Linux 6.1, this is the only sign that ext4 has turned read-only.
   */
  ERRORS(DEGRADED, "FilesystemErrors"),
  /**
   * The usable space is below both 2 MiB and 1%. A read-only volume and the FUSE client of an
   * object store are never full.
   */
  FULL(DEGRADED, "VolumeFull"),
  /** The write probe could not create, write or sync its file. */
  WRITE_FAILED(DEGRADED, "WriteProbeFailed"),
  /** The device behind a raw block volume or a file system is gone, or the path is a plain file. */
  DEVICE_MISSING(INACCESSIBLE, "BlockDeviceMissing"),
  /** The device is offline, or reading it fails. */
  DEVICE_UNREADABLE(INACCESSIBLE, "BlockDeviceUnreadable"),
  /** The path does not exist, so the health is unknown. */
  PATH_NOT_FOUND(UNKNOWN, "PathNotFound"),
  /**
   * A check could not run, for example for lack of permission, so the health is unknown. That may
   * also be the driver's own check, which {@link MountHealth#and} adds.
   */
  CHECK_FAILED(UNKNOWN, "MountCheckFailed"),
  /**
   * The server or FUSE daemon denies access that it allowed before, as after a client eviction.
   *
   * <p>A user without permission gets the same error, so it is a fault only if the same call worked
   * before, and the directory's owner and mode have not changed. NFS root squash never is. An
   * instance remembers that for up to 10,000 volumes, each while it stays mounted. A new one
   * reports a mount that denies even {@code stat} as unknown.
   */
  ACCESS_LOST(INACCESSIBLE, "MountAccessLost"),
  /** A path of a multipath device is down, and another one works. */
  PATH_DOWN(DEGRADED, "StoragePathDown"),
  /**
   * An MD, LVM or btrfs array has lost redundancy or is rebuilding, or a DRBD device has lost its
   * local disk. A RAID check is no fault.
   */
  RAID_DEGRADED(DEGRADED, "RaidDegraded"),
  /** One of several devices that each hold a part of the volume, such as an LVM PV, is down. */
  MEMBER_FAILED(DEGRADED, "MemberDeviceFailed");

  private final VolumeHealthStatusType status;
  private final String reason;

  MountFault(VolumeHealthStatusType status, String reason) {
    this.status = status;
    this.reason = reason;
  }

  /** Returns the reason of the condition, such as {@code MountMissing}. */
  public String reason() {
    return reason;
  }

  /** Returns whether the report has a condition with this fault's reason. */
  public boolean isIn(VolumeHealthReport report) {
    var conditions = status == UNKNOWN ? report.unknownConditions() : report.faults();
    return conditions.stream().anyMatch(condition -> condition.reason().equals(reason));
  }

  /** Returns a report whose only condition is this fault, with the given message. */
  public VolumeHealthReport report(String message) {
    return VolumeHealthReport.of(new VolumeHealthCondition(status, reason, message));
  }
}
