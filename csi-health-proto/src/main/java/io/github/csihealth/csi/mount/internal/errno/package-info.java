/** Classifies the errors of system calls. */
@NullMarked
package io.github.csihealth.csi.mount.internal.errno;

import org.jspecify.annotations.NullMarked;
