/**
 * The mount table, and where the kubelet puts its volumes. Not API; may change in any release.
 *
 * <p>Tests: {@code MountHealthTest}, {@code MountHealthRequestTest} and {@code PathResolverTest}.
 */
@NullMarked
package io.github.csihealth.csi.mount.internal.table;

import org.jspecify.annotations.NullMarked;
