package io.github.csihealth.csi.unix.internal.netty;

import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.nio.AbstractNioMessageChannel;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A Netty channel that accepts {@link UnixConnection}s, and deletes its socket when it closes. */
final class UnixListener extends AbstractNioMessageChannel implements ServerChannel {
  private static final ChannelMetadata METADATA = new ChannelMetadata(/* hasDisconnect= */ false);

  private final ChannelConfig config =
      new DefaultChannelConfig(this) {
        // Stops accepting clients. After a failed accept, Netty turns auto-read off for one second,
        // so that a process without free file descriptors does not retry in a busy loop.
        @Override
        protected void autoReadCleared() {
          clearReadPending();
        }
      };

  private final ServerSocketChannel socket;
  private final ChannelGroup connections;

  /** Null until the socket is bound. The event loop writes it, and any thread may read it. */
  private volatile @Nullable UnixDomainSocketAddress bound;

  private UnixListener(ServerSocketChannel socket, ChannelGroup connections) {
    super(/* parent= */ null, socket, SelectionKey.OP_ACCEPT);
    this.socket = socket;
    this.connections = connections;
  }

  /** Opens a listener that adds each accepted connection to the group. */
  static UnixListener open(ChannelGroup connections) {
    try {
      return new UnixListener(ServerSocketChannel.open(StandardProtocolFamily.UNIX), connections);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public ChannelMetadata metadata() {
    return METADATA;
  }

  @Override
  public boolean isActive() {
    return socket.isOpen() && bound != null;
  }

  @Override
  protected @Nullable SocketAddress localAddress0() {
    return bound;
  }

  @Override
  protected @Nullable SocketAddress remoteAddress0() {
    return null;
  }

  @Override
  protected void doBind(SocketAddress address) throws IOException {
    socket.bind(address, NetUtil.SOMAXCONN);
    bound = (UnixDomainSocketAddress) address;
  }

  @Override
  protected int doReadMessages(List<Object> accepted) throws IOException {
    SocketChannel client = socket.accept();
    if (client == null) {
      return 0;
    }
    var connection = new UnixConnection(this, client);
    connections.add(connection);
    accepted.add(connection);
    return 1;
  }

  @Override
  protected void doClose() throws IOException {
    UnixDomainSocketAddress address = bound;
    // Delete the file before closing the socket. Afterwards, it may belong to a new server.
    try (socket) {
      if (address != null) {
        Files.deleteIfExists(address.getPath());
      }
    }
  }

  @Override
  protected boolean doConnect(SocketAddress remote, SocketAddress local) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected void doFinishConnect() {
    throw new UnsupportedOperationException();
  }

  @Override
  protected void doDisconnect() {
    throw new UnsupportedOperationException();
  }

  @Override
  protected boolean doWriteMessage(Object message, ChannelOutboundBuffer pending) {
    throw new UnsupportedOperationException();
  }
}
