/**
 * Block devices: their stack and counters in sysfs, the rules for redundancy, and direct reads. Not
 * API; may change in any release.
 *
 * <p>Tests: {@code DeviceStackTest}, {@code StuckIoTest}, {@code QueuingDevicesTest}, {@code
 * StoragePathsTest} and {@code StorageLayerTest}.
 */
@NullMarked
package io.github.csihealth.csi.mount.internal.device;

import org.jspecify.annotations.NullMarked;
