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
  private int available;

  BoundedExecutor(Executor threads, int limit) {
    this.threads = threads;
    this.available = limit;
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      if (available == 0) {
        waiting.add(task);
        return;
      }
      available--;
    }
    try {
      threads.execute(() -> drain(task));
    } catch (RuntimeException | Error rejected) {
      synchronized (this) {
        available++;
      }
      throw rejected;
    }
  }

  private void drain(Runnable first) {
    first.run();
    for (Runnable task = nextOrRelease(); task != null; task = nextOrRelease()) {
      Thread.interrupted(); // The timeout of one task must not interrupt the next.
      task.run();
    }
  }

  private synchronized @Nullable Runnable nextOrRelease() {
    if (waiting.isEmpty()) {
      available++;
    }
    return waiting.poll();
  }
}
