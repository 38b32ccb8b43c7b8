package io.github.csihealth.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** What a {@link ManualClock} prints about a task that throws. */
@Isolated("It replaces System.err")
class CrashedTaskTest {
  private final ManualClock clock = new ManualClock(Instant.EPOCH);

  private static void crash() {
    throw new AssertionError("100% wrong");
  }

  private String warningsOfAnHour() {
    var text = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(text, true, UTF_8));
    try {
      clock.advance(Duration.ofHours(1));
    } finally {
      System.setErr(original);
    }
    return text.toString(UTF_8);
  }

  @Test
  void aRepeatingTaskCausesOneWarningWithItsStackTrace() {
    var unused = clock.scheduler().scheduleWithFixedDelay(CrashedTaskTest::crash, 1, 1, MINUTES);

    assertThat(warningsOfAnHour())
        .containsOnlyOnce("WARNING: a repeating task")
        .contains("AssertionError: 100% wrong", "CrashedTaskTest.crash");
  }

  @Test
  void aSingleTaskLeavesItsExceptionToItsFuture() {
    var unused = clock.scheduler().schedule(CrashedTaskTest::crash, 1, MINUTES);

    assertThat(warningsOfAnHour()).doesNotContain("100% wrong");
  }
}
