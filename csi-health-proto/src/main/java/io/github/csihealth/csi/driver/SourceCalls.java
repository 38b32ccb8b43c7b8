package io.github.csihealth.csi.driver;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Futures;
import io.github.csihealth.csi.RedactedText;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/**
 * Calls a source on the driver's threads, for a limited time. Equal requests share one call until
 * the source returns, so a volume that hangs holds one thread, however often it is asked for.
 */
final class SourceCalls<T> {

  private final HealthSource<T> source;
  private final Executor threads;
  private final Duration timeout;
  private final ProblemLog log;
  private final Map<HealthRequest, CompletableFuture<T>> running = new ConcurrentHashMap<>();

  SourceCalls(HealthSource<T> source, Executor threads, Duration timeout, ProblemLog log) {
    this.source = source;
    this.threads = threads;
    this.timeout = timeout;
    this.log = log;
  }

  /**
   * Separate calls of the same source on at most this many threads. Queueing counts toward the
   * timeout.
   */
  SourceCalls<T> limitedTo(int maxThreads) {
    return new SourceCalls<>(source, new BoundedExecutor(threads, maxThreads), timeout, log);
  }

  /** What the source says, or a status that tells why it says nothing. */
  CompletableFuture<T> get(HealthRequest request) {
    var started = new CompletableFuture<T>();
    CompletableFuture<T> earlier = running.putIfAbsent(request, started);
    if (earlier == null) {
      start(request, started);
    }
    return (earlier == null ? started : earlier)
        .handle(
            (health, error) -> {
              if (error != null) {
                throw status(error, request);
              }
              log.remove(request.volumeId());
              return health;
            });
  }

  private void start(HealthRequest request, CompletableFuture<T> answer) {
    var call = new FutureTask<>(() -> source.get(request));
    var unused =
        answer
            .orTimeout(timeout.toNanos(), NANOSECONDS)
            .whenComplete((health, error) -> call.cancel(true)); // Nothing to do if it has ended.
    try {
      threads.execute(
          () -> {
            call.run();
            running.remove(request, answer); // First: whoever has the answer may ask again.
            complete(answer, call);
          });
    } catch (Throwable e) { // Also an Error, such as that there can be no more threads.
      running.remove(request, answer);
      answer.completeExceptionally(e);
    }
  }

  private static <T> void complete(CompletableFuture<T> answer, FutureTask<T> call) {
    try {
      answer.complete(Futures.getDone(call));
    } catch (ExecutionException e) {
      answer.completeExceptionally(e.getCause());
    } catch (CancellationException e) {
      // The time was up, and the answer says so.
    }
  }

  private StatusRuntimeException status(Throwable error, HealthRequest request) {
    UnaryOperator<String> redacted = RedactedText.withoutValues(request.secrets());
    String thrown = Throwables.getStackTraceAsString(error);
    String safe = redacted.apply(thrown);
    Status told = told(error);
    // Not the message of any other exception, which may hold anything.
    String description =
        told.getDescription() == null
            ? "the driver failed with " + error.getClass().getName()
            : redacted.apply(told.getDescription());
    log.add(
        request.volumeId(),
        redacted.apply(error.toString()),
        told.getDescription() == null ? safe : told.getCode() + ": " + description);
    // The cause stays in this process, but interceptors of the server may log it.
    return told.withDescription(description)
        .withCause(safe.equals(thrown) ? error : null)
        .asRuntimeException();
  }

  /** The status for the caller. It has no description if the exception is none of gRPC. */
  private static Status told(Throwable error) {
    if (error instanceof TimeoutException) {
      return Status.DEADLINE_EXCEEDED.withDescription("the driver's health check timed out");
    }
    Status thrown = Status.fromThrowable(error);
    return switch (thrown.getCode()) {
      // UNIMPLEMENTED would say that the driver has no health at all.
      case OK, UNKNOWN, UNIMPLEMENTED -> Status.INTERNAL.withDescription(thrown.getDescription());
      default -> thrown;
    };
  }
}
