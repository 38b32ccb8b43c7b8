package io.github.csihealth.testkit;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;

/**
 * A clock that only moves when the test advances or sets it. Tasks on its {@link #scheduler} run as
 * the clock advances, so a test never has to sleep. Any thread may read the clock or schedule
 * tasks, but only one thread at a time should advance it, or a repeating task can miss some of its
 * runs.
 *
 * <pre>{@code
 * ManualClock clock = new ManualClock(Instant.parse("2026-01-01T12:00:00Z"));
 * clock.scheduler().scheduleWithFixedDelay(operator::look, 0, 30, SECONDS);
 * clock.advance(Duration.ofMinutes(10)); // The task has run 21 times.
 * }</pre>
 *
 * <p>A task that throws fails the test, because code that has crashed would otherwise pass every
 * assertion that it does nothing. If a task is meant to throw, see {@link
 * #keepingFailuresInFutures}.
 */
public final class ManualClock extends Clock {

  private static final int MAX_SUPPRESSED_FAILURES = 10;

  /** The pending tasks of all schedulers, earliest first. This clock's lock guards all fields. */
  private final PriorityQueue<ManualScheduler.Task<?>> tasks = new PriorityQueue<>();

  /** The exceptions that nobody has read from the futures of their tasks, oldest first. */
  private final Map<ManualScheduler.Task<?>, Throwable> unreadFailures = new LinkedHashMap<>();

  private boolean keepsFailuresInFutures;

  private Instant now;

  /** How far the clock has advanced since its creation. {@link #set} does not change this value. */
  private Duration elapsed = Duration.ZERO;

  /** Creates a clock in UTC that starts at the given time. */
  public ManualClock(Instant start) {
    this.now = start;
  }

  /**
   * Stops {@link #advance} from throwing if a task throws, so that the test can read the exception
   * from the task's future. The clocks of {@code CsiHealthExtension} and {@code ClusterHistory} are
   * in this mode, and both call {@link #assertNoTaskFailed} when the test ends.
   *
   * @return this clock
   */
  @CanIgnoreReturnValue
  public synchronized ManualClock keepingFailuresInFutures() {
    keepsFailuresInFutures = true;
    return this;
  }

  /**
   * Throws if a task has thrown, unless its exception has been read with {@link Future#get} or
   * {@link Future#exceptionNow}. Each exception is reported only once.
   *
   * @throws AssertionError with the first such exception as its cause, and the next ones suppressed
   */
  public synchronized void assertNoTaskFailed() {
    if (unreadFailures.isEmpty()) {
      return;
    }
    List<Throwable> failures = List.copyOf(unreadFailures.values());
    unreadFailures.clear();
    var error =
        new AssertionError(
            "A task on the ManualClock has thrown %s. If it is meant to throw, %sread the exception with get() on its future"
                .formatted(
                    failures.getFirst(),
                    keepsFailuresInFutures ? "" : "call keepingFailuresInFutures(), and "),
            failures.getFirst());
    failures.stream().skip(1).limit(MAX_SUPPRESSED_FAILURES).forEach(error::addSuppressed);
    throw error;
  }

  @Override
  public synchronized Instant instant() {
    return now;
  }

  /**
   * Advances the clock and runs the scheduled tasks that become due. They run sequentially on the
   * calling thread, before this method returns. While a task runs, the clock shows the time for
   * which it was scheduled.
   *
   * @param time how far to advance. A negative duration sets the clock back, as {@link #set} does,
   *     and runs no tasks
   * @return the new time
   * @throws IllegalArgumentException if the new time would be outside the range of {@link Instant}.
   *     The clock is then unchanged, and no task has run
   * @throws AssertionError if a task has thrown, unless the clock is {@link
   *     #keepingFailuresInFutures}. The clock has then advanced, and all due tasks have run
   */
  public Instant advance(Duration time) {
    checkRange(time);
    if (time.isNegative()) {
      synchronized (this) {
        return set(now.plus(time));
      }
    }
    Duration remaining = time;
    while (true) {
      ManualScheduler.Task<?> next;
      synchronized (this) {
        next = tasks.peek();
        if (next == null || !isDueWithin(next, remaining)) {
          Instant end = moveForward(remaining);
          if (!keepsFailuresInFutures) {
            assertNoTaskFailed();
          }
          return end;
        }
        Duration wait = next.dueAtElapsed().minus(elapsed);
        if (!wait.isNegative()) { // An overdue task must not set the clock back.
          moveForward(wait);
          remaining = remaining.minus(wait);
        }
        tasks.remove();
      }
      next.run();
    }
  }

  private synchronized boolean isDueWithin(ManualScheduler.Task<?> task, Duration time) {
    return task.dueAtElapsed().compareTo(elapsed.plus(time)) <= 0;
  }

  private void checkRange(Duration time) {
    try {
      var _ = instant().plus(time);
    } catch (ArithmeticException | DateTimeException e) {
      throw new IllegalArgumentException(
          "advancing by " + time + " would take the clock outside the range of Instant", e);
    }
  }

  /** Moves the clock forward without running tasks, and returns the new time. */
  private synchronized Instant moveForward(Duration time) {
    elapsed = elapsed.plus(time);
    return set(now.plus(time));
  }

  /**
   * Sets the clock to the given time, to simulate a correction of the system clock. Unlike {@link
   * #advance}, this runs no tasks and does not change their remaining delays.
   *
   * @return the new time
   */
  public synchronized Instant set(Instant time) {
    now = time;
    return now;
  }

  /**
   * Returns a new scheduler that is driven by this clock. Its tasks only run during {@link
   * #advance}; call {@code advance(Duration.ZERO)} to run those that are already due. Shutting the
   * scheduler down cancels its pending tasks.
   *
   * <p>As with any scheduler, a repeating task that throws does not run again, and its future holds
   * the exception. The clock cannot see an exception that the task itself catches, as the tasks of
   * {@code CompletableFuture.runAsync} do.
   */
  public ScheduledExecutorService scheduler() {
    return new ManualScheduler(this);
  }

  synchronized Duration elapsed() {
    return elapsed;
  }

  synchronized void add(ManualScheduler.Task<?> task) {
    tasks.add(task);
  }

  synchronized void recordFailure(ManualScheduler.Task<?> task, Throwable failure) {
    unreadFailures.put(task, failure);
  }

  synchronized void markFailureAsRead(ManualScheduler.Task<?> task) {
    unreadFailures.remove(task);
  }

  /** Removes and returns the pending tasks of a scheduler. */
  synchronized List<ManualScheduler.Task<?>> removeTasks(ManualScheduler scheduler) {
    var removed = tasks.stream().filter(task -> task.belongsTo(scheduler)).toList();
    tasks.removeAll(removed);
    return removed;
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  /** Returns a view of this clock in another time zone. The view moves with this clock. */
  @Override
  public Clock withZone(ZoneId zone) {
    InstantSource source = () -> instant();
    return source.withZone(zone);
  }

  @Override
  public String toString() {
    return instant().toString();
  }
}
