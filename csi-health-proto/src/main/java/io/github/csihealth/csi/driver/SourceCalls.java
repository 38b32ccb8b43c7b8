package io.github.csihealth.csi.driver;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.github.csihealth.csi.RedactedText;
import io.github.csihealth.csi.internal.calls.SharedCalls;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.calls.SourceThreads.Subject;
import io.github.csihealth.csi.internal.causes.Causes;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/** Calls a source for the RPCs that need it. It turns a failure into a gRPC status, and logs it. */
final class SourceCalls<T> {
  /** A description travels in headers, of which a default grpc-java client accepts 8 KiB. */
  private static final int MAX_DESCRIPTION_LENGTH = 2000;

  private final SharedCalls<HealthRequest, T> calls;
  private final Duration timeout;
  private final ProblemLog log;

  /**
   * Creates the calls of one source.
   *
   * @param name the name of the method of {@link HealthService} that takes the source
   */
  SourceCalls(
      String name,
      SharedCalls.Source<HealthRequest, T> source,
      SourceThreads threads,
      Duration timeout) {
    this(
        new SharedCalls<>(source, request -> new Subject(name, request.volumeId()), threads),
        timeout,
        new ProblemLog(name));
  }

  private SourceCalls(SharedCalls<HealthRequest, T> calls, Duration timeout, ProblemLog log) {
    this.calls = calls;
    this.timeout = timeout;
    this.log = log;
  }

  /** Returns separate calls of the same source, as {@link SharedCalls#limitedTo} does. */
  SourceCalls<T> limitedTo(int maxThreads) {
    return new SourceCalls<>(calls.limitedTo(maxThreads), timeout, log);
  }

  /** Returns the source's result, or fails with the gRPC status for the caller. */
  CompletableFuture<T> get(HealthRequest request) {
    return calls
        .get(request, timeout)
        .handle(
            (health, error) -> {
              if (error != null) {
                throw status(error, request);
              }
              log.remove(request.volumeId());
              return health;
            });
  }

  private StatusRuntimeException status(Throwable error, HealthRequest request) {
    UnaryOperator<String> redacted = RedactedText.withoutValues(request.secrets());
    String thrown = Throwables.getStackTraceAsString(error);
    String safe = redacted.apply(thrown);
    Status status = toStatus(error);
    Throwable root = Causes.rootOf(error);
    // Not the message of any other exception, which may hold anything.
    String description =
        status.getDescription() == null
            ? "the driver failed with " + root.getClass().getName()
            : Ascii.truncate(
                redacted.apply(status.getDescription()), MAX_DESCRIPTION_LENGTH, "...");
    // The kind leaves out the message, which may differ each time, for example by a request ID.
    log.add(
        request.volumeId(),
        status.getCode() + " " + root.getClass().getName(),
        status.getDescription() == null ? safe : status.getCode() + ": " + description);
    // The cause stays in this process, but interceptors of the server may log it.
    return status
        .withDescription(description)
        .withCause(safe.equals(thrown) ? error : null)
        .asRuntimeException();
  }

  /** The status for the caller. It has no description if the exception is none of gRPC. */
  private static Status toStatus(Throwable error) {
    if (error instanceof TimeoutException) {
      return Status.DEADLINE_EXCEEDED.withDescription("the driver's health check timed out");
    }
    Status thrown = Causes.statusOf(error);
    return switch (thrown.getCode()) {
      // UNIMPLEMENTED would say that the driver has no health at all.
      case OK, UNKNOWN, UNIMPLEMENTED -> Status.INTERNAL.withDescription(thrown.getDescription());
      default -> thrown;
    };
  }
}
