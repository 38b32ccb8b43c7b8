package example;

import static org.junit.Assert.assertEquals;

import io.github.csihealth.csi.unix.internal.Transport;
import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import io.grpc.testing.integration.AbstractInteropTest;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import org.junit.After;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;

/**
 * Runs the suite with one of our transports at both ends. It uses their builders, because the suite
 * sets options that {@code UnixServer} and {@code UnixChannel} do not have.
 */
public abstract class UnixInterop extends AbstractInteropTest {
  @Rule public final TemporaryFolder folder = new TemporaryFolder();

  private final Transport transport;

  UnixInterop(Transport transport) {
    this.transport = transport;
  }

  private UnixDomainSocketAddress address(String name) {
    return UnixDomainSocketAddress.of(folder.getRoot().toPath().resolve(name));
  }

  @Override
  protected ServerBuilder<?> getServerBuilder() {
    return transport.serverOn(address("grpc")).maxInboundMessageSize(MAX_MESSAGE_SIZE);
  }

  @Override
  protected ManagedChannelBuilder<?> createChannelBuilder() {
    return transport
        .channelTo(address("grpc"))
        .usePlaintext()
        .overrideAuthority("localhost")
        .maxInboundMessageSize(MAX_MESSAGE_SIZE);
  }

  @Override
  protected boolean metricsExpected() {
    return false;
  }

  @After
  @Override
  public void tearDown() {
    super.tearDown();
    transport.stop();
  }

  /**
   * The POM preloads {@code src/test/c/small-buffers.c}, which shrinks the send buffer of Unix
   * sockets. With Linux's usual buffers, the suite would miss a bug in partial writes.
   */
  @Test
  public void socketsHaveSmallBuffers() throws IOException {
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address("own"));
        var client = SocketChannel.open(listener.getLocalAddress());
        var server = listener.accept()) {
      assertEquals(4096, (int) client.getOption(StandardSocketOptions.SO_SNDBUF));
      assertEquals(4096, (int) server.getOption(StandardSocketOptions.SO_SNDBUF));
    }
  }
}
