package io.github.csihealth.csi.driver;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Futures;
import io.github.csihealth.csi.RedactedText;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Calls a source on the driver's threads, for a limited time. Equal requests share one call. If a
 * call outlasts its timeout and ignores the interrupt, they fail until a backoff has passed, and
 * then start another call. The result of a call that has timed out is dropped.
 */
final class SourceCalls<T> {
  /** A description travels in headers, of which a default grpc-java client accepts 8 KiB. */
  private static final int MAX_DESCRIPTION_LENGTH = 2000;

  /** The backoff starts at one timeout, and doubles up to this many. */
  private static final int MAX_BACKOFF = 64;

  /**
   * Calls the driver's code, which may hang, and returns what turns its result into a response.
   * That second step runs only if the call ends in time, so it may update what later calls use.
   */
  interface Source<T> extends HealthSource<Supplier<T>> {}

  private final String name;
  private final Source<T> source;
  private final SourceThreads threads;
  private final Executor firstCalls;
  private final ProblemLog log;

  /** The latest call for each request, until its thread is free again. */
  private final Map<HealthRequest, Call> latest = new ConcurrentHashMap<>();

  /**
   * Creates the calls of one source.
   *
   * @param name the name of the method of {@link HealthService} that takes the source
   */
  SourceCalls(String name, Source<T> source, SourceThreads threads) {
    this(name, source, threads, threads.executor, new ProblemLog(name));
  }

  private SourceCalls(
      String name, Source<T> source, SourceThreads threads, Executor firstCalls, ProblemLog log) {
    this.name = name;
    this.source = source;
    this.threads = threads;
    this.firstCalls = firstCalls;
    this.log = log;
  }

  /**
   * Separate calls of the same source on at most this many threads. Queueing counts toward the
   * timeout. Retries do not use these threads, or a few hung volumes would take them all.
   */
  SourceCalls<T> limitedTo(int maxThreads) {
    return new SourceCalls<>(
        name, source, threads, new BoundedExecutor(threads.executor, maxThreads), log);
  }

  /** Returns the source's result, or fails with the gRPC status for the caller. */
  CompletableFuture<T> get(HealthRequest request) {
    Call call =
        latest.compute(
            request, (key, last) -> last == null ? new Call(request, 1) : last.orRetry());
    call.startOnce();
    return call.response.handle(
        (health, error) -> {
          if (error != null) {
            throw status(error, request);
          }
          log.remove(request.volumeId());
          return health;
        });
  }

  /** One call of the source. */
  private final class Call {
    final CompletableFuture<T> response = new CompletableFuture<>();

    private final HealthRequest request;
    private final int backoffInTimeouts;
    private final AtomicBoolean isStarted = new AtomicBoolean();
    private final CompletableFuture<Supplier<T>> result = new CompletableFuture<>();
    private final CompletableFuture<Void> backoff = new CompletableFuture<>();

    /** False while it is queued, when a retry would only queue behind it. */
    private volatile boolean hasThread;

    Call(HealthRequest request, int backoffInTimeouts) {
      this.request = request;
      this.backoffInTimeouts = backoffInTimeouts;
    }

    Call orRetry() {
      return hasThread && backoff.isDone()
          ? new Call(request, Math.min(2 * backoffInTimeouts, MAX_BACKOFF))
          : this;
    }

    void startOnce() {
      if (isStarted.getAndSet(true)) {
        return;
      }
      // A fork keeps the caller's values, but not its cancellation, since others may share the
      // call.
      var task = new FutureTask<>(Context.current().fork().wrap(this::callSource));
      threads.timer.accept(result, threads.timeout);
      var unused = result.whenComplete((finish, error) -> respond(finish, error, task));
      boolean isRetry = backoffInTimeouts > 1;
      try {
        (isRetry ? threads.executor : firstCalls).execute(() -> run(task));
      } catch (Throwable e) { // Also an Error, such as that there can be no more threads.
        latest.remove(request, this);
        result.completeExceptionally(e);
      }
    }

    private Supplier<T> callSource() throws Exception {
      var subject = new SourceThreads.Subject(name, request.volumeId());
      threads.acquire(subject);
      try {
        hasThread = true;
        return source.get(request);
      } finally {
        threads.release(subject);
      }
    }

    private void run(FutureTask<Supplier<T>> task) {
      task.run();
      try {
        result.complete(Futures.getDone(task));
      } catch (ExecutionException e) {
        result.completeExceptionally(e.getCause());
      } catch (CancellationException e) {
        // It has timed out, and the response says so.
      }
      latest.remove(request, this);
    }

    /** Runs once: when the source returns or throws, or else when the time is up. */
    private void respond(Supplier<T> finish, @Nullable Throwable error, FutureTask<?> task) {
      if (error == null) {
        succeed(finish);
      } else if (task.cancel(true)) {
        threads.timer.accept(backoff, threads.timeout.multipliedBy(backoffInTimeouts));
        response.completeExceptionally(error);
      } else {
        fail(error);
      }
    }

    /** Ends the call before it responds, because whoever has the response may call again. */
    private void succeed(Supplier<T> finish) {
      try {
        T health = finish.get();
        latest.remove(request, this);
        response.complete(health);
      } catch (Throwable e) {
        fail(e);
      }
    }

    private void fail(Throwable error) {
      latest.remove(request, this);
      response.completeExceptionally(error);
    }
  }

  private StatusRuntimeException status(Throwable error, HealthRequest request) {
    UnaryOperator<String> redacted = RedactedText.withoutValues(request.secrets());
    String thrown = Throwables.getStackTraceAsString(error);
    String safe = redacted.apply(thrown);
    Status status = toStatus(error);
    // Not the message of any other exception, which may hold anything.
    String description =
        status.getDescription() == null
            ? "the driver failed with " + error.getClass().getName()
            : Ascii.truncate(
                redacted.apply(status.getDescription()), MAX_DESCRIPTION_LENGTH, "...");
    log.add(
        request.volumeId(),
        redacted.apply(error.toString()),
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
    Status thrown = Status.fromThrowable(error);
    return switch (thrown.getCode()) {
      // UNIMPLEMENTED would say that the driver has no health at all.
      case OK, UNKNOWN, UNIMPLEMENTED -> Status.INTERNAL.withDescription(thrown.getDescription());
      default -> thrown;
    };
  }
}
