package io.github.csihealth.testkit.internal.backend;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Lets one RPC or API request hang, and finds out whether the caller gives up on it. */
public final class Hang {

  /** A longer deadline is as good as none. */
  private static final Duration MAX_DEADLINE = Duration.ofMinutes(10);

  /** How far the hanging request has come. */
  public enum State {
    IDLE,
    ARMED,
    HANGING,
    /** The caller has a deadline, has cancelled the call, or has made it again. */
    GIVEN_UP,
    WAITED_FOR
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
  private volatile Duration limit = Duration.ZERO;
  private volatile @Nullable Object hanging;

  public void arm(Duration limit) {
    this.limit = limit;
    state.set(State.ARMED);
  }

  public void disarm() {
    state.set(State.IDLE);
  }

  public State state() {
    return state.get();
  }

  public boolean isOver() {
    return state().compareTo(State.HANGING) > 0;
  }

  /**
   * Returns the request of an RPC that does not hang. One with a deadline fails at once as it would
   * then, which saves the wait.
   */
  <Q extends Message> Q before(Q request) {
    Context call = Context.current();
    Deadline deadline = call.getDeadline();
    boolean hasDeadline =
        deadline != null && deadline.timeRemaining(TimeUnit.SECONDS) < MAX_DEADLINE.toSeconds();
    if (hold(request, () -> hasDeadline || call.isCancelled())) {
      throw Status.DEADLINE_EXCEEDED
          .withDescription("injected by the contract")
          .asRuntimeException();
    }
    return request;
  }

  /**
   * Blocks the first request after {@link #arm}, until the caller gives up or the limit has passed.
   *
   * @param request equal for a repetition of the request
   * @return whether this was the request that hangs
   */
  public boolean hold(Object request, BooleanSupplier isAbandoned) {
    if (!state.compareAndSet(State.ARMED, State.HANGING)) {
      if (request.equals(hanging)) {
        state.compareAndSet(State.HANGING, State.GIVEN_UP);
      }
      return false;
    }
    hanging = request;
    var elapsed = Stopwatch.createStarted();
    while (state.get() == State.HANGING) {
      if (isAbandoned.getAsBoolean()) {
        state.compareAndSet(State.HANGING, State.GIVEN_UP);
      } else if (Duration.ofNanos(elapsed.elapsed(NANOSECONDS)).compareTo(limit) > 0) {
        state.compareAndSet(State.HANGING, State.WAITED_FOR);
      } else {
        Uninterruptibles.sleepUninterruptibly(5, MILLISECONDS);
      }
    }
    return true;
  }
}
