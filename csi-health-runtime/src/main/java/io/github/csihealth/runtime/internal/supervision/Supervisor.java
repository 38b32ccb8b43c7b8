package io.github.csihealth.runtime.internal.supervision;

import com.google.common.base.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Detects work that makes no progress, and threads that crash. Each loop of the runtime, and each
 * call of a user's code, is a {@link Task}.
 *
 * <p>This class is thread-safe. It has no thread and takes no lock, so a probe never blocks on it.
 */
public final class Supervisor {

  /** Far longer than a request or a pause for garbage collection takes. */
  public static final Duration DEFAULT_STALL_TIMEOUT = Duration.ofMinutes(2);

  /** Work that is stalled if it neither ends nor reports progress in time. */
  public final class Task implements AutoCloseable {
    private final String name;

    /** The time after which the task is stalled, by the ticker. */
    private volatile long deadline;

    private Task(String name) {
      this.name = name;
      reportProgress();
    }

    public void reportProgress() {
      expectProgressWithin(Duration.ZERO);
    }

    /** Reports progress. The task may then be idle for this time plus the stall timeout. */
    public void expectProgressWithin(Duration time) {
      deadline = ticker.read() + Durations.capped(time).toNanos() + stallTimeout.toNanos();
    }

    public boolean isStalled() {
      return ticker.read() - deadline > 0;
    }

    @Override
    public void close() {
      tasks.remove(this);
    }
  }

  private final Log log;
  private final Duration stallTimeout;
  private final Ticker ticker;
  private final Set<Task> tasks = ConcurrentHashMap.newKeySet();

  /** Completes with the cause of the first crash. */
  private final CompletableFuture<Throwable> crash = new CompletableFuture<>();

  public Supervisor(System.Logger logger, Duration stallTimeout) {
    this(logger, stallTimeout, Ticker.systemTicker());
  }

  public Supervisor(System.Logger logger, Duration stallTimeout, Ticker ticker) {
    this.stallTimeout = stallTimeout;
    this.ticker = ticker;
    log = new Log(new SupervisedLogger(logger, this));
  }

  /** Returns a supervisor that logs to the system logger named after this class. */
  public static Supervisor of(Class<?> source) {
    return new Supervisor(System.getLogger(source.getName()), DEFAULT_STALL_TIMEOUT);
  }

  public Log log() {
    return log;
  }

  /** Returns how long a task may be overdue before it counts as stalled. */
  public Duration stallTimeout() {
    return stallTimeout;
  }

  /** Returns the ticker that measures stalls, and the grace periods of the probes. */
  public Ticker ticker() {
    return ticker;
  }

  /** Begins a task, whose name is the subject of a sentence, such as "the poll loop". */
  public Task begin(String name) {
    var task = new Task(name);
    tasks.add(task);
    return task;
  }

  /** Runs a user's callback as a task. Whatever it throws is only logged. */
  public void callLoggingFailure(String name, Runnable callback) {
    callLoggingFailure(name, () -> "", callback);
  }

  /**
   * Runs a user's callback as a task. Whatever it throws is only logged.
   *
   * @param detail returns the text to append to that log message, such as the callback's argument
   */
  public void callLoggingFailure(String name, Supplier<String> detail, Runnable callback) {
    try (var _ = begin(name)) {
      callback.run();
    } catch (Throwable e) {
      log.errorThrottled(name + " failed", detail.get(), e);
    }
  }

  /** Wraps the body of a thread, so that anything that it throws is recorded as a crash. */
  public Runnable crashOnThrowable(Runnable body) {
    return () -> {
      try {
        body.run();
      } catch (Throwable e) {
        recordCrash(e);
      }
    };
  }

  /**
   * Wraps a callback into the engine, so that an {@link Error} is recorded as a crash. The engine's
   * state cannot be trusted after an error. Exceptions still reach the caller.
   */
  public <T> Consumer<T> crashOnError(Consumer<T> callback) {
    return value -> {
      try {
        callback.accept(value);
      } catch (Error e) {
        recordCrash(e);
      }
    };
  }

  private void recordCrash(Throwable cause) {
    if (crash.complete(cause)) {
      log.error("thread " + Thread.currentThread().getName() + " has crashed", cause);
    }
  }

  /** Runs the action at the first crash. */
  public void onCrash(Runnable action) {
    var _ = crash.thenRun(action);
  }

  /** Returns the cause of the first crash, if there was one. */
  public Optional<Throwable> crash() {
    return Optional.ofNullable(crash.getNow(null));
  }

  /** Describes the crash or the stalled tasks, if there are any. */
  public Optional<String> problem() {
    if (crash.isDone()) {
      return Optional.of(Log.oneLine("a thread has crashed: " + crash.join()));
    }
    List<String> stalled =
        tasks.stream().filter(Task::isStalled).map(task -> task.name).distinct().sorted().toList();
    if (stalled.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "stalled for over %ss: %s".formatted(stallTimeout.toSeconds(), String.join(", ", stalled)));
  }
}
