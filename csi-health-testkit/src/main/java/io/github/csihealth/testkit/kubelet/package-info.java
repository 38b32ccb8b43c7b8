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
 *
 * <h2>Advanced</h2>
 *
 * <p>To connect the kubelet to a real API server, implement {@link FakeKubelet.ApiServer}, which
 * sends each {@link FakeKubelet.Request}.
 */
@NullMarked
package io.github.csihealth.testkit.kubelet;

import org.jspecify.annotations.NullMarked;
