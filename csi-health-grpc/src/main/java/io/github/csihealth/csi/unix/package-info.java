/**
 * Runs gRPC over the Unix sockets that CSI drivers listen on, without native libraries.
 *
 * <h2>Entry points</h2>
 *
 * <ul>
 *   <li>To connect to a driver, use {@link io.github.csihealth.csi.unix.UnixChannel}.
 *   <li>To serve a driver, use {@link io.github.csihealth.csi.unix.UnixServer}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link io.github.csihealth.csi.unix.UnixEndpoint} is the address of a socket, such as {@code
 * unix:///csi/csi.sock}.
 *
 * <h2>Dependencies and logging</h2>
 *
 * <p>Add {@code io.grpc:grpc-netty} or {@code grpc-netty-shaded}, 1.75 or later, to your build. No
 * other package needs them. A test that has neither uses the transport inside the testkit.
 *
 * <p>At level DEBUG, the logger {@code io.grpc.netty} prints all messages with their secrets. Keep
 * it at INFO or above.
 */
@NullMarked
package io.github.csihealth.csi.unix;

import org.jspecify.annotations.NullMarked;
