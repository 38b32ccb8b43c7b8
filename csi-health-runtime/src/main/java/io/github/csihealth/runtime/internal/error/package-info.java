/**
 * The content of an error response. Not API; may change in any release.
 *
 * <p>Tests: {@code ApiExceptionTest} and {@code ResponsesTest}.
 */
@NullMarked
package io.github.csihealth.runtime.internal.error;

import org.jspecify.annotations.NullMarked;
