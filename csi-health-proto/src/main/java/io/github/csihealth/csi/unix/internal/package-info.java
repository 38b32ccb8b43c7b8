/** What Unix sockets need from a gRPC transport. Not API. */
@NullMarked
package io.github.csihealth.csi.unix.internal;

import org.jspecify.annotations.NullMarked;
