/**
 * The calls of a poll: which to make, in what order, and what their results prove. Not API; may
 * change in any release.
 */
@NullMarked
package io.github.csihealth.csi.internal.poll;

import org.jspecify.annotations.NullMarked;
