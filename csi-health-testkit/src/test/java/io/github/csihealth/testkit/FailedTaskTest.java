package io.github.csihealth.testkit;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A task that throws on a {@link ManualClock} fails the test, unless the test expects that. */
class FailedTaskTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Runnable CRASH =
      () -> {
        throw new AssertionError("100% wrong");
      };

  private final ManualClock clock = new ManualClock(Instant.EPOCH);
  private final ScheduledExecutorService scheduler = clock.scheduler();

  static List<Consumer<ScheduledExecutorService>> waysToSchedule() {
    return List.of(
        scheduler -> scheduler.execute(CRASH),
        scheduler -> assertThat(scheduler.submit(CRASH)).isNotDone(),
        scheduler -> assertThat(scheduler.submit(Executors.callable(CRASH))).isNotDone(),
        scheduler -> assertThat(scheduler.schedule(CRASH, 1, MINUTES).isDone()).isFalse(),
        scheduler ->
            assertThat(scheduler.scheduleWithFixedDelay(CRASH, 1, 1, MINUTES).isDone()).isFalse());
  }

  @ParameterizedTest
  @MethodSource("waysToSchedule")
  void advanceThrowsOnceAfterAllDueTasks(Consumer<ScheduledExecutorService> schedule) {
    schedule.accept(scheduler);
    Future<?> later = scheduler.schedule(() -> {}, 59, MINUTES);

    assertThatThrownBy(() -> clock.advance(HOUR))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("100% wrong", "keepingFailuresInFutures()")
        .hasRootCauseMessage("100% wrong");
    assertThat(later.isDone()).isTrue();
    assertThat(clock.advance(HOUR)).isEqualTo("1970-01-01T02:00:00Z");
  }

  @Test
  void aKeptFailureIsReportedOnRequestWithAFewOfTheNext() {
    for (int i = 0; i < 100; i++) {
      scheduler.execute(CRASH);
    }
    clock.keepingFailuresInFutures().advance(HOUR);
    scheduler.shutdown();

    assertThatThrownBy(clock::assertNoTaskFailed)
        .hasMessageNotContaining("keepingFailuresInFutures")
        .satisfies(error -> assertThat(error.getSuppressed()).hasSize(10));
  }

  @Test
  void aFailureThatWasReadIsNotReported() {
    Future<?> first = scheduler.submit(CRASH);
    Future<?> second = scheduler.schedule(CRASH, 1, MINUTES);
    Future<?> third = scheduler.scheduleAtFixedRate(CRASH, 1, 1, MINUTES);
    clock.keepingFailuresInFutures().advance(HOUR);

    assertThatThrownBy(first::get).isInstanceOf(ExecutionException.class);
    assertThatThrownBy(() -> second.get(1, MINUTES)).isInstanceOf(ExecutionException.class);
    assertThat(third.exceptionNow()).hasMessage("100% wrong");
    assertThatCode(clock::assertNoTaskFailed).doesNotThrowAnyException();
  }

  @Test
  void aTaskMayThrowBecauseItWasCancelled() {
    var self = new AtomicReference<Future<?>>();
    self.set(
        scheduler.submit(() -> {
          self.get().cancel(false);
          CRASH.run();
        }));

    assertThatCode(() -> clock.advance(HOUR)).doesNotThrowAnyException();
  }
}
