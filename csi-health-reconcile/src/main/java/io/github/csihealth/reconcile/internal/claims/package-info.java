/**
 * PVCs: their binding, status or annotation, the feature gate, publishing the heartbeat, and
 * warnings about the setup. Not API; may change in any release.
 *
 * <p>Tests: {@code ClaimHealthWriterTest}, {@code AnnotationsTest}, {@code ExplicitHealthTest},
 * {@code FeatureGateTest}, {@code AdmissionTest}, {@code ClientThatDropsHealthTest}, {@code
 * ControllerWritesTest}, {@code ControllerSnapshotTest}, {@code CleanupTest}, {@code
 * HeartbeatLeaseTest}, {@code ObjectLifetimeTest} and {@code SetupCheckTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.claims;
