package io.github.csihealth.csi.mount;

/**
 * What a volume is meant for, as its pod or its {@code NodePublishVolume} request says.
 *
 * @see MountHealth#withAccess
 */
public enum VolumeAccess {
  /** It must accept writes, so a read-only mount is a fault. */
  READ_WRITE,
  /** It is only read, so it is never full and never probed, however it is mounted. */
  READ_ONLY,
  /** The mount's options decide. */
  AS_MOUNTED
}
