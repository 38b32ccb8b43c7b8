package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/**
 * The virtual time of mount checks. It passes when a test advances it, and when a check waits,
 * which takes no real time. No system call times out unless a test asks for it.
 */
final class FakeClock implements AutoCloseable {

  private record Timer(long due, Supplier<CompletableFuture<?>> task) {}

  private final Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private final AtomicLong nanos = new AtomicLong();

  /** The checks schedule all tasks with the same delay, so the oldest is due first. */
  private final Queue<Timer> timers = new ConcurrentLinkedQueue<>();

  private volatile Set<Watchdog.Kind> callsThatTimeOut = Set.of();
  private volatile ThrowingCallable inEachWait = () -> {};
  private volatile ThrowingCallable atEachReadOfTheClock = () -> {};
  private boolean isClosed;

  Time asTime() {
    return timeWith((delay, kind, result) -> {
      if (callsThatTimeOut.contains(kind)) {
        result.completeExceptionally(new TimeoutException());
      }
    });
  }

  /** Like {@link #asTime}, except that system calls time out in real time. */
  Time asTimeWithRealTimeouts() {
    return timeWith(Watchdog.REAL_TIMER);
  }

  private Time timeWith(Watchdog.Timer callTimer) {
    return new Time() {
      @Override
      public long read() {
        runHook(atEachReadOfTheClock);
        return nanos.get();
      }

      @Override
      CompletableFuture<Void> after(Duration delay) {
        nanos.addAndGet(delay.toNanos());
        return CompletableFuture.runAsync(() -> runHook(inEachWait));
      }

      @Override
      Watchdog.Timer callTimer() {
        return callTimer;
      }

      @Override
      Instant now() {
        return wallClock();
      }

      @Override
      void schedule(Duration delay, Supplier<CompletableFuture<?>> task) {
        timers.add(new Timer(nanos.get() + delay.toNanos(), task));
      }
    };
  }

  /** From now on, system calls of this kind time out as they start. No time passes for that. */
  void timeOutAtOnce(Watchdog.Kind kind) {
    callsThatTimeOut = Set.of(kind);
  }

  /** Sets what happens whenever a check waits between two samples of a device. */
  void inEachWait(ThrowingCallable hook) {
    inEachWait = hook;
  }

  void atEachReadOfTheClock(ThrowingCallable hook) {
    atEachReadOfTheClock = hook;
  }

  private synchronized void runHook(ThrowingCallable hook) {
    if (!isClosed) {
      assertThatCode(hook).doesNotThrowAnyException();
    }
  }

  /**
   * Stops the hooks, which write files. A call that has timed out outlives its test, and would
   * otherwise run them while JUnit deletes the folder.
   */
  @Override
  public synchronized void close() {
    isClosed = true;
  }

  Duration elapsed() {
    return Duration.ofNanos(nanos.get());
  }

  Instant wallClock() {
    return start.plus(elapsed());
  }

  /** Lets time pass between two checks, and runs what was scheduled for it. */
  void advanceSeconds(int seconds) {
    advance(Duration.ofSeconds(seconds));
  }

  void advance(Duration duration) {
    long end = nanos.get() + duration.toNanos();
    while (!timers.isEmpty() && timers.element().due() <= end) {
      Timer next = timers.remove();
      nanos.accumulateAndGet(next.due(), Math::max);
      next.task().get().join();
    }
    nanos.set(end);
  }

  /** Lets time pass in which the process is frozen, so that no scheduled task runs. */
  void freezeSeconds(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  int scheduledTasks() {
    return timers.size();
  }
}
