/**
 * Checks the mounted file systems and raw block devices of published volumes on Linux.
 *
 * <h2>Entry point</h2>
 *
 * <p>To check a path, or to implement the node health RPCs of a CSI driver, use {@link
 * io.github.csihealth.csi.mount.MountHealth}.
 *
 * <h2>Values</h2>
 *
 * <ul>
 *   <li>{@link io.github.csihealth.csi.mount.MountFault} lists the faults that the checks report,
 *       with their reasons.
 *   <li>{@link io.github.csihealth.csi.mount.VolumeAccess} declares whether a volume should be
 *       writable.
 *   <li>{@link io.github.csihealth.csi.mount.MountInspection} and {@link
 *       io.github.csihealth.csi.mount.StorageLayer} show the devices under a path, and which of
 *       them has failed.
 * </ul>
 *
 * <h2>Advanced</h2>
 *
 * <p>{@link io.github.csihealth.csi.mount.MountEntry} reads the mount table of a process, so that
 * you can compare a container's mounts with the host's.
 */
@CheckReturnValue
@NullMarked
package io.github.csihealth.csi.mount;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
