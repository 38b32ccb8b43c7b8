/**
 * The parts of converting between CSI messages and reports that several packages share. Not API;
 * may change in any release.
 */
@NullMarked
package io.github.csihealth.csi.internal.mapping;

import org.jspecify.annotations.NullMarked;
