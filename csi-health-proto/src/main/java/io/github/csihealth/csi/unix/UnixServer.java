package io.github.csihealth.csi.unix;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.grpc.BindableService;
import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;

/**
 * A gRPC server on a Unix socket, for example for a CSI driver.
 *
 * <pre>{@code
 * UnixServer server = UnixServer.builder(endpoint).service(new MyController()).start();
 * }</pre>
 *
 * <p>The socket's directory must exist. Its permissions and the umask determine which users can
 * connect.
 *
 * <p>Instances are thread-safe.
 */
public final class UnixServer implements AutoCloseable {

  private final UnixEndpoint endpoint;
  private final EventLoops eventLoops;
  private final Server server;

  private UnixServer(UnixEndpoint endpoint, EventLoops eventLoops, Server server) {
    this.endpoint = endpoint;
    this.eventLoops = eventLoops;
    this.server = server;
  }

  /**
   * Returns a builder for a server that listens on this socket.
   *
   * @throws IllegalArgumentException if the path is longer than 106 bytes
   */
  public static Builder builder(UnixEndpoint endpoint) {
    return new Builder(endpoint);
  }

  /** Returns the socket that this server listens on. */
  public UnixEndpoint endpoint() {
    return endpoint;
  }

  /**
   * Abruptly closes the connection that a call arrived on, to simulate a crash of the driver. All
   * calls on that connection fail with {@code UNAVAILABLE}. Other connections are not affected.
   */
  @SuppressWarnings("ReferenceEquality") // Clients of a Unix socket have equal addresses.
  public void disconnect(ServerCall<?, ?> call) {
    SocketAddress peer = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    for (Channel connection : eventLoops.connections) {
      // Not through the handler of HTTP/2, which would send GOAWAY and wait.
      ChannelHandlerContext first = connection.pipeline().firstContext();
      if (connection.remoteAddress() == peer && first != null) {
        ChannelFuture unused = first.close();
      }
    }
  }

  /**
   * Blocks until the server has terminated. The server has only daemon threads, so a driver's
   * process exits unless a thread waits here.
   */
  public void awaitTermination() throws InterruptedException {
    server.awaitTermination();
  }

  /**
   * Shuts the server down gracefully, and blocks until it has stopped. The socket is deleted
   * immediately, so that no new client connects, and running calls may finish. Call it on SIGTERM,
   * so that no mount is left half done:
   *
   * <pre>{@code
   * Runtime.getRuntime().addShutdownHook(new Thread(() -> server.stop(Duration.ofSeconds(20))));
   * server.awaitTermination();
   * }</pre>
   *
   * @param patience how long to wait for running calls before they are canceled
   */
  public void stop(Duration patience) {
    server.shutdown();
    try {
      server.awaitTermination(patience.toNanos(), NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    close();
  }

  /**
   * Shuts the server down immediately: cancels all calls, closes all connections and deletes the
   * socket. To let running calls finish, use {@link #stop}.
   */
  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination(EventLoops.PATIENCE, SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    eventLoops.stop();
  }

  /** Configures and starts a {@link UnixServer}. A builder is not thread-safe. */
  public static final class Builder {

    private final UnixEndpoint endpoint;
    private final NettyServerBuilder netty;

    private Builder(UnixEndpoint endpoint) {
      this.endpoint = endpoint;
      netty =
          NettyServerBuilder.forAddress(endpoint.address())
              .channelType(NioServerDomainSocketChannel.class)
              // gRPC sets this option on all sockets. Netty would warn that Unix sockets have none.
              .withChildOption(ChannelOption.SO_KEEPALIVE, null);
    }

    /** Adds a service, replacing any earlier one of the same name. */
    public Builder service(ServerServiceDefinition service) {
      netty.addService(service);
      return this;
    }

    /** Adds a service, replacing any earlier one of the same name. */
    public Builder service(BindableService service) {
      return service(service.bindService());
    }

    /** Adds an interceptor for all services. The interceptor that is added last runs first. */
    public Builder interceptor(ServerInterceptor interceptor) {
      netty.intercept(interceptor);
      return this;
    }

    /**
     * Starts the server. A stale socket that a killed server has left behind is replaced.
     *
     * @throws FileAlreadyExistsException if the path exists and is not a socket
     * @throws BindException if another server is listening on the socket
     * @throws NoSuchFileException if the socket's directory does not exist
     * @throws AccessDeniedException if the current user has no permission to create the socket
     * @throws IOException if the socket cannot be created for another reason
     */
    public UnixServer start() throws IOException {
      try {
        return listen();
      } catch (FileSystemException e) {
        throw e;
      } catch (IOException e) {
        throw SocketAccess.explained(endpoint, e);
      }
    }

    private UnixServer listen() throws IOException {
      removeStaleSocket();
      EventLoops eventLoops = new EventLoops("csi-health-unix-server", 2);
      try {
        Server server =
            netty.bossEventLoopGroup(eventLoops).workerEventLoopGroup(eventLoops).build().start();
        return new UnixServer(endpoint, eventLoops, server);
      } catch (IOException | RuntimeException e) {
        eventLoops.stop();
        throw e;
      }
    }

    private void removeStaleSocket() throws IOException {
      Path path = Path.of(endpoint.path());
      if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
        return;
      }
      // NIO cannot identify sockets; isOther() is the closest test.
      if (!Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
          .isOther()) {
        throw new FileAlreadyExistsException(
            endpoint.path(), null, "it exists and is not a socket");
      }
      try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
        // It must not wait: a server that accepts nobody is there all the same.
        probe.configureBlocking(false);
        probe.connect(endpoint.address());
      } catch (ConnectException refused) {
        Files.deleteIfExists(path);
        return;
      }
      throw new BindException("another server is listening on " + endpoint);
    }
  }
}
