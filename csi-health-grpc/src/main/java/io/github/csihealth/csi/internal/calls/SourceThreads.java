package io.github.csihealth.csi.internal.calls;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.BiConsumer;

/**
 * The threads on which the sources of one {@code HealthService} run, and their limits. A call that
 * ignores its interrupt keeps its thread, so without limits each retry could leak a thread.
 *
 * <p>Instances are thread-safe.
 */
public final class SourceThreads {
  static final int MAX_PER_SUBJECT = 16;
  static final int MAX_IN_ALL = 1000;

  /**
   * While this many threads are busy, a subject that already has a thread gets no second one,
   * whether for a retry or for another request. That leaves threads for the volumes that do not
   * hang.
   */
  static final int MAX_FOR_RETRIES = MAX_IN_ALL / 2;

  /** What a call is about. The volume ID is empty for a list or the storage. */
  public record Subject(String source, String volumeId) {}

  private final Executor executor;
  private final BiConsumer<CompletableFuture<?>, Duration> timer;

  /** The subject of each busy thread. */
  @GuardedBy("this")
  private final Multiset<Subject> running = HashMultiset.create();

  public SourceThreads(Executor executor) {
    this(executor, SourceThreads::setTimeout);
  }

  /**
   * Creates an instance with a custom timer, for tests.
   *
   * @param timer fails a future with a {@code TimeoutException} after a delay
   */
  public SourceThreads(Executor executor, BiConsumer<CompletableFuture<?>, Duration> timer) {
    this.executor = executor;
    this.timer = timer;
  }

  private static void setTimeout(CompletableFuture<?> future, Duration delay) {
    var _ = future.orTimeout(NANOSECONDS.convert(delay), NANOSECONDS);
  }

  Executor executor() {
    return executor;
  }

  /** Returns threads that end with their task, and never keep the JVM alive. */
  public static SourceThreads daemons() {
    ThreadFactory factory = daemonFactory("csi-health-scan");
    return new SourceThreads(task -> factory.newThread(task).start());
  }

  /**
   * Returns a pool with a thread for each concurrent task. The threads are not virtual, because a
   * call that hangs in a file system would keep the carrier that other virtual threads need.
   */
  public static Executor newDaemonPool() {
    return Executors.newCachedThreadPool(daemonFactory("csi-health-source"));
  }

  private static ThreadFactory daemonFactory(String name) {
    ClassLoader driverClasses = Thread.currentThread().getContextClassLoader();
    return task -> {
      Thread thread = Thread.ofPlatform().name(name).daemon().unstarted(task);
      thread.setContextClassLoader(driverClasses); // The thread that starts it may have another.
      return thread;
    };
  }

  /** Returns whether the executor is an {@link ExecutorService} that has been shut down. */
  public boolean isShutDown() {
    return executor instanceof ExecutorService service && service.isShutdown();
  }

  /** Fails a future with a {@code TimeoutException} after a delay, unless it is done by then. */
  public void failAfter(CompletableFuture<?> future, Duration delay) {
    timer.accept(future, delay);
  }

  /**
   * Counts the current thread against the limits, until {@link #release}.
   *
   * @throws StatusException {@code RESOURCE_EXHAUSTED} at a limit
   */
  synchronized void acquire(Subject subject) throws StatusException {
    int subjectThreads = running.count(subject);
    if (subjectThreads >= MAX_PER_SUBJECT) {
      throw limitReached(MAX_PER_SUBJECT + " threads for this check");
    }
    if (running.size() >= MAX_IN_ALL) {
      throw limitReached(MAX_IN_ALL + " threads for all checks");
    }
    boolean isAlreadyRunning = subjectThreads > 0;
    if (isAlreadyRunning && running.size() >= MAX_FOR_RETRIES) {
      throw limitReached(MAX_FOR_RETRIES + " threads, above which none is retried");
    }
    running.add(subject);
  }

  synchronized void release(Subject subject) {
    running.remove(subject);
  }

  private static StatusException limitReached(String limit) {
    return Status.RESOURCE_EXHAUSTED
        .withDescription(
            "the health checks that are still running have reached the limit of %s. If they hang, restart the driver, and give its calls to the backend a timeout"
                .formatted(limit))
        .asException();
  }
}
