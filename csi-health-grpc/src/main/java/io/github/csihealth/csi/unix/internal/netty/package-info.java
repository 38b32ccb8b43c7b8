/**
 * Unix sockets on Netty. Not API.
 *
 * <p>The build copies this package with the imports of {@code grpc-netty-shaded}, and the testkit
 * embeds another copy.
 */
@NullMarked
package io.github.csihealth.csi.unix.internal.netty;

import org.jspecify.annotations.NullMarked;
