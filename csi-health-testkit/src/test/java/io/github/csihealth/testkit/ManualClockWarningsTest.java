package io.github.csihealth.testkit;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.support.StandardErrorCapture;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** What a {@link ManualClock} prints about a task that throws. */
@Isolated("It replaces System.err")
class ManualClockWarningsTest {
  private final ManualClock clock = new ManualClock(Instant.EPOCH);

  private static void crash() {
    throw new AssertionError("100% wrong");
  }

  private String warningsOfAnHour() {
    try (var stderr = new StandardErrorCapture()) {
      clock.advance(Duration.ofHours(1));
      return stderr.text();
    }
  }

  @Test
  void aRepeatingTaskCausesOneWarningWithItsStackTrace() {
    var unused =
        clock.scheduler().scheduleWithFixedDelay(ManualClockWarningsTest::crash, 1, 1, MINUTES);

    assertThat(warningsOfAnHour())
        .containsOnlyOnce("WARNING: a repeating task")
        .contains("AssertionError: 100% wrong", "ManualClockWarningsTest.crash");
  }

  @Test
  void aSingleTaskLeavesItsExceptionToItsFuture() {
    var unused = clock.scheduler().schedule(ManualClockWarningsTest::crash, 1, MINUTES);

    assertThat(warningsOfAnHour()).doesNotContain("100% wrong");
  }
}
