/** The mount table, and where the kubelet puts its volumes. */
@NullMarked
package io.github.csihealth.csi.mount.internal.table;

import org.jspecify.annotations.NullMarked;
