package io.github.csihealth.examples.monitor.status.inventory;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import java.util.Map;
import java.util.stream.Stream;

/** What to do about the reasons that this project defines. Drivers document their own. */
public final class NextSteps {

  private static final String POD_DATA_WARNING =
      " Deleting a pod destroys its emptyDir and ephemeral volumes.";

  private static final String WORKLOAD_DATA_WARNING =
      POD_DATA_WARNING + " Scaling down a StatefulSet with whenScaled: Delete destroys its PVCs.";

  static final String IF_NODE_IS_LOST =
      " If a lost node still holds the volume, make sure that the node is off, and delete its Node or taint it with node.kubernetes.io/out-of-service. That deletes its pods."
          + POD_DATA_WARNING;

  /**
   * The advice for a dead mount that survives its pod. The pods of a node share the staging mount,
   * which the kubelet keeps while one of them is left.
   */
  private static final String IF_STILL_DEAD =
      " If the new pod gets the same dead mount, stop all pods of the volume on that node until it is unstaged, or move them to another node."
          + WORKLOAD_DATA_WARNING;

  private static final String RESTORE_VOLUME =
      "Check whether the volume was deleted on the backend, and restore it.";

  private static final Map<String, String> BY_REASON =
      ImmutableMap.<String, String>builder()
          .putAll(
              Stream.of(MountFault.values())
                  .collect(ImmutableMap.toImmutableMap(MountFault::reason, NextSteps::of)))
          .put(
              AgentReason.RESTART_REQUIRED.reason(),
              "Copy out anything that the pod wrote to the node's disk instead of the volume. Then delete the pod, or restart its containers, so that they get the new mount."
                  + POD_DATA_WARNING)
          .put(
              AgentReason.HOST_MOUNT_MISSING.reason(),
              "Recreate the pod before a container restarts onto the empty directory."
                  + POD_DATA_WARNING)
          .put(
              AgentReason.UNMOUNT_STUCK.reason(),
              "Read the logs of the kubelet and the driver's node plugin, and restore the backend or unmount the volume by force, which loses unwritten data.")
          .put(
              AgentReason.MOUNT_FAILED.reason(),
              "Read the pod's Events with kubectl describe, and repair the backend or the driver. The kubelet keeps retrying."
                  + IF_NODE_IS_LOST)
          .put(Condition.NOT_FOUND, RESTORE_VOLUME)
          .put(Condition.NOT_FOUND_EVENT, RESTORE_VOLUME)
          .put(
              "VolumeConditionAbnormal",
              "Read the driver's message and log; it does not say how severe this is.")
          .put(
              "AllStoragePathsDown",
              "Cordon the node, and check its storage network and the backend.")
          .buildOrThrow();

  private NextSteps() {}

  /** Returns the next step for a reason; empty if this project does not define the reason. */
  public static String of(String reason) {
    return BY_REASON.getOrDefault(reason, "");
  }

  private static String of(MountFault fault) {
    return switch (fault) {
      case MISSING ->
          "Save what the pod has written meanwhile, then recreate the pod so that the driver mounts the volume again."
              + POD_DATA_WARNING;
      case STALE, ACCESS_LOST ->
          "Check the export and the node's access on the server, then recreate the pod."
              + IF_STILL_DEAD;
      case DISCONNECTED ->
          "Check the driver's node plugin and the server, then recreate the pod." + IF_STILL_DEAD;
      case UNRESPONSIVE, HUNG -> "Check the server or array, and the node's storage network.";
      case SOURCE_DELETED ->
          "Restore the deleted directory or share, then recreate the pod." + IF_STILL_DEAD;
      case SOURCE_REPLACED ->
          "Restart the container if it needs the new content. A subPath never receives updates.";
      case SHUT_DOWN, UNREADABLE, ERRORS, READ_ONLY ->
          "Read the node's kernel log. Stop the pod, and take a snapshot, because a repair can discard files. Then repair the disk or file system before it is mounted again."
              + WORKLOAD_DATA_WARNING;
      case FULL -> "Expand the PVC, or delete data that you no longer need.";
      case WRITE_FAILED -> "Check the thin pool, inodes, quotas and write protection.";
      case DEVICE_MISSING, DEVICE_UNREADABLE ->
          "Check that the disk is attached and online, then recreate the pod." + IF_STILL_DEAD;
      case PATH_DOWN, RAID_DEGRADED, MEMBER_FAILED ->
          "Run health-monitor check on the node, and restore the path or disk that it names.";
      case PATH_NOT_FOUND, CHECK_FAILED -> "Read the log of the node agent or the driver.";
    };
  }
}
