/**
 * A fake CSI driver that serves real gRPC on a Unix socket, for testing code that polls health.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To start a driver and set the health that it reports, use {@link FakeDriver}.
 *   <li>To make an RPC fail, hang or return garbage, pass a {@link DriverFault} to {@link
 *       FakeDriver#failNext} or {@link FakeDriver#fail}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link CsiMethods} has the descriptors that identify RPCs.
 */
@NullMarked
package io.github.csihealth.testkit.driver;

import org.jspecify.annotations.NullMarked;
