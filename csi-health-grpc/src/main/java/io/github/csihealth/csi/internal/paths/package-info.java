/**
 * The rule on absolute paths, which endpoints and volume paths share. Not API.
 *
 * <p>Tests: {@code UnixEndpointTest}, {@code HealthServiceTest} and {@code HealthResponsesTest}.
 */
@NullMarked
package io.github.csihealth.csi.internal.paths;

import org.jspecify.annotations.NullMarked;
