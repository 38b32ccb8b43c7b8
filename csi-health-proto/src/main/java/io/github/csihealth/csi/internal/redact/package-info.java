/** Finds secrets in texts, and masks them. */
@NullMarked
package io.github.csihealth.csi.internal.redact;

import org.jspecify.annotations.NullMarked;
