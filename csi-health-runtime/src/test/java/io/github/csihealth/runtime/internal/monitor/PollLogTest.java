package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.CallbackMonitorFixture.HEALTHY;
import static io.github.csihealth.runtime.CallbackMonitorFixture.OFFLINE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.CallbackMonitorFixture;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * An outage of the source is logged in a few lines. {@code LogThrottle} allows a burst of three for
 * each kind of problem.
 */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class PollLogTest {
  @AutoClose private final CallbackMonitorFixture fixture = new CallbackMonitorFixture();
  private final RecordingLogger log = fixture.log();

  @Test
  void anExceptionOfTheSourceIsLoggedWithItsStackTraceInEachOutage() {
    var failure = new IOException("refused");
    fixture.start(fixture.builder());
    for (int outage = 1; outage <= 2; outage++) {
      int expected = outage;
      fixture.failSourceWith(failure);
      eventually("it is logged", () -> log.timesLogged(failure) == expected);
      fixture.setSource(() -> HEALTHY);
      eventually("its end is logged", () -> log.linesWith("succeed").size() == expected);
    }
  }

  @Test
  void aSourceThatIsDownFromTheStartIsAFewLinesHoweverItsErrorsVary() {
    var calls = new AtomicInteger();
    fixture.setSource(() -> {
      throw new ExecutionException(new IOException("request " + calls.incrementAndGet()));
    });
    fixture.start(fixture.builder().interval(Duration.ofMillis(1)));
    eventually("as many polls as in an hour by default", () -> calls.get() > 120);
    assertThat(log.lines())
        .filteredOn(line -> line.startsWith("WARNING"))
        .as("the first failure of the outage, and a burst of three more")
        .hasSize(4)
        .allMatch(line -> line.contains("last known status: java.io.IOException: request"));

    fixture.failSourceWith(
        new ExecutionException(new IllegalStateException("the token has expired")));
    eventually("another kind of problem is logged", () -> log.has("the token has expired"));
    fixture.setSource(() -> OFFLINE);
    eventually(
        "polling resumes",
        () -> !fixture.isClaimHealthy() && log.has("health polls succeed again"));
    fixture.failSourceWith(new IOException("down again"));
    eventually("the next outage is logged", () -> log.has("down again"));
  }

  @Test
  void aSourceThatFailsEveryOtherPollIsAFewLines() {
    var calls = new AtomicInteger();
    fixture.setSource(() -> {
      if (calls.incrementAndGet() % 2 == 0) {
        throw new IOException("refused");
      }
      return OFFLINE;
    });
    fixture.start(fixture.builder().interval(Duration.ofMillis(1)));
    eventually("many polls", () -> calls.get() > 50);
    assertThat(log.linesWith("health poll"))
        .as("a burst of three outages, each with a line for its start and one for its end")
        .hasSize(6);
  }
}
