/**
 * Runs a driver's code, which may hang, on a limited number of threads and for a limited time. Not
 * API; may change in any release.
 *
 * <p>Tests: {@code SharedCallsTest}, {@code HungSourceTest} and {@code HealthServiceTest}. {@code
 * CombinedSourceExecutorTest} is in csi-health-mount.
 */
@NullMarked
package io.github.csihealth.csi.internal.calls;

import org.jspecify.annotations.NullMarked;
