/**
 * What Unix sockets need from a gRPC transport. Not API.
 *
 * <p>Tests: {@code TransportsTest} and {@code UnixSocketsTest}.
 */
@NullMarked
package io.github.csihealth.csi.unix.internal;

import org.jspecify.annotations.NullMarked;
