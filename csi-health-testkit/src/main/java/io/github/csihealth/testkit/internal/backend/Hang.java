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

/**
 * Lets one RPC or API request hang, and finds out whether the caller gives up on it. It is
 * thread-safe: the test thread arms it and reads its state, and server threads block in it.
 */
public final class Hang {

  /** A deadline that is this far away, or further, counts as no deadline. */
  private static final Duration MAX_DEADLINE = Duration.ofMinutes(10);

  private static final long CHECK_INTERVAL_MILLIS = 5;

  /** The progress of the hang: IDLE, ARMED, HANGING, and then one of the two final states. */
  public enum State {
    /** No request hangs. */
    IDLE,
    /** The next request will hang. */
    ARMED,
    /** A request is blocked. */
    HANGING,
    /** The caller has a deadline, has cancelled the request, or has sent it again. */
    GIVEN_UP,
    /** The caller was still waiting when the time limit passed. */
    LIMIT_REACHED
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
  private volatile Duration limit = Duration.ZERO;
  private volatile @Nullable Object hangingRequest;

  /** Makes the next request hang, for at most the given time. */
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
    State current = state();
    return current == State.GIVEN_UP || current == State.LIMIT_REACHED;
  }

  /**
   * If the hang is armed, blocks the current RPC, and then fails it with DEADLINE_EXCEEDED. An RPC
   * with a deadline fails immediately, so that the test need not wait for the deadline.
   */
  void hangRpcIfArmed(Message request) {
    Context call = Context.current();
    Deadline deadline = call.getDeadline();
    boolean hasDeadline =
        deadline != null && deadline.timeRemaining(TimeUnit.SECONDS) < MAX_DEADLINE.toSeconds();
    boolean hasHung = hold(request, () -> hasDeadline || call.isCancelled());
    if (hasHung) {
      throw InjectedErrors.injected(Status.DEADLINE_EXCEEDED);
    }
  }

  /**
   * Blocks the first request after {@link #arm}, until the caller gives up or the limit has passed.
   *
   * @param request identifies the request; a retry must pass an equal object
   * @param isAbandoned whether the caller has given up on the request
   * @return whether this was the request that hangs
   */
  public boolean hold(Object request, BooleanSupplier isAbandoned) {
    if (!state.compareAndSet(State.ARMED, State.HANGING)) {
      boolean isRetry = request.equals(hangingRequest);
      if (isRetry) {
        state.compareAndSet(State.HANGING, State.GIVEN_UP);
      }
      return false;
    }
    hangingRequest = request;
    var elapsed = Stopwatch.createStarted();
    while (state.get() == State.HANGING) {
      if (isAbandoned.getAsBoolean()) {
        state.compareAndSet(State.HANGING, State.GIVEN_UP);
      } else if (Duration.ofNanos(elapsed.elapsed(NANOSECONDS)).compareTo(limit) > 0) {
        state.compareAndSet(State.HANGING, State.LIMIT_REACHED);
      } else {
        Uninterruptibles.sleepUninterruptibly(CHECK_INTERVAL_MILLIS, MILLISECONDS);
      }
    }
    return true;
  }
}
