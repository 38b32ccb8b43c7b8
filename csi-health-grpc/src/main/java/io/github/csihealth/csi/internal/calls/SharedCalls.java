package io.github.csihealth.csi.internal.calls;

import com.google.common.util.concurrent.Futures;
import io.grpc.Context;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Calls a source on other threads, for a limited time. Equal requests share one call. If a call
 * outlasts its timeout and ignores the interrupt, equal requests fail until a backoff has passed,
 * and the next one then starts a retry. The result of a call that has timed out is dropped.
 *
 * <p>Instances are thread-safe.
 *
 * @param <K> the type of the requests
 * @param <T> the type of the responses
 */
public final class SharedCalls<K, T> {
  /** The backoff after a first call, in timeouts. It doubles with each retry. */
  private static final int FIRST_BACKOFF = 1;

  /** The longest backoff, in timeouts. */
  private static final int MAX_BACKOFF = 64;

  /** The first step of a call: it runs the driver's code, which may hang. */
  public interface Source<K, T> {
    Completion<T> get(K request) throws Exception;
  }

  /**
   * The second step of a call: it turns the driver's result into a response. It runs only if the
   * first step ends in time, so it may update state that later calls use.
   */
  public interface Completion<T> {
    T complete();

    /** Returns a second step that has nothing to do but return this response. */
    static <T> Completion<T> of(T response) {
      return () -> response;
    }
  }

  private final Source<K, T> source;
  private final Function<K, SourceThreads.Subject> subjectOf;
  private final SourceThreads threads;
  private final Executor firstCallExecutor;

  /** The latest call for each request, until its thread is free again. */
  private final Map<K, Call> latestCalls = new ConcurrentHashMap<>();

  /**
   * Creates the calls of one source.
   *
   * @param subjectOf returns the subject of a request, against whose thread limit its call counts
   */
  public SharedCalls(
      Source<K, T> source, Function<K, SourceThreads.Subject> subjectOf, SourceThreads threads) {
    this(source, subjectOf, threads, threads.executor());
  }

  private SharedCalls(
      Source<K, T> source,
      Function<K, SourceThreads.Subject> subjectOf,
      SourceThreads threads,
      Executor firstCallExecutor) {
    this.source = source;
    this.subjectOf = subjectOf;
    this.threads = threads;
    this.firstCallExecutor = firstCallExecutor;
  }

  /**
   * Returns separate calls of the same source, which run on at most this many threads. Queueing
   * counts toward the timeout. Retries do not use these threads, because a few hung volumes would
   * take them all.
   */
  public SharedCalls<K, T> limitedTo(int maxThreads) {
    return new SharedCalls<>(
        source, subjectOf, threads, new BoundedExecutor(threads.executor(), maxThreads));
  }

  /**
   * Calls the source, or joins the running call for an equal request. The future fails with what
   * the source threw, or with a {@link TimeoutException}.
   */
  public CompletableFuture<T> call(K request, Duration timeout) {
    return call(request, timeout, firstCallExecutor);
  }

  /**
   * Like {@link #call(Object, Duration)}, but a new call runs on the given executor, unless it is a
   * retry.
   */
  public CompletableFuture<T> call(K request, Duration timeout, Executor executor) {
    Call call = getOrCreateCall(request, timeout);
    return call.startOrJoin(call.isRetry() ? threads.executor() : executor);
  }

  private Call getOrCreateCall(K request, Duration timeout) {
    return latestCalls.compute(
        request,
        (key, latest) -> {
          if (latest == null) {
            return new Call(request, timeout, FIRST_BACKOFF);
          }
          return latest.mayRetry() ? latest.newRetry() : latest;
        });
  }

  /** Ends the running call for a request, as if its time were up. */
  public void timeOut(K request) {
    Call call = latestCalls.get(request);
    if (call != null) {
      call.timeOut();
    }
  }

  /**
   * One call of the source. It is in one of these states:
   *
   * <ul>
   *   <li>Queued: it waits for a thread, and its timeout is running. If it times out now, it is not
   *       retried, because a retry would only queue behind it.
   *   <li>Running: a thread is in the source.
   *   <li>Hung: it has timed out, but the source ignores the interrupt. {@link #response} has
   *       failed, and equal requests get that failure.
   *   <li>Retryable: it is still hung, and {@link #backoffTimer} has expired. The next equal
   *       request replaces it with a retry.
   *   <li>Ended: its thread is done with it, or the executor has rejected it. It is no longer in
   *       {@link #latestCalls}.
   * </ul>
   *
   * <p>The threads of the requests, the executor's thread and the timer's thread all use it.
   */
  private final class Call {
    /** What callers wait for. {@link #respond} completes it, once {@link #result} is complete. */
    private final CompletableFuture<T> response = new CompletableFuture<>();

    private final K request;
    private final Duration timeout;
    private final int backoffInTimeouts;
    private final AtomicBoolean isStarted = new AtomicBoolean();

    /** Completes when the source returns or throws, or fails when the time is up. */
    private final CompletableFuture<Completion<T>> result = new CompletableFuture<>();

    /**
     * Starts when the call times out, and is done once the backoff has passed. The exception with
     * which the timer completes it is never read.
     */
    private final CompletableFuture<Void> backoffTimer = new CompletableFuture<>();

    /** False while the call is queued. Once a thread enters the source, it stays true. */
    private volatile boolean hasEnteredSource;

    Call(K request, Duration timeout, int backoffInTimeouts) {
      this.request = request;
      this.timeout = timeout;
      this.backoffInTimeouts = backoffInTimeouts;
    }

    boolean mayRetry() {
      return hasEnteredSource && backoffTimer.isDone();
    }

    Call newRetry() {
      return new Call(request, timeout, Math.min(2 * backoffInTimeouts, MAX_BACKOFF));
    }

    boolean isRetry() {
      return backoffInTimeouts > FIRST_BACKOFF;
    }

    void timeOut() {
      result.completeExceptionally(new TimeoutException());
    }

    /** Starts the call unless an equal request has done so, and returns its response. */
    CompletableFuture<T> startOrJoin(Executor executor) {
      if (!isStarted.getAndSet(true)) {
        start(executor);
      }
      return response;
    }

    private void start(Executor executor) {
      // The fork has the caller's values but not its cancellation, because others may share the
      // call.
      Context fork = Context.current().fork();
      Context context = new CurrentCall(timeout, System.nanoTime(), threads.executor()).addTo(fork);
      var task = new FutureTask<>(context.wrap(this::callSource));
      threads.failAfter(result, timeout);
      var _ = result.whenComplete((completion, error) -> respond(completion, error, task));
      try {
        executor.execute(() -> run(task));
      } catch (Throwable e) { // Includes the Error of a JVM that cannot create another thread.
        latestCalls.remove(request, this);
        result.completeExceptionally(e);
      }
    }

    private Completion<T> callSource() throws Exception {
      SourceThreads.Subject subject = subjectOf.apply(request);
      threads.acquire(subject);
      try {
        hasEnteredSource = true;
        return source.get(request);
      } finally {
        threads.release(subject);
      }
    }

    private void run(FutureTask<Completion<T>> task) {
      task.run();
      try {
        result.complete(Futures.getDone(task));
      } catch (ExecutionException e) {
        result.completeExceptionally(e.getCause());
      } catch (CancellationException e) {
        // The call has timed out, so respond() has canceled the task and fails the response.
      }
      latestCalls.remove(request, this);
    }

    /**
     * Completes the response. It runs once: when the source returns or throws, when the time is up,
     * or when the executor rejects the task.
     */
    private void respond(Completion<T> completion, @Nullable Throwable error, FutureTask<?> task) {
      if (error == null) {
        succeed(completion);
        return;
      }
      boolean hasTaskEnded = !task.cancel(/* mayInterruptIfRunning= */ true);
      if (hasTaskEnded) {
        // The source has thrown, or has ended just as the time was up. Nothing hangs.
        fail(error);
        return;
      }
      // The call has timed out, and the source may ignore the interrupt. So the call stays in
      // latestCalls until run() ends, and the timer allows a retry meanwhile. A task that the
      // executor has rejected gets here too, but start() has already removed its call.
      threads.failAfter(backoffTimer, timeout.multipliedBy(backoffInTimeouts));
      response.completeExceptionally(error);
    }

    /**
     * Runs the second step and responds. The call is removed first, so that a caller that has the
     * response gets a new call for its next request.
     */
    private void succeed(Completion<T> completion) {
      try {
        T health = completion.complete();
        latestCalls.remove(request, this);
        response.complete(health);
      } catch (Throwable e) {
        fail(e);
      }
    }

    private void fail(Throwable error) {
      latestCalls.remove(request, this);
      response.completeExceptionally(error);
    }
  }
}
