package io.github.csihealth.examples.monitor.base;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.FakeTicker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

class LogThrottleTest {

  private final FakeTicker ticker = new FakeTicker();
  private final LogThrottle throttle = new LogThrottle(Duration.ofMinutes(10), ticker);

  /** Tries once a minute for an hour, and returns the minutes in which a message was logged. */
  private List<Integer> loggedMinutes(IntPredicate isDue) {
    var minutes = new ArrayList<Integer>();
    for (int minute = 0; minute <= 60; minute++) {
      if (isDue.test(minute)) {
        minutes.add(minute);
      }
      ticker.advanceSeconds(60);
    }
    return minutes;
  }

  @Test
  void theSameMessageIsLoggedOnceInEachPause() {
    assertThat(loggedMinutes(now -> throttle.tryAcquire("refused")))
        .containsExactly(0, 10, 20, 30, 40, 50, 60);
  }

  @Test
  void varyingMessagesAreLoggedFiveTimesAndThenOnceInEachPause() {
    assertThat(loggedMinutes(now -> throttle.tryAcquire("topic", "request " + now)))
        .containsExactly(0, 1, 2, 3, 4, 10, 20, 30, 40, 50, 60);
    assertThat(throttle.tryAcquire("another topic", "refused")).isTrue();
  }

  @Test
  void oldProblemsDoNotHideANewOne() {
    List<Integer> minutes =
        loggedMinutes(now -> {
          List.of("a", "b", "c", "d", "e").forEach(old -> throttle.tryAcquire("topic", old));
          return now >= 45 && throttle.tryAcquire("topic", "new"); // It first occurs in minute 45.
        });
    assertThat(minutes).startsWith(45);
  }
}
