package io.github.csihealth.csi.unix;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.base.Ascii;
import io.github.csihealth.csi.internal.libraries.Libraries;
import io.github.csihealth.csi.unix.internal.Transport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.SocketException;
import java.net.UnixDomainSocketAddress;
import java.util.Optional;

/**
 * A gRPC channel to a CSI driver on a Unix socket.
 *
 * <pre>{@code
 * try (UnixChannel driver = UnixChannel.dial(UnixEndpoint.parse("unix:///csi/csi.sock"))) {
 *   var identity = IdentityGrpc.newBlockingStub(driver.channel());
 *   // Call the driver.
 * }
 * }</pre>
 *
 * <p>The channel connects on the first call. While no driver is listening, calls fail with {@code
 * UNAVAILABLE} and a description of the cause, or wait if they use {@link
 * CallOptions#withWaitForReady()}. Each call tries to reconnect without backoff, so the channel
 * works as soon as the driver is back.
 *
 * <p>A response can be up to 64 MiB, which is enough for about 100,000 volumes on one page. A
 * larger one fails with {@code RESOURCE_EXHAUSTED}. An error can be up to 16 MiB, and its
 * description is truncated to 8,192 characters.
 *
 * <p>Instances are thread-safe.
 */
public final class UnixChannel implements AutoCloseable {

  private static final int MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

  /**
   * The limit for the headers of a response, as in grpc-go. An error is sent in headers, and
   * headers over the limit close the connection.
   */
  private static final int MAX_HEADER_BYTES = 16 * 1024 * 1024;

  private static final int MAX_DESCRIPTION_LENGTH = 8192;

  /**
   * The HTTP/2 authority of all calls. The socket's path is not a valid authority, so strict
   * servers would reject it.
   */
  private static final String AUTHORITY = "localhost";

  private final UnixEndpoint endpoint;
  private final Transport transport;
  private final ManagedChannel channel;

  private UnixChannel(UnixEndpoint endpoint, UnixDomainSocketAddress address, Transport transport) {
    this.transport = transport;
    this.endpoint = endpoint;
    this.channel =
        transport
            .channelTo(address)
            .usePlaintext()
            .overrideAuthority(AUTHORITY)
            .maxInboundMessageSize(MAX_RESPONSE_BYTES)
            .maxInboundMetadataSize(MAX_HEADER_BYTES)
            .intercept(new ReconnectingInterceptor(), new ExplainingInterceptor())
            .build();
  }

  /**
   * Opens a channel to this socket, which does not have to exist yet.
   *
   * @throws IllegalArgumentException if the path is longer than 106 bytes, or 102 on macOS
   * @throws IllegalStateException if there is no usable gRPC transport
   */
  public static UnixChannel dial(UnixEndpoint endpoint) {
    UnixDomainSocketAddress address = endpoint.address();
    return Transports.start(
        "csi-health-unix-channel",
        /* threads= */ 1,
        transport -> new UnixChannel(endpoint, address, transport));
  }

  /**
   * Returns the gRPC channel, for creating stubs. To shut it down, {@link #close} this object:
   * shutting down only the gRPC channel leaks a thread.
   */
  public ManagedChannel channel() {
    return channel;
  }

  /** Returns the socket that this channel connects to. */
  public UnixEndpoint endpoint() {
    return endpoint;
  }

  /** Cancels all calls and closes the connection. Do not call it from a gRPC callback. */
  @Override
  public void close() {
    channel.shutdownNow();
    try {
      channel.awaitTermination(Transport.SHUTDOWN_TIMEOUT_SECONDS, SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    transport.stop();
  }

  /**
   * Lets each call try to connect. By itself, gRPC waits longer after each failure, up to two
   * minutes. That protects a remote server, but a local socket costs nothing to try.
   */
  private final class ReconnectingInterceptor implements ClientInterceptor {

    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
        MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
      if (channel.getState(/* requestConnection= */ false) == ConnectivityState.TRANSIENT_FAILURE) {
        // Unlike resetConnectBackoff, this makes the call wait for the new attempt to connect.
        channel.enterIdle();
      }
      return next.newCall(method, options);
    }
  }

  /**
   * Adds the reason to the error of a call that found no driver or mismatched jars, for which gRPC
   * says only "io exception". It also truncates long descriptions.
   */
  private final class ExplainingInterceptor implements ClientInterceptor {

    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
        MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<RespT> listener, Metadata headers) {
          try {
            super.start(
                new SimpleForwardingClientCallListener<>(listener) {
                  @Override
                  public void onClose(Status status, Metadata trailers) {
                    super.onClose(withBetterDescription(status), trailers);
                  }
                },
                headers);
          } catch (LinkageError e) {
            // An error that does not concern the transport is rethrown unchanged.
            String mismatch = Libraries.transportMismatch(e).orElseThrow(() -> e);
            throw new IllegalStateException(mismatch, e);
          }
        }
      };
    }

    private Status withBetterDescription(Status status) {
      Throwable cause = status.getCause();
      if (cause == null) { // An error that the driver has sent never has a cause.
        return withTruncatedDescription(status);
      }
      Optional<String> why =
          cause instanceof SocketException
              ? SocketAccess.explainConnectFailure(endpoint)
              : Libraries.transportMismatch(cause);
      return why.map(status::withDescription).orElse(status);
    }

    private static Status withTruncatedDescription(Status status) {
      String description = status.getDescription();
      if (description == null) {
        return status;
      }
      return status.withDescription(Ascii.truncate(description, MAX_DESCRIPTION_LENGTH, "..."));
    }
  }
}
