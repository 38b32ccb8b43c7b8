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
 *
 * <p>The executor may be a wrapper that sets thread-local variables before each task, and clears
 * them afterwards. For example, it may propagate a logging MDC or a security context. This class
 * calls those variables the <em>executor's state</em>. A withdrawn task may still need that state;
 * see {@link #runWithExecutorState}.
 *
 * <p>The offering thread calls all public methods. A thread of the executor races with it to take
 * the task, and only one of them gets it.
 */
public final class TaskOffer implements Executor {
  /** How long a full executor may block the submission. */
  private static final long MAX_BLOCKING_MILLIS = 200;

  private final Executor executor;

  /** The task, from when it is offered until a thread takes it. Otherwise null. */
  private final AtomicReference<@Nullable Runnable> offered = new AtomicReference<>();

  private final CountDownLatch accepted = new CountDownLatch(1);

  /**
   * Whether the offering thread may have lost the executor's state. A full executor with {@code
   * CallerRunsPolicy} runs a submission on the submitting thread. The wrapper then clears that
   * thread's variables when the submission ends, although the thread's own task is still running.
   */
  private volatile boolean mayHaveLostExecutorState;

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
    submitOrGiveUp(() -> acceptUnlessOn(caller));
  }

  /**
   * Submits to the executor, and gives up if it throws or blocks for {@link #MAX_BLOCKING_MILLIS}.
   * This happens on the calling thread, because an executor may copy thread-local state from that
   * thread.
   */
  private void submitOrGiveUp(Runnable acceptance) {
    // The FutureTask swallows a rejection, and lets the timer interrupt this thread only while it
    // is submitting.
    var submission = new FutureTask<>(() -> executor.execute(acceptance), /* result= */ true);
    CompletableFuture.delayedExecutor(MAX_BLOCKING_MILLIS, MILLISECONDS, Runnable::run)
        .execute(() -> submission.cancel(/* mayInterruptIfRunning= */ true));
    submission.run();
    if (submission.isCancelled()) {
      Thread.interrupted(); // Clears the timer's interrupt.
    }
  }

  /** Takes the task and runs it, unless the executor is using the offering thread. */
  private void acceptUnlessOn(Thread caller) {
    if (Thread.currentThread().equals(caller)) {
      mayHaveLostExecutorState = true;
      return;
    }
    Optional<Runnable> task = withdraw();
    accepted.countDown();
    task.ifPresent(Runnable::run);
  }

  /**
   * Runs a withdrawn task with the executor's state. The caller must be a thread of the executor.
   * It usually runs the task itself, and so blocks until the task ends.
   */
  public void runWithExecutorState(Runnable task) {
    if (mayHaveLostExecutorState) {
      // Submitting the task makes the executor set the state up again. If the executor is still
      // full, it runs the task on this thread, and otherwise on a thread that has become free.
      executor.execute(task);
    } else {
      task.run();
    }
  }

  /** Withdraws the task and returns it, unless a thread accepts it within this time. */
  public Optional<Runnable> withdrawAfter(Duration wait) {
    if (offered.get() != null) {
      var _ = Uninterruptibles.awaitUninterruptibly(accepted, wait.toNanos(), NANOSECONDS);
    }
    return withdraw();
  }

  /** Withdraws the task and returns it, unless a thread has accepted it. */
  public Optional<Runnable> withdraw() {
    return Optional.ofNullable(offered.getAndSet(null));
  }
}
