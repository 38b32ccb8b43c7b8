package io.github.csihealth.csi.unix.internal.netty;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.unix.ShortTempDir;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the channels that {@link NettyTransport} uses against plain sockets, without gRPC. */
@Timeout(600)
@SuppressWarnings({
  "deprecation", // NioEventLoopGroup, which NettyTransport uses too.
  "try" // One test opens a client and never uses it.
})
class NettyChannelsTest {
  private static final int SEND_BUFFER_BYTES = 4096;
  private static final int FRAME_BYTES = 50_000;

  private final EventLoopGroup eventLoop = new NioEventLoopGroup(1);
  private final BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
  private UnixDomainSocketAddress address;

  @BeforeEach
  void chooseAddress(@TempDir(factory = ShortTempDir.class) Path directory) {
    address = UnixDomainSocketAddress.of(directory.resolve("csi.sock"));
  }

  @AfterEach
  void closeChannels() throws InterruptedException {
    eventLoop.shutdownGracefully(0, 0, MILLISECONDS).sync();
  }

  @Test
  void aSlowServerReceivesEachByteOnce() throws Exception {
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address)) {
      var client = new NioDomainSocketChannel();
      eventLoop.register(client).sync();
      client.connect(address).sync();
      try (var server = listener.accept()) {
        assertArrivesIntact(client, server);
        assertFlushesAtOnce(client);
      }
    }
  }

  @Test
  void aSlowClientReceivesEachByteOnce() throws Exception {
    listen();
    try (var client = SocketChannel.open(address)) {
      Channel server = accepted.take();
      assertArrivesIntact(server, client);
      assertFlushesAtOnce(server);
    }
  }

  /** Netty pauses a listener after a failed accept, as when no file descriptor is free. */
  @Test
  void aPausedListenerAcceptsNoClient() throws Exception {
    Channel listener = listen();
    runEventLoop();
    eventLoop.submit(() -> listener.config().setAutoRead(false)).sync();
    try (var client = SocketChannel.open(address)) {
      runEventLoop();
      assertThat(accepted).isEmpty();

      listener.config().setAutoRead(true);
      assertThat(accepted.take().isActive()).isTrue();
    }
  }

  /** Sends random frames through a socket buffer that is much smaller than a frame. */
  private void assertArrivesIntact(Channel writer, SocketChannel reader) throws Exception {
    assertThat(writer.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES)).isTrue();
    reader.configureBlocking(false);
    var sent = new byte[20 * FRAME_BYTES];
    new Random(1).nextBytes(sent);
    var received = ByteBuffer.allocate(sent.length);

    // The reader runs on the writer's thread. It reads whenever a frame is complete, which frees
    // the socket's buffer in the middle of a flush.
    for (int start = 0; start < sent.length; start += FRAME_BYTES) {
      writer.write(frame(sent, start)).addListener(written -> reader.read(received));
    }
    ChannelFuture end = writer.writeAndFlush(Unpooled.EMPTY_BUFFER);
    while (received.hasRemaining()) {
      assertThat(eventLoop.schedule(() -> reader.read(received), 1, MILLISECONDS).get())
          .as("the bytes read, or -1 at the end of the stream")
          .isNotNegative();
    }

    assertThat(Arrays.mismatch(sent, received.array())).as("the first wrong byte").isEqualTo(-1);
    end.sync();
  }

  /**
   * After its last byte, a writer must stop waiting for a writable socket. Otherwise it would
   * ignore this flush, and spin.
   */
  private void assertFlushesAtOnce(Channel writer) throws Exception {
    runEventLoop();
    assertThat(eventLoop.submit(() -> writer.writeAndFlush(Unpooled.EMPTY_BUFFER).isDone()).get())
        .isTrue();
  }

  /** Returns a frame of two parts, as gRPC joins the header and the body of a message. */
  private static ByteBuf frame(byte[] bytes, int start) {
    int header = 5;
    return Unpooled.wrappedBuffer(
        Unpooled.directBuffer().writeBytes(bytes, start, header),
        Unpooled.directBuffer().writeBytes(bytes, start + header, FRAME_BYTES - header));
  }

  private Channel listen() throws InterruptedException {
    return new ServerBootstrap()
        .group(eventLoop)
        .channel(NioServerDomainSocketChannel.class)
        .childHandler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel connection) {
                accepted.add(connection);
              }
            })
        .bind(address)
        .sync()
        .channel();
  }

  /** Lets the event loop handle each socket that is ready. */
  private void runEventLoop() throws InterruptedException {
    for (int round = 0; round < 5; round++) {
      eventLoop.schedule(() -> {}, 1, MILLISECONDS).sync();
    }
  }
}
