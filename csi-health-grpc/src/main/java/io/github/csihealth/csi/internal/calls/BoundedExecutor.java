package io.github.csihealth.csi.internal.calls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Uses a limited number of another executor's threads, and queues the rest. Tasks must not throw.
 */
final class BoundedExecutor implements Executor {

  private final Executor threads;

  @GuardedBy("this")
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private int availableThreads;

  BoundedExecutor(Executor threads, int limit) {
    this.threads = threads;
    this.availableThreads = limit;
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      if (availableThreads == 0) {
        waiting.add(task);
        return;
      }
      availableThreads--;
    }
    try {
      threads.execute(() -> drain(task));
    } catch (RuntimeException | Error rejected) {
      synchronized (this) {
        availableThreads++;
      }
      throw rejected;
    }
  }

  /** Runs a task, and then the waiting tasks until none is left. */
  private void drain(Runnable first) {
    first.run();
    for (Runnable task = takeNextOrReleaseThread();
        task != null;
        task = takeNextOrReleaseThread()) {
      // Clear the interrupt flag, so that one task's timeout does not interrupt the next task.
      Thread.interrupted();
      task.run();
    }
  }

  /**
   * Takes the next waiting task. If there is none, it returns null and counts the current thread as
   * available.
   */
  private synchronized @Nullable Runnable takeNextOrReleaseThread() {
    if (waiting.isEmpty()) {
      availableThreads++;
    }
    return waiting.poll();
  }
}
