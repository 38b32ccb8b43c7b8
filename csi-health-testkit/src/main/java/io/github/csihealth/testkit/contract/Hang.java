package io.github.csihealth.testkit.contract;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets one RPC hang. If it has a deadline, it fails at once as it would then, which saves the wait.
 */
final class Hang {

  /** A longer deadline is as good as none. */
  private static final Duration MAX_DEADLINE = Duration.ofMinutes(10);

  enum State {
    IDLE,
    ARMED,
    HANGING,
    /** The caller has a deadline, has cancelled the call, or has made it again. */
    GIVEN_UP,
    WAITED_FOR
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
  private volatile Duration limit = Duration.ZERO;
  private volatile @Nullable Message hanging;

  void arm(Duration limit) {
    this.limit = limit;
    state.set(State.ARMED);
  }

  void disarm() {
    state.set(State.IDLE);
  }

  State state() {
    return state.get();
  }

  /** Returns the request if it is to be answered. */
  <Q extends Message> Q before(Q request) {
    if (!state.compareAndSet(State.ARMED, State.HANGING)) {
      if (request.equals(hanging)) {
        state.compareAndSet(State.HANGING, State.GIVEN_UP);
      }
      return request;
    }
    hanging = request;
    Context call = Context.current();
    Deadline deadline = call.getDeadline();
    boolean hasDeadline =
        deadline != null && deadline.timeRemaining(TimeUnit.SECONDS) < MAX_DEADLINE.toSeconds();
    var elapsed = Stopwatch.createStarted();
    while (state.get() == State.HANGING) {
      if (hasDeadline || call.isCancelled()) {
        state.compareAndSet(State.HANGING, State.GIVEN_UP);
      } else if (elapsed.elapsed().compareTo(limit) > 0) {
        state.compareAndSet(State.HANGING, State.WAITED_FOR);
      } else {
        Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(5));
      }
    }
    throw Status.DEADLINE_EXCEEDED.withDescription("injected by the contract").asRuntimeException();
  }
}
