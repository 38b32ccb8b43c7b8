package io.github.csihealth.csi.unix.internal;

import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import org.jspecify.annotations.Nullable;

/** The threads and connections of one channel or server. */
public interface Transport {

  /** How long a close waits for each of its steps. */
  long SHUTDOWN_TIMEOUT_SECONDS = 5;

  ManagedChannelBuilder<?> channelTo(UnixDomainSocketAddress address);

  ServerBuilder<?> serverOn(UnixDomainSocketAddress address);

  /** Abruptly closes the connection that has this instance as its remote address. */
  void disconnect(@Nullable SocketAddress peer);

  /** Ends the threads. Shut down the channel or server first. */
  void stop();
}
