package io.github.csihealth.testkit;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(600)
class ManualClockTest {

  private final ManualClock clock = new ManualClock(Instant.parse("2026-01-01T12:00:00Z"));
  private final ScheduledExecutorService scheduler = clock.scheduler();

  /** What has run, and when. */
  private final List<String> runs = new ArrayList<>();

  private Runnable task(String name) {
    return () -> runs.add(name + " " + LocalTime.now(clock));
  }

  @Test
  void theClockMovesOnlyWhenItIsTold() {
    assertThat(clock.instant()).isEqualTo("2026-01-01T12:00:00Z");
    assertThat(clock.advance(Duration.ofMinutes(5))).isEqualTo("2026-01-01T12:05:00Z");
    assertThat(clock.advance(Duration.ofHours(-1))).isEqualTo("2026-01-01T11:05:00Z");
    assertThat(clock.instant()).isEqualTo("2026-01-01T11:05:00Z");
  }

  @Test
  void aClockInAnotherZoneMovesAlong() {
    Clock other = clock.withZone(ZoneOffset.ofHours(2));
    clock.advance(Duration.ofMinutes(5));
    assertThat(LocalTime.now(other)).isEqualTo("14:05");
  }

  @Test
  void eachTaskRunsAtItsTime() throws Exception {
    scheduler.scheduleAtFixedRate(task("rate"), 1, 2, MINUTES);
    scheduler.scheduleWithFixedDelay(task("delay"), 0, 3, MINUTES);
    scheduler.schedule(task("late"), 301, SECONDS);
    var answer = scheduler.schedule(() -> "done", 3, MINUTES);
    scheduler.execute(task("now"));
    assertThat(runs).isEmpty();

    clock.advance(Duration.ZERO);
    assertThat(runs).containsExactly("delay 12:00", "now 12:00");
    runs.clear();
    clock.advance(Duration.ofMinutes(5));
    assertThat(runs).containsExactly("rate 12:01", "rate 12:03", "delay 12:03", "rate 12:05");
    assertThat(answer.get()).isEqualTo("done");
    assertThat(clock.instant()).isEqualTo("2026-01-01T12:05:00Z");
  }

  @ParameterizedTest
  @EnumSource(TimeUnit.class)
  void theLongestDelayNeverEndsAndTheShortestHasEnded(TimeUnit unit) {
    clock.advance(Duration.ofDays(1));
    var never = clock.scheduler().schedule(() -> {}, Long.MAX_VALUE, unit);
    var once = clock.scheduler().scheduleAtFixedRate(() -> {}, 0, Long.MAX_VALUE, unit);
    var due = clock.scheduler().schedule(() -> {}, Long.MIN_VALUE, unit);
    clock.advance(Duration.ofDays(365));
    assertThat(never.isDone()).isFalse();
    assertThat(once.isDone()).as("it still waits for its second run").isFalse();
    assertThat(due.isDone()).isTrue();
  }

  @Test
  void aTaskCanScheduleTheNext() {
    scheduler.schedule(() -> scheduler.schedule(task("next"), 1, MINUTES), 1, MINUTES);
    clock.advance(Duration.ofMinutes(5));
    assertThat(runs).containsExactly("next 12:02");
  }

  @Test
  void aTaskCanTakeTime() {
    scheduler.schedule(() -> clock.advance(Duration.ofMinutes(3)), 1, MINUTES);
    scheduler.schedule(task("late"), 2, MINUTES);
    scheduler.schedule(task("next"), 5, MINUTES);
    clock.advance(Duration.ofMinutes(5));
    assertThat(runs).containsExactly("late 12:02", "next 12:05");
    assertThat(clock.instant())
        .as("the test's 5 minutes and the task's 3")
        .isEqualTo("2026-01-01T12:08:00Z");
  }

  @Test
  void manyThreadsCanMoveTheClock() {
    var count = new AtomicInteger();
    scheduler.scheduleAtFixedRate(count::incrementAndGet, 1, 1, SECONDS);
    IntStream.range(0, 10_000).parallel().forEach(i -> clock.advance(Duration.ofSeconds(1)));
    assertThat(clock.instant())
        .isEqualTo(Instant.parse("2026-01-01T12:00:00Z").plusSeconds(10_000));
    assertThat(count).hasPositiveValue();
  }

  @Test
  void noTimePassesWhenTheClockIsSet() {
    scheduler.schedule(task("task"), 10, MINUTES);
    clock.set(Instant.parse("2026-01-01T18:00:00Z"));
    clock.advance(Duration.ofHours(-1)); // Going back does not count for tasks either.
    clock.advance(Duration.ofMinutes(9));
    assertThat(runs).isEmpty();
    clock.advance(Duration.ofMinutes(1));
    assertThat(runs).containsExactly("task 17:10");
  }

  /** Any other ScheduledExecutorService does the same. */
  @Test
  void aTaskThatFailsIsNotRepeated() {
    Runnable failing =
        () -> {
          task("failing").run();
          throw new IllegalStateException("no answer");
        };
    var future = scheduler.scheduleWithFixedDelay(failing, 1, 1, MINUTES);
    clock.keepingFailuresInFutures();
    clock.advance(Duration.ofMinutes(5));
    assertThat(runs).containsExactly("failing 12:01");
    assertThatThrownBy(future::get).hasRootCauseMessage("no answer");
  }

  @Test
  void noTaskRunsAfterItsCancellationOrTheShutdownOfItsScheduler() {
    scheduler.scheduleAtFixedRate(task("cancelled"), 1, 1, MINUTES).cancel(false);
    scheduler.scheduleAtFixedRate(task("ended"), 1, 1, MINUTES);
    scheduler.schedule(scheduler::shutdown, 90, SECONDS);
    ScheduledExecutorService anotherScheduler = clock.scheduler();
    anotherScheduler.schedule(task("other"), 5, MINUTES);
    clock.advance(Duration.ofMinutes(5));
    assertThat(runs).containsExactly("ended 12:01", "other 12:05");
    assertThat(scheduler.isTerminated()).isTrue();
    assertThatThrownBy(() -> scheduler.execute(task("refused")))
        .isInstanceOf(RejectedExecutionException.class);
  }

  @Test
  void aRepeatingTaskThatRunsDuringTheShutdownIsCancelled() {
    Runnable shutDown =
        () -> {
          task("last").run();
          scheduler.shutdown();
        };
    var future = scheduler.scheduleWithFixedDelay(shutDown, 1, 1, MINUTES);
    clock.advance(Duration.ofMinutes(5));
    assertThat(runs).containsExactly("last 12:01");
    assertThat(future.isCancelled()).isTrue();
  }
}
