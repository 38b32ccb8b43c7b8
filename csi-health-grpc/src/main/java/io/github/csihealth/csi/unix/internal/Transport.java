package io.github.csihealth.csi.unix.internal;

import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import org.jspecify.annotations.Nullable;

/** The threads and connections of one channel or server. */
public interface Transport {

  /**
   * How long closing a channel or server waits for its calls to end, and then again for its
   * threads.
   */
  long SHUTDOWN_TIMEOUT_SECONDS = 5;

  ManagedChannelBuilder<?> channelTo(UnixDomainSocketAddress address);

  ServerBuilder<?> serverOn(UnixDomainSocketAddress address);

  /** Abruptly closes the connection whose remote address is the same object as {@code peer}. */
  void disconnect(@Nullable SocketAddress peer);

  /** Stops the threads. Shut down the channel or server first. */
  void stop();
}
