/**
 * Helpers that the testkit's packages share: PVC and PV manifests, operations on JSON trees,
 * indexes of stored objects, absolute paths, and reconnecting a channel. Not API; may change in any
 * release.
 *
 * <p>Tests: {@code RealisticObjectsTest}, {@code ReleasedVolumeRealTest}, {@code EachStatusTest},
 * {@code IdleCheckTest} and {@code FakeDriverTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal;

import org.jspecify.annotations.NullMarked;
