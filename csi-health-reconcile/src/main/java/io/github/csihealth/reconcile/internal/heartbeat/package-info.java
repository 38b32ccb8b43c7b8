/**
 * The content of a heartbeat Lease, and what it proves about a PVC. Not API; may change in any
 * release.
 *
 * <p>Tests: {@code LeaseEvidenceTest}, {@code HeartbeatLeaseTest} and {@code FreshnessTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.heartbeat;
