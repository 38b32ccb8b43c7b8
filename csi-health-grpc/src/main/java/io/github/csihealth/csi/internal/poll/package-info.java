/**
 * The calls of a poll: which to make, in what order, and what their results prove. Not API; may
 * change in any release.
 *
 * <p>Tests: {@code HealthPollerTest}, {@code HealthPollerLegacyTest}, {@code HealthPollerLoadTest},
 * {@code HealthPollerCallbacksTest}, {@code HealthPollerProblemTest}, {@code
 * HealthPollerSecretsTest}, {@code ListFallbackTest}, {@code PollerOutageTest}, {@code
 * PollerDeadlinesTest}, {@code MissingVolumesTest}, {@code MissingLegacyVolumesTest}, {@code
 * AuditTest}, {@code CautiousAuditTest}, {@code OutageTimingTest}, {@code PollerSimulationTest},
 * {@code NodeCallsPerVolumeTest} and {@code NodeHealthPollerSecretsTest}. {@code
 * NodeHealthPollerTest} is in the package {@code callers} of csi-health-testkit.
 */
@NullMarked
package io.github.csihealth.csi.internal.poll;

import org.jspecify.annotations.NullMarked;
