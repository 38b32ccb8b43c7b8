package example;

import io.github.csihealth.csi.unix.internal.shaded.ShadedTransport;

/** The transport for {@code grpc-netty-shaded}. */
public class ShadedInteropTest extends UnixInterop {
  public ShadedInteropTest() {
    super(new ShadedTransport("interop", /* threads= */ 2));
  }
}
