package io.github.csihealth.testkit.internal;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.concurrent.CountDownLatch;

/** Makes a gRPC channel reconnect to a driver that was unreachable. */
public final class Reconnects {
  /**
   * The longest wait for a channel to leave TRANSIENT_FAILURE. The wait needs a limit, because a
   * call of another thread can put the channel back into that state before the wait begins.
   */
  private static final int MAX_WAIT_SECONDS = 10;

  private Reconnects() {}

  /**
   * Makes the next call open a new connection, instead of failing with the last connection error.
   */
  public static void forgetFailures(ManagedChannel channel) {
    channel.enterIdle();
    awaitIdle(channel);
  }

  /**
   * Waits until {@code enterIdle} has taken effect, which gRPC may do later on another thread. gRPC
   * registers the callback only after that, and runs it as soon as the state is not
   * TRANSIENT_FAILURE.
   */
  private static void awaitIdle(ManagedChannel channel) {
    var stateChanged = new CountDownLatch(1);
    try {
      channel.notifyWhenStateChanged(ConnectivityState.TRANSIENT_FAILURE, stateChanged::countDown);
    } catch (UnsupportedOperationException e) {
      return; // This channel does not track its connectivity, so there is nothing to wait for.
    }
    var _ = Uninterruptibles.awaitUninterruptibly(stateChanged, MAX_WAIT_SECONDS, SECONDS);
  }
}
