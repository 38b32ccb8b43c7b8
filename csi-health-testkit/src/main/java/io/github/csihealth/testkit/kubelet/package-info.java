/**
 * A fake kubelet, for testing what Kubernetes stores for the health that a driver reports.
 *
 * <h2>Where to start</h2>
 *
 * <p>To poll a driver and store its health in pods and a CSINode, use {@link FakeKubelet}.
 *
 * <h2>Values</h2>
 *
 * <p>{@link FakeKubelet.Problem} explains why health was not stored as reported.
 */
@NullMarked
package io.github.csihealth.testkit.kubelet;

import org.jspecify.annotations.NullMarked;
