package io.github.csihealth.csi.internal.causes;

import com.google.common.collect.Sets;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Reads the causes of an exception, even if they form a loop. For such a loop, Guava's {@code
 * Throwables} throws, and gRPC's {@link Status#fromThrowable} never returns.
 */
public final class Causes {

  private Causes() {}

  /** Returns the exception and then its causes, each of them once. */
  public static List<Throwable> chainOf(Throwable error) {
    var chain = new ArrayList<Throwable>();
    Set<Throwable> seen = Sets.newIdentityHashSet();
    for (Throwable cause = error; cause != null && seen.add(cause); cause = cause.getCause()) {
      chain.add(cause);
    }
    return chain;
  }

  /** Returns the innermost cause, or the exception itself if it has none. */
  public static Throwable rootOf(Throwable error) {
    return chainOf(error).getLast();
  }

  /** Returns the status of the outermost gRPC exception in the chain, or else {@code UNKNOWN}. */
  public static Status statusOf(Throwable error) {
    for (Throwable cause : chainOf(error)) {
      if (cause instanceof StatusException checked) {
        return checked.getStatus();
      }
      if (cause instanceof StatusRuntimeException unchecked) {
        return unchecked.getStatus();
      }
    }
    return Status.UNKNOWN.withCause(error);
  }
}
