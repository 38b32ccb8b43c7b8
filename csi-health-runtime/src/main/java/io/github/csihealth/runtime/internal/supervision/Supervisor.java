package io.github.csihealth.runtime.internal.supervision;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Notices work that makes no progress, and threads that crash. Each loop of the runtime, and each
 * call of a user's code, is a {@link Task}. It has no thread and takes no lock, so probes can
 * always read it.
 */
public final class Supervisor {

  /** Far longer than a request, or a pause for garbage collection. */
  public static final Duration DEFAULT_STALL_TIMEOUT = Duration.ofMinutes(2);

  /** Work that is stalled if it neither ends nor reports progress in time. */
  public final class Task implements AutoCloseable {
    private final String name;

    /** By {@link System#nanoTime}. */
    private volatile long deadline;

    private Task(String name) {
      this.name = name;
      progressed();
    }

    public void progressed() {
      mayWait(Duration.ZERO);
    }

    /** Reports progress, after which the task may be idle for this long. */
    public void mayWait(Duration time) {
      deadline = System.nanoTime() + Durations.capped(time).toNanos() + stallTimeout.toNanos();
    }

    public boolean isStalled() {
      return System.nanoTime() - deadline > 0;
    }

    @Override
    public void close() {
      tasks.remove(this);
    }
  }

  public final Log log;

  /** How long a task may be late. */
  public final Duration stallTimeout;

  private final Set<Task> tasks = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Throwable> crash = new CompletableFuture<>();

  public Supervisor(System.Logger logger, Duration stallTimeout) {
    this.stallTimeout = stallTimeout;
    log = new Log(new SupervisedLogger(logger, this));
  }

  public static Supervisor of(Class<?> source) {
    return new Supervisor(System.getLogger(source.getName()), DEFAULT_STALL_TIMEOUT);
  }

  /** Begins a task, whose name is the subject of a sentence, such as "the poll loop". */
  public Task begin(String name) {
    var task = new Task(name);
    tasks.add(task);
    return task;
  }

  /** Runs a user's callback as a task. Whatever it throws is only logged. */
  public void call(String name, Runnable callback) {
    call(name, () -> "", callback);
  }

  /** Runs a callback, and names what it was called with if that is logged as its failure. */
  @SuppressWarnings("try") // The task is watched while it is open.
  public void call(String name, Supplier<String> detail, Runnable callback) {
    try (Task unused = begin(name)) {
      callback.run();
    } catch (Throwable e) {
      log.errorThrottled(name + " failed", detail.get(), e);
    }
  }

  /** The body of a thread, which has crashed if that throws. */
  public Runnable guarded(Runnable body) {
    return () -> {
      try {
        body.run();
      } catch (Throwable e) {
        crashed(e);
      }
    };
  }

  /** A callback into the engine, whose state cannot be trusted after an {@link Error}. */
  public <T> Consumer<T> vital(Consumer<T> callback) {
    return value -> {
      try {
        callback.accept(value);
      } catch (Error e) {
        crashed(e);
      }
    };
  }

  private void crashed(Throwable cause) {
    if (crash.complete(cause)) {
      log.error("thread " + Thread.currentThread().getName() + " has crashed", cause);
    }
  }

  /** Runs the action at the first crash. */
  public void onCrash(Runnable action) {
    var unused = crash.thenRun(action);
  }

  public Optional<Throwable> crash() {
    return Optional.ofNullable(crash.getNow(null));
  }

  /** What has crashed or is stalled. */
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
        "stalled for over %ds: %s".formatted(stallTimeout.toSeconds(), String.join(", ", stalled)));
  }
}
