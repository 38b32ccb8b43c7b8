package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;

/**
 * The conditions that {@link MountHealth} reports. Their reasons are stable. This enum never gains
 * a constant, so further reasons are in {@link MountReasons}. No condition has the status {@code
 * DataLoss}, because a node cannot know which data the backend still has.
 */
public enum MountFault {
  /** The directory exists, but nothing is mounted on it, or only the node's staging directory. */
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
  /** The kernel has shut the file system down. */
  SHUT_DOWN(INACCESSIBLE, "FilesystemShutDown"),
  /** The root directory fails with an I/O error. */
  UNREADABLE(INACCESSIBLE, "FilesystemUnreadable"),
  /** The volume should be writable, but the kernel or the server has made it read-only. */
  READ_ONLY(DEGRADED, "FilesystemReadOnly"),
  /** The file system has recorded errors, or fails in a way that no other constant covers. */
  ERRORS(DEGRADED, "FilesystemErrors"),
  /** There is no usable space left. */
  FULL(DEGRADED, "VolumeFull"),
  /** The write probe could not create, write or sync its file. */
  WRITE_FAILED(DEGRADED, "WriteProbeFailed"),
  /** The device behind a raw block volume or a file system is gone. */
  DEVICE_MISSING(INACCESSIBLE, "BlockDeviceMissing"),
  /** The device is offline, or reading it fails. */
  DEVICE_UNREADABLE(INACCESSIBLE, "BlockDeviceUnreadable"),
  /** The path does not exist, so the health is unknown. */
  PATH_NOT_FOUND(UNKNOWN, "PathNotFound"),
  /** A check could not run, for example for lack of permission, so the health is unknown. */
  CHECK_FAILED(UNKNOWN, "MountCheckFailed"),
  /** The server or FUSE daemon denies access that it allowed before, as after a client eviction. */
  ACCESS_LOST(INACCESSIBLE, "MountAccessLost"),
  /** A path of a multipath device is down, and another one works. */
  PATH_DOWN(DEGRADED, "StoragePathDown"),
  /** An MD, LVM or btrfs array has lost redundancy, or a DRBD device its local disk. */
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
    return (status == UNKNOWN ? report.unknownConditions() : report.conditions())
        .stream().anyMatch(condition -> condition.reason().equals(reason));
  }

  /** Returns a report whose only condition is this fault, with the given message. */
  public VolumeHealthReport report(String message) {
    return VolumeHealthReport.of(new VolumeHealthCondition(status, reason, message));
  }
}
