package io.github.csihealth.runtime.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class LogTest {
  private final ManualTicker clock = new ManualTicker();
  private final LogThrottle throttle = new LogThrottle(clock);

  /** Has a problem in each minute of an hour, and returns the minutes in which it is logged. */
  private List<Integer> loggedMinutes(IntFunction<String> message) {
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
    assertThat(loggedMinutes(minute -> "refused")).containsExactly(0, 10, 20, 30, 40, 50);
    assertThat(throttle.tryAcquire("topic", "timed out")).isTrue();
  }

  @Test
  void varyingMessagesAreLoggedThreeTimesAndThenEveryTenMinutesInEachOutage() {
    for (int outage = 0; outage < 2; outage++) {
      assertThat(loggedMinutes(minute -> "request " + clock.read()))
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
  void errorsOfACallbackAreThrottledByTheClassOfTheirRootCause() {
    var logger = new RecordingLogger();
    var log = new Log(logger);
    for (int request = 0; request < 100; request++) {
      log.errorThrottled("failed", new CompletionException(new IOException("request " + request)));
    }
    log.errorThrottled("failed", new CompletionException(new ConnectException()));
    assertThat(logger.lines()).hasSize(4).last().asString().contains("ConnectException");
  }

  @Test
  void textFromADriverCannotForgeALine() {
    var logger = new RecordingLogger();
    var log = new Log(logger);
    String text = "slow\r\nINFO forged\u2028\u2029\u0085\u001bline";

    log.info(text);
    log.warnThrottled("topic", text, Optional.of(new IOException()));
    log.error(text, new IOException());

    assertThat(logger.lines()).hasSize(3).allMatch(line -> line.contains("slow INFO forged line"));
  }

  @Test
  void aDescriptionNamesTheRootCauseAndNoWrapper() {
    var root = new ConnectException("refused");
    assertThat(Causes.describe(new ExecutionException(new CompletionException(root))))
        .isEqualTo("java.net.ConnectException: refused");
    assertThat(Causes.describe(new ExecutionException(new IOException("x".repeat(999), root))))
        .startsWith("java.io.IOException: xxx")
        .endsWith("..., caused by java.net.ConnectException: refused");
  }

  @Test
  void aLoopOfCausesIsDescribed() {
    var first = new IOException("first");
    first.initCause(new IOException("second", first));
    assertThat(Causes.describe(first)).startsWith("java.io.IOException: first");
  }
}
