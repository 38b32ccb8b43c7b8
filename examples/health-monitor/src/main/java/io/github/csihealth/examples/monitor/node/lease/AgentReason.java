package io.github.csihealth.examples.monitor.node.lease;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;

/** The reasons that the node agent adds to those of the mount checks. */
public enum AgentReason {
  /** A running container holds a mount that the host has replaced. */
  RESTART_REQUIRED("PodRestartRequired"),
  /** The containers still have the volume, but the host has lost its mount. */
  HOST_MOUNT_MISSING("HostMountMissing"),
  /** A sandboxed runtime has mounted the volume where the agent cannot see it. */
  IN_GUEST("MountedInGuest"),
  /** A FUSE mount is waiting for its daemon, which is a container of the pod. */
  STARTING("MountStarting"),
  /** The pod should have terminated long ago, and the volume is still mounted. */
  UNMOUNT_STUCK("UnmountStuck"),
  /** The pod cannot start, because the kubelet has not been able to mount the volume. */
  MOUNT_FAILED("MountFailed"),
  /** The pod waits for another pod or node to release the volume. */
  IN_USE("VolumeInUse"),
  /** A flag excludes the volume. */
  EXCLUDED("Excluded");

  private final String reason;

  AgentReason(String reason) {
    this.reason = reason;
  }

  public String reason() {
    return reason;
  }

  /** Whether a condition has this reason. */
  public boolean matches(VolumeHealthCondition condition) {
    return condition.reason().equals(reason);
  }

  public VolumeHealthCondition condition(VolumeHealthStatusType status, String message) {
    return new VolumeHealthCondition(status, reason, message);
  }
}
