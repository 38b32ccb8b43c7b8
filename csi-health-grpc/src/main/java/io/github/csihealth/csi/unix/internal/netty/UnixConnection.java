package io.github.csihealth.csi.unix.internal.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.FileRegion;
import io.netty.channel.nio.AbstractNioByteChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * A Netty channel for a connection on a Unix socket. Netty's own channel works only from 4.1.112
 * on, and the Netty inside an older {@code grpc-netty-shaded} cannot be upgraded.
 */
final class UnixConnection extends AbstractNioByteChannel {
  /**
   * Limits each write, because the JDK for Windows splits a larger write into parts. If the socket
   * takes only some bytes of one part, the JDK continues with the next part, so the remaining bytes
   * are lost.
   */
  private static final int MAX_BYTES_PER_WRITE = 128 * 1024 - 1;

  private final ChannelConfig config = new DefaultChannelConfig(this);
  private final SocketChannel socket;

  UnixConnection(@Nullable Channel listener, SocketChannel socket) {
    super(listener, socket);
    this.socket = socket;
  }

  static UnixConnection open() {
    try {
      return new UnixConnection(
          /* listener= */ null, SocketChannel.open(StandardProtocolFamily.UNIX));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public boolean isActive() {
    return socket.isOpen() && socket.isConnected();
  }

  @Override
  protected @Nullable SocketAddress localAddress0() {
    try {
      return socket.getLocalAddress();
    } catch (IOException closed) {
      return null;
    }
  }

  @Override
  protected @Nullable SocketAddress remoteAddress0() {
    try {
      return socket.getRemoteAddress();
    } catch (IOException closed) {
      return null;
    }
  }

  @Override
  @SuppressWarnings("deprecation") // Deprecated in Netty 4.2, but its successor is not in 4.1.
  protected boolean doConnect(SocketAddress remote, @Nullable SocketAddress local)
      throws IOException {
    boolean isConnected = socket.connect(remote);
    if (!isConnected) {
      selectionKey().interestOps(SelectionKey.OP_CONNECT);
    }
    return isConnected;
  }

  @Override
  protected void doFinishConnect() throws IOException {
    socket.finishConnect();
  }

  @Override
  protected int doReadBytes(ByteBuf buffer) throws IOException {
    unsafe().recvBufAllocHandle().attemptedBytesRead(buffer.writableBytes());
    return buffer.writeBytes(socket, buffer.writableBytes());
  }

  /**
   * Writes as many pending frames as one system call takes. Netty calls this method again for any
   * rest, once the socket is writable.
   *
   * <p>The superclass must not write that rest. Netty caches the result of {@code nioBuffers}, and
   * the superclass does not advance those buffers, so the next call would send its bytes again.
   */
  @Override
  protected void doWrite(ChannelOutboundBuffer pending) throws IOException {
    ByteBuffer[] buffers = pending.nioBuffers(Integer.MAX_VALUE, MAX_BYTES_PER_WRITE);
    pending.removeBytes(socket.write(buffers, 0, pending.nioBufferCount()));
    if (pending.isEmpty()) {
      clearOpWrite();
    } else {
      setOpWrite();
    }
  }

  @Override
  protected void doClose() throws Exception {
    super.doClose();
    socket.close();
  }

  @Override
  protected void doDisconnect() throws Exception {
    doClose();
  }

  @Override
  protected ChannelFuture shutdownInput() {
    return close();
  }

  @Override
  protected void doBind(SocketAddress local) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected int doWriteBytes(ByteBuf buffer) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected long doWriteFileRegion(FileRegion region) {
    throw new UnsupportedOperationException();
  }
}
