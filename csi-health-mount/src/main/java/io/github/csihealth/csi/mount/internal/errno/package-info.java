/** Classifies the errors of system calls. Not API; may change in any release. */
@NullMarked
package io.github.csihealth.csi.mount.internal.errno;

import org.jspecify.annotations.NullMarked;
