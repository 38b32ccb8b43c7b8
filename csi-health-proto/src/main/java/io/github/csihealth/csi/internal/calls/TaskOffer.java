package io.github.csihealth.csi.internal.calls;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Offers one task to another thread of an executor, and lets the caller withdraw it if no thread is
 * free. A caller that runs on that executor itself could otherwise wait for its own thread.
 */
public final class TaskOffer implements Executor {
  private static final long MAX_BLOCKING_MILLIS = 200;

  private final Executor executor;
  private final AtomicReference<@Nullable Runnable> offered = new AtomicReference<>();
  private final CountDownLatch accepted = new CountDownLatch(1);
  private volatile boolean hasUsedTheCaller;

  public TaskOffer(Executor executor) {
    this.executor = executor;
  }

  /**
   * Offers the task. A full executor may queue it, reject it, block, or use the calling thread. In
   * each case this method returns, and the task can still be withdrawn.
   */
  @Override
  public void execute(Runnable task) {
    offered.set(task);
    Thread caller = Thread.currentThread();
    // The caller submits it, because an executor may copy thread-local state from that thread.
    var submission = new FutureTask<>(() -> executor.execute(() -> acceptFrom(caller)), true);
    CompletableFuture.delayedExecutor(MAX_BLOCKING_MILLIS, MILLISECONDS, Runnable::run)
        .execute(() -> submission.cancel(true));
    submission.run();
    if (submission.isCancelled()) {
      Thread.interrupted(); // That interrupt was only meant to end the blocking.
    }
  }

  private void acceptFrom(Thread caller) {
    if (Thread.currentThread().equals(caller)) {
      hasUsedTheCaller = true;
      return;
    }
    Optional<Runnable> task = withdraw();
    accepted.countDown();
    task.ifPresent(Runnable::run);
  }

  /** Runs a withdrawn task with the executor's thread-local state, and may block for it. */
  public void runOnCaller(Runnable task) {
    if (hasUsedTheCaller) {
      executor.execute(task); // It may have cleared that state when the offer returned.
    } else {
      task.run();
    }
  }

  /** Withdraws the task and returns it, unless a thread accepts it within this time. */
  public Optional<Runnable> withdrawAfter(Duration wait) {
    if (offered.get() != null) {
      var unused = Uninterruptibles.awaitUninterruptibly(accepted, wait.toNanos(), NANOSECONDS);
    }
    return withdraw();
  }

  /** Withdraws the task and returns it, unless a thread has accepted it. */
  public Optional<Runnable> withdraw() {
    return Optional.ofNullable(offered.getAndSet(null));
  }
}
