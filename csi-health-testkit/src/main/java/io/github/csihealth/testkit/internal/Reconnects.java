package io.github.csihealth.testkit.internal;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.concurrent.CountDownLatch;

/** Lets a channel find a driver that has come back. */
public final class Reconnects {

  /**
   * Another user of the channel may make it fail again at once, and then its state never changes.
   */
  private static final int MAX_WAIT_SECONDS = 10;

  private Reconnects() {}

  /** Makes the next call connect anew. Otherwise it may fail because the last one did. */
  public static void forgetFailures(ManagedChannel channel) {
    channel.enterIdle();
    // gRPC may do that later, on another thread, but it keeps the order.
    var isDone = new CountDownLatch(1);
    try {
      channel.notifyWhenStateChanged(ConnectivityState.TRANSIENT_FAILURE, isDone::countDown);
    } catch (UnsupportedOperationException e) {
      return; // Such a channel has no state to forget.
    }
    var unused = Uninterruptibles.awaitUninterruptibly(isDone, MAX_WAIT_SECONDS, SECONDS);
  }
}
