package io.github.csihealth.runtime.internal.monitor;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.internal.supervision.Threads;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;

/**
 * Runs one term of an elected leader on a thread of its own, so that the monitor's thread can
 * release the Lease even if the term stalls. Any thread may call {@link #interrupt}, and only the
 * monitor's thread calls the other methods.
 */
final class TermThread {
  /**
   * How long the release of the Lease waits for a stalled term. Once such a term resumes, it can at
   * most withdraw its heartbeat.
   */
  private static final Duration STALLED_TERM_WAIT = Duration.ofSeconds(3);

  private final TermRunner terms;
  private final Supervisor supervisor;
  private final FutureTask<Boolean> task;
  private final Thread thread;

  private volatile boolean areWritesForbidden;

  /** Creates the thread, but does not start it. The term writes only while the Lease is held. */
  TermThread(TermRunner terms, BooleanSupplier isLeaseHeld, Supervisor supervisor) {
    this.terms = terms;
    this.supervisor = supervisor;
    BooleanSupplier mayWrite = () -> !areWritesForbidden && isLeaseHeld.getAsBoolean();
    task =
        new FutureTask<>(() -> {
          terms.runTerm(mayWrite);
          return true; // A Callable needs a result, but only its exception is used.
        });
    thread = Threads.foreground("leader", task);
  }

  void start() {
    thread.start();
  }

  void interrupt() {
    thread.interrupt();
  }

  /** Keeps the term from beginning another write, although the Lease is still held. */
  void forbidWrites() {
    areWritesForbidden = true;
  }

  /** Waits for the thread to end, and returns whether it has. */
  boolean awaitEnd(Duration timeout) throws InterruptedException {
    thread.join(Math.max(1, timeout.toMillis())); // With 0, join would wait forever.
    return !thread.isAlive();
  }

  /** Throws the failure that has ended the term, if there is one. */
  void rethrowFailure() throws MonitorException, InterruptedException {
    if (!task.isDone()) {
      return;
    }
    try {
      task.get();
    } catch (ExecutionException e) {
      Throwable cause = requireNonNull(e.getCause());
      Throwables.throwIfInstanceOf(cause, MonitorException.class);
      Throwables.throwIfUnchecked(cause);
      // Otherwise the term was interrupted because the Lease is lost, which is no failure.
    }
  }

  /**
   * Interrupts the term, and waits for it to end. If the supervisor finds a stall or a crash, the
   * term is abandoned instead, and its thread is left running.
   */
  void stop() {
    thread.interrupt();
    do {
      Uninterruptibles.joinUninterruptibly(thread, STALLED_TERM_WAIT.toNanos(), NANOSECONDS);
    } while (thread.isAlive() && supervisor.problem().isEmpty());
    terms.abandonCurrent();
  }
}
