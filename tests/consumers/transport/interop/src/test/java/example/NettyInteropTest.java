package example;

import io.github.csihealth.csi.unix.internal.netty.NettyTransport;

/** The transport for {@code grpc-netty}. */
public class NettyInteropTest extends UnixInterop {
  public NettyInteropTest() {
    super(new NettyTransport("interop", /* threads= */ 2));
  }
}
