package io.github.csihealth.csi.internal.calls;

import io.grpc.Context;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The call of a source that the current thread runs for {@link SharedCalls}. It is kept in the gRPC
 * {@code Context}, so that a source can keep its own work within the call's timeout and executor.
 *
 * @param startNanos the value of {@link System#nanoTime} at which the timeout began
 * @param executor the executor of the service that has made the call
 */
public record CurrentCall(Duration timeout, long startNanos, Executor executor) {
  private static final Context.Key<CurrentCall> KEY = Context.key("csi-health-current-call");

  /** Returns the call that the current thread runs, if it runs one. */
  public static Optional<CurrentCall> get() {
    return Optional.ofNullable(KEY.get());
  }

  /** Returns the time until the call times out. */
  public Duration remaining() {
    return timeout.minusNanos(System.nanoTime() - startNanos);
  }

  /** Returns a child of the context, in which {@link #get} returns this call. */
  Context addTo(Context context) {
    return context.withValue(KEY, this);
  }
}
