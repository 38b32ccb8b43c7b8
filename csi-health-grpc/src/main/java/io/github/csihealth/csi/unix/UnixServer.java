package io.github.csihealth.csi.unix;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.github.csihealth.csi.unix.internal.Transport;
import io.grpc.BindableService;
import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.net.BindException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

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
  private final Transport transport;
  private final Server server;

  private UnixServer(UnixEndpoint endpoint, Transport transport, Server server) {
    this.endpoint = endpoint;
    this.transport = transport;
    this.server = server;
  }

  /**
   * Returns a builder for a server that listens on this socket.
   *
   * @throws IllegalArgumentException if the path is longer than 106 bytes, or 102 on macOS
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
  public void disconnect(ServerCall<?, ?> call) {
    transport.disconnect(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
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
   * @param gracePeriod how long to wait for running calls before they are canceled
   */
  public void stop(Duration gracePeriod) {
    server.shutdown();
    try {
      server.awaitTermination(NANOSECONDS.convert(gracePeriod), NANOSECONDS);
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
      server.awaitTermination(Transport.SHUTDOWN_TIMEOUT_SECONDS, SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    transport.stop();
  }

  /**
   * Configures and starts a {@link UnixServer}. By default, the server has no services and no
   * interceptors. A builder is not thread-safe.
   */
  public static final class Builder {

    private final UnixEndpoint endpoint;
    private final UnixDomainSocketAddress address;
    private final List<ServerServiceDefinition> services = new ArrayList<>();
    private final List<ServerInterceptor> interceptors = new ArrayList<>();

    private Builder(UnixEndpoint endpoint) {
      this.endpoint = endpoint;
      address = endpoint.address();
    }

    /** Adds a service, replacing any earlier one of the same name. */
    public Builder service(ServerServiceDefinition service) {
      services.add(requireNonNull(service, "service"));
      return this;
    }

    /** Adds a service, replacing any earlier one of the same name. */
    public Builder service(BindableService service) {
      return service(service.bindService());
    }

    /** Adds an interceptor for all services. The interceptor that is added last runs first. */
    public Builder interceptor(ServerInterceptor interceptor) {
      interceptors.add(requireNonNull(interceptor, "interceptor"));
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
     * @throws IllegalStateException if there is no usable gRPC transport
     */
    public UnixServer start() throws IOException {
      try {
        StaleSocket.remove(endpoint);
        return Transports.start("csi-health-unix-server", /* threads= */ 2, this::listen);
      } catch (FileSystemException e) {
        throw e; // It already names the file and the problem.
      } catch (IOException e) {
        throw SocketAccess.explainBindFailure(endpoint, e);
      }
    }

    private UnixServer listen(Transport transport) throws IOException {
      ServerBuilder<?> server = transport.serverOn(address);
      services.forEach(server::addService);
      interceptors.forEach(server::intercept);
      return new UnixServer(endpoint, transport, server.build().start());
    }
  }
}
