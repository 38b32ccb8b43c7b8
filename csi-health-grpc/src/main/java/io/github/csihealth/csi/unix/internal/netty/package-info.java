/**
 * Unix sockets on Netty. Not API.
 *
 * <p>The build copies this package with the imports of {@code grpc-netty-shaded}, and the testkit
 * embeds another copy. It has its own two socket channels, because Netty's own channels work only
 * from 4.1.112 on, and a shaded Netty cannot be upgraded.
 */
@NullMarked
package io.github.csihealth.csi.unix.internal.netty;

import org.jspecify.annotations.NullMarked;
