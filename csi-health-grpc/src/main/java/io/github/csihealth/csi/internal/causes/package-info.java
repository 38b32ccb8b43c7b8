/**
 * Reads the causes of exceptions that a user's code may have thrown. Not API.
 *
 * <p>Tests: {@code LoopOfCausesTest}.
 */
@NullMarked
package io.github.csihealth.csi.internal.causes;

import org.jspecify.annotations.NullMarked;
