package io.github.csihealth.csi.unix.internal.netty;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.github.csihealth.csi.unix.internal.Transport;
import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs gRPC's Netty transport on the JDK's Unix sockets. */
public final class NettyTransport implements Transport {
  /** The connections that a server has accepted, for {@link #disconnect}. */
  private final ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

  private final EventLoopGroup eventLoops;

  @SuppressWarnings("deprecation") // Deprecated in Netty 4.2, but its successor is not in 4.1.
  public NettyTransport(String name, int threads) {
    requireWorkingChannels();
    eventLoops = new NioEventLoopGroup(threads, new DefaultThreadFactory(name, /* daemon= */ true));
  }

  /**
   * Throws a {@link LinkageError} on the Netty of gRPC before 1.75. There, {@code parent} has
   * another return type and fails for each accepted connection, so a server would serve no client.
   */
  private static void requireWorkingChannels() {
    Function<NioDomainSocketChannel, ServerChannel> _ = NioDomainSocketChannel::parent;
  }

  @Override
  public ManagedChannelBuilder<?> channelTo(UnixDomainSocketAddress address) {
    return NettyChannelBuilder.forAddress(address)
        .channelFactory(NioDomainSocketChannel::new, UnixDomainSocketAddress.class)
        // Null removes the option that gRPC sets. Netty would warn that Unix sockets lack it.
        .withOption(ChannelOption.SO_KEEPALIVE, null)
        .eventLoopGroup(eventLoops);
  }

  @Override
  public ServerBuilder<?> serverOn(UnixDomainSocketAddress address) {
    return NettyServerBuilder.forAddress(address)
        .channelFactory(this::newListener)
        .withChildOption(ChannelOption.SO_KEEPALIVE, null)
        .bossEventLoopGroup(eventLoops)
        .workerEventLoopGroup(eventLoops);
  }

  /** Returns a listener that adds each accepted connection to {@link #connections}. */
  private ServerChannel newListener() {
    var listener = new NioServerDomainSocketChannel();
    listener
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                connections.add((Channel) accepted);
                context.fireChannelRead(accepted);
              }
            });
    return listener;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // Clients of a Unix socket have equal addresses.
  public void disconnect(@Nullable SocketAddress peer) {
    for (Channel connection : connections) {
      // Closing at the first handler bypasses the HTTP/2 handler, which would send GOAWAY and wait.
      ChannelHandlerContext first = connection.pipeline().firstContext();
      if (connection.remoteAddress() == peer && first != null) {
        var _ = first.close();
      }
    }
  }

  @Override
  public void stop() {
    eventLoops
        .shutdownGracefully(/* quietPeriod= */ 0, SHUTDOWN_TIMEOUT_SECONDS, SECONDS)
        .awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, SECONDS);
  }
}
