package io.github.csihealth.csi.mount;

/**
 * Whether a volume should be writable, according to its pod or its {@code NodePublishVolume}
 * request.
 *
 * @see MountHealth#withAccess
 */
public enum VolumeAccess {
  /** The volume must accept writes, so a read-only mount is a fault. */
  READ_WRITE,
  /**
   * The volume is only read. It is never reported full and the write probe skips it, however it is
   * mounted.
   */
  READ_ONLY,
  /** The mount options decide whether the volume should be writable. This is the default. */
  AS_MOUNTED
}
