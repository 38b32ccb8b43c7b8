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

/**
 * Calls a source for the RPCs that need it. It turns a failure into a gRPC status, and logs it.
 * Instances are thread-safe.
 */
final class SourceCalls<T> {
  /**
   * Limits the description of an error. It is sent in headers, of which a default grpc-java client
   * accepts 8 KiB.
   */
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

  /**
   * Calls the source, or joins a running call for an equal request. If that fails, so does the
   * future, with the gRPC status for the caller.
   */
  CompletableFuture<T> call(HealthRequest request) {
    return calls
        .call(request, timeout)
        .handle((health, error) -> {
          if (error != null) {
            throw logAndConvert(error, request);
          }
          log.clear(request.volumeId());
          return health;
        });
  }

  /**
   * Logs a failure of the source, and returns the exception for the caller. Both are free of the
   * request's secrets.
   */
  private StatusRuntimeException logAndConvert(Throwable error, HealthRequest request) {
    UnaryOperator<String> redactor = RedactedText.withoutValues(request.secrets());
    String stackTrace = Throwables.getStackTraceAsString(error);
    String redactedStackTrace = redactor.apply(stackTrace);
    Status status = toStatus(error);
    String rootClass = Causes.rootOf(error).getClass().getName();

    String ownDescription = status.getDescription();
    String description;
    String logText;
    if (ownDescription != null) {
      description = Ascii.truncate(redactor.apply(ownDescription), MAX_DESCRIPTION_LENGTH, "...");
      logText = status.getCode() + ": " + description;
    } else {
      // The caller gets only the class of the exception, because its message may hold anything.
      description = "the driver failed with " + rootClass;
      logText = redactedStackTrace;
    }
    // The key omits the message, which may differ each time, for example by a request ID.
    String key = status.getCode() + " " + rootClass;
    log.report(request.volumeId(), key, logText);

    // A cause with a secret is dropped. gRPC does not send causes, but an interceptor may log them.
    boolean hasSecret = !redactedStackTrace.equals(stackTrace);
    return status
        .withDescription(description)
        .withCause(hasSecret ? null : error)
        .asRuntimeException();
  }

  /**
   * Returns the status for the caller. It has a description only for a timeout, or if the source
   * threw a gRPC status with a description.
   */
  private static Status toStatus(Throwable error) {
    if (error instanceof TimeoutException) {
      return Status.DEADLINE_EXCEEDED.withDescription("the driver's health check timed out");
    }
    Status thrown = Causes.statusOf(error);
    return switch (thrown.getCode()) {
      // A caller could read these codes as success, or as a driver without health support.
      case OK, UNKNOWN, UNIMPLEMENTED -> Status.INTERNAL.withDescription(thrown.getDescription());
      default -> thrown;
    };
  }
}
