/**
 * Block devices: their stack and counters in sysfs, the rules for redundancy, and direct reads. Not
 * API; may change in any release.
 */
@NullMarked
package io.github.csihealth.csi.mount.internal.device;

import org.jspecify.annotations.NullMarked;
