package io.github.csihealth.csi.mount;

import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs system calls that may never return and cannot be interrupted. Calls into one scope, such as
 * a mount or a device, run one at a time, so whatever hangs holds one thread. Thread-safe.
 */
final class Watchdog {

  /** How long an unresponsive volume must stay blocked to count as hung. */
  static final Duration HUNG_AFTER = Duration.ofMinutes(1);

  /** How long a result that came after its timeout is kept. */
  private static final Duration LATE_RESULT_AGE = Duration.ofMinutes(10);

  /** The late result of a call that has left no finding. It adds nothing to a later timeout. */
  private static final Finding NO_LATE_RESULT = Finding.NOTHING;

  /**
   * The threads for the calls. Idle ones exit, and hung ones do not keep the JVM alive, so there is
   * nothing to close.
   */
  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setDaemon(true).setNameFormat("mount-check-%d").build());

  /**
   * The kind of a call. Each kind has its own queue, because writes can hang while reads work, as
   * in a frozen file system.
   */
  enum Kind {
    /** A call on a file system that writes nothing. */
    READ,
    /** The write probe. */
    WRITE,
    /** A sample of a device in sysfs. */
    SYSFS,
    /** A direct read of a device. */
    DEVICE
  }

  /**
   * Describes a call that may hang.
   *
   * @param scope what may hang: a mounted directory or a device
   * @param subject a key that is equal for calls that have the same result
   * @param path the path through which the call enters a mount, or null if it enters none
   */
  record Step(Kind kind, Object scope, Object subject, @Nullable Path path) {

    /** Returns a step that enters no mount, and whose scope is the device. */
    static Step onDevice(Kind kind, String deviceNumber, Object subject) {
      return new Step(kind, deviceNumber, subject, /* path= */ null);
    }

    private Key queueKey() {
      return new Key(kind, scope);
    }

    private Key resultKey() {
      return new Key(kind, subject);
    }

    /**
     * Whether both steps enter the same mounted directory according to the current table. Equal
     * scopes do not prove that: a step that started with an older table may be stuck in a mount
     * that was not in that table.
     */
    private boolean entersSameMountAs(Step other, MountTable table) {
      return mountedDirectoryIn(table).equals(other.mountedDirectoryIn(table));
    }

    private Optional<Mount.Place> mountedDirectoryIn(MountTable table) {
      return path == null ? Optional.empty() : table.containing(path).map(Mount::place);
    }
  }

  private record Key(Kind kind, Object value) {}

  /**
   * The rest of a check, which a call starts but does not wait for. The future is wrapped so that
   * the call's timeout does not cover it.
   */
  private record Continuation(CompletableFuture<Finding> finding) {}

  /** A running call. Its result fails with a {@link TimeoutException} once the timeout passes. */
  private record Call(Step step, long startNanos, CompletableFuture<Continuation> result) {}

  /** Fails the result of a call with a {@code TimeoutException} after a delay. */
  interface Timer {
    /** The kind of the call lets a test select the calls that time out. */
    void failAfter(Duration delay, Kind kind, CompletableFuture<?> result);
  }

  static final Timer REAL_TIMER =
      (delay, kind, result) -> {
        var _ = result.orTimeout(NANOSECONDS.convert(delay), NANOSECONDS);
      };

  private final Duration timeout;
  private final Ticker ticker;
  private final Timer timer;

  @GuardedBy("this")
  private final ListMultimap<Key, Call> running = ArrayListMultimap.create();

  /**
   * The results of calls that returned after their timeout. Without them, a call that always fails
   * just after the timeout would only ever look slow.
   */
  private final Cache<Key, Finding> lateResults;

  /** Creates a watchdog whose calls time out in real time. The ticker measures their age. */
  Watchdog(Duration timeout, Ticker ticker) {
    this(timeout, ticker, REAL_TIMER);
  }

  @SuppressWarnings("deprecation") // Guava's Android flavor lacks the overload for a Duration.
  Watchdog(Duration timeout, Ticker ticker, Timer timer) {
    this.timeout = timeout;
    this.ticker = ticker;
    this.timer = timer;
    lateResults =
        CacheBuilder.newBuilder()
            .ticker(ticker)
            .expireAfterWrite(LATE_RESULT_AGE.toNanos(), NANOSECONDS)
            .build();
  }

  /**
   * Runs the work with a timeout, or joins a running call with the same subject. If a call with
   * another subject is running in the scope, the work waits for it, and times out if that call
   * does. If the work throws or times out, the result is a finding that reports that failure.
   *
   * @param work makes the system calls, and returns the rest of the check. The timeout covers the
   *     calls, but not the returned future
   */
  synchronized CompletableFuture<Finding> run(
      Step step, MountTable table, Supplier<CompletableFuture<Finding>> work) {
    for (Call call : running.get(step.queueKey())) {
      if (call.step().entersSameMountAs(step, table)) {
        boolean isSameSubject = call.step().subject().equals(step.subject());
        return isSameSubject ? resultOf(call, step) : runAfter(call, step, table, work);
      }
    }
    var result = new CompletableFuture<Continuation>();
    timer.failAfter(timeout, step.kind(), result);
    var call = new Call(step, ticker.read(), result);
    running.put(step.queueKey(), call);
    start(call, () -> new Continuation(work.get()));
    return resultOf(call, step);
  }

  /** Runs the work once an earlier call has returned. If that call times out, so does the work. */
  private CompletableFuture<Finding> runAfter(
      Call earlier, Step step, MountTable table, Supplier<CompletableFuture<Finding>> work) {
    return earlier
        .result()
        .handle((_, error) -> error instanceof TimeoutException)
        .thenCompose(hasTimedOut -> hasTimedOut ? resultOf(earlier, step) : run(step, table, work));
  }

  /** Returns the finding for a step that waits for a call, which may be the step's own call. */
  private CompletableFuture<Finding> resultOf(Call call, Step waitingStep) {
    return call.result()
        .exceptionally(
            error -> new Continuation(completedFuture(findingOfFailure(call, waitingStep, error))))
        .thenCompose(Continuation::finding);
  }

  /**
   * Starts a call. When its work returns, the call is removed from {@link #running} before its
   * result is completed, so that the next check starts a new call.
   */
  private void start(Call call, Supplier<Continuation> work) {
    var _ =
        completedFuture(work)
            .thenApplyAsync(Supplier::get, THREADS) // Also catches a failure to start a thread.
            .whenComplete((continuation, error) -> {
              if (error == null) {
                // Only a continuation that has already finished yields a late result.
                end(call, continuation.finding().getNow(NO_LATE_RESULT));
                call.result().complete(continuation);
              } else {
                end(call, NO_LATE_RESULT);
                call.result().completeExceptionally(error);
              }
            });
  }

  /** Removes a call that has returned, and keeps its finding if it came after the timeout. */
  private synchronized void end(Call call, Finding finding) {
    running.remove(call.step().queueKey(), call);
    boolean hasTimedOut = call.result().isDone();
    if (hasTimedOut) {
      lateResults.put(call.step().resultKey(), finding);
    } else {
      lateResults.invalidate(call.step().resultKey());
    }
  }

  /**
   * Returns the finding for a call that has thrown or timed out. A timeout is added to the late
   * result of an earlier call, unless that result already shows the volume as inaccessible.
   */
  private Finding findingOfFailure(Call call, Step waitingStep, Throwable error) {
    if (!(error instanceof TimeoutException)) {
      return Finding.of(MountFault.CHECK_FAILED.report(Causes.rootOf(error).toString()));
    }
    Finding late =
        requireNonNullElse(lateResults.getIfPresent(waitingStep.resultKey()), NO_LATE_RESULT);
    if (late.report().has(VolumeHealthStatusType.INACCESSIBLE)) {
      return late.asStuck();
    }
    return late.plusMountReport(reportTimeout(call)).asStuck();
  }

  private VolumeHealthReport reportTimeout(Call call) {
    boolean isWrite = call.step().kind() == Kind.WRITE;
    String what = isWrite ? "no response to a write" : "no response";
    Duration overdue = Duration.ofNanos(ticker.read() - call.startNanos()).minus(timeout);
    if (overdue.compareTo(HUNG_AFTER) < 0) {
      return MountFault.UNRESPONSIVE.report(what + " within " + timeout.toMillis() + " ms");
    }
    MountFault fault = isWrite ? MountFault.WRITE_FAILED : MountFault.HUNG;
    return fault.report(what + " for more than a minute");
  }
}
