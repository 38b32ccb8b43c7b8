/**
 * Finds secrets in texts, and masks them. Not API; may change in any release.
 *
 * <p>Tests: {@code RedactedTextSearchTest}, {@code HealthPollerSecretsTest} and {@code
 * DriverSecretsTest}.
 */
@NullMarked
package io.github.csihealth.csi.internal.redact;

import org.jspecify.annotations.NullMarked;
