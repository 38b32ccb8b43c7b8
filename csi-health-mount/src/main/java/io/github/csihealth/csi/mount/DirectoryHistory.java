package io.github.csihealth.csi.mount;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What earlier checks of a volume's directory have shown. It is needed because the same error is a
 * fault in a call that worked before, and a missing permission in a call that never did.
 *
 * <p>The watchdog's threads and the callers of the checks use it concurrently, without a lock.
 */
final class DirectoryHistory {

  private volatile boolean hasStatWorked;
  private volatile boolean hasStatfsWorked;
  private volatile boolean hadLinks;
  private volatile boolean wasMountedWritable;

  /** The owner and mode of the directory at the last stat. */
  private volatile Map<String, Object> permissions = Map.of();

  /** The {@link #permissions} at the last successful open; null if there was none. */
  private volatile @Nullable Map<String, Object> permissionsAtOpen;

  /** The {@link #permissions} at the last successful write probe; null if there was none. */
  private volatile @Nullable Map<String, Object> permissionsAtWrite;

  private final CapacityReader capacityReader = new CapacityReader();

  /** Records a successful stat, with the owner and mode that it has returned. */
  void recordStat(Map<String, Object> currentPermissions) {
    permissions = currentPermissions;
    hasStatWorked = true;
  }

  boolean hasStatWorked() {
    return hasStatWorked;
  }

  void recordLinks(boolean hasLinks) {
    hadLinks = hasLinks;
  }

  /** Whether the last recorded link count was above 0. It is recorded only on FUSE. */
  boolean hadLinks() {
    return hadLinks;
  }

  void recordOpen() {
    permissionsAtOpen = permissions;
  }

  /**
   * Whether an open has worked, and the directory still has the owner and mode that it had then.
   */
  boolean wasOpenedWithSamePermissions() {
    return permissions.equals(permissionsAtOpen);
  }

  void recordWrite() {
    permissionsAtWrite = permissions;
  }

  boolean hasWriteWorked() {
    return permissionsAtWrite != null;
  }

  /**
   * Whether a write has worked, and the directory still has the owner and mode that it had then.
   */
  boolean wasWrittenWithSamePermissions() {
    return permissions.equals(permissionsAtWrite);
  }

  void recordStatfs() {
    hasStatfsWorked = true;
  }

  boolean hasStatfsWorked() {
    return hasStatfsWorked;
  }

  void recordMountedWritable() {
    wasMountedWritable = true;
  }

  /** Whether any check has seen both the mount and its superblock read-write. */
  boolean wasMountedWritable() {
    return wasMountedWritable;
  }

  CapacityReader capacityReader() {
    return capacityReader;
  }
}
