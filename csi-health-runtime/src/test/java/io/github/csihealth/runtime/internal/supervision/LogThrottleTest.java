package io.github.csihealth.runtime.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.ManualTicker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
  private final ManualTicker clock = new ManualTicker();
  private final LogThrottle throttle = new LogThrottle(clock);

  /** Returns the minutes in which the throttle lets the message through. */
  private List<Integer> logEachMinuteOfAnHour(IntFunction<String> message) {
    var minutes = new ArrayList<Integer>();
    for (int minute = 0; minute < 60; minute++) {
      if (throttle.tryAcquire("topic", message.apply(minute))) {
        minutes.add(minute);
      }
      clock.advance(Duration.ofMinutes(1));
    }
    return minutes;
  }

  @Test
  void theSameMessageIsLoggedEveryTenMinutesAndHoldsBackNoOther() {
    assertThat(logEachMinuteOfAnHour(minute -> "refused")).containsExactly(0, 10, 20, 30, 40, 50);
    assertThat(throttle.tryAcquire("topic", "timed out")).isTrue();
  }

  @Test
  void varyingMessagesAreLoggedThreeTimesAndThenEveryTenMinutesInEachOutage() {
    for (int outage = 0; outage < 2; outage++) {
      assertThat(logEachMinuteOfAnHour(minute -> "request " + clock.read()))
          .containsExactly(0, 1, 2, 10, 20, 30, 40, 50);
      clock.advance(Duration.ofDays(1));
    }
  }

  @Test
  void oldProblemsDoNotHideANewOne() {
    for (int minute = 0; minute < 60; minute += 10) {
      List.of("a", "b", "c").forEach(message -> throttle.tryAcquire("topic", message));
      clock.advance(Duration.ofMinutes(10));
    }
    List.of("a", "b", "c").forEach(message -> throttle.tryAcquire("topic", message));
    assertThat(throttle.tryAcquire("topic", "new")).isTrue();
  }

  @Test
  void messagesThatDifferOnlyInTheirRequestCountAsTheSame() {
    assertThat(throttle.tryAcquire("topic", "failed (500 down [GET /api/v1/pods]): wait")).isTrue();
    assertThat(throttle.tryAcquire("topic", "failed (500 down [PUT /apis/x]): wait")).isFalse();
    assertThat(throttle.tryAcquire("topic", "failed (500 busy [PUT /apis/x]): wait")).isTrue();
  }
}
