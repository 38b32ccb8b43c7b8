/**
 * Patching one object until it stores its desired health, despite stale copies and failed or undone
 * writes. The rate limit for messages is here too. Not API; may change in any release.
 *
 * <p>Tests: {@code WriteRetryTest}, {@code WriteInFlightTest}, {@code WriteConflictTest}, {@code
 * ClaimHealthWriterTest} and {@code NodeHealthControllerTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.write;
