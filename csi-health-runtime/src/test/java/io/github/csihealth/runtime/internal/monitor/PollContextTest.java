package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.internal.monitor.DispatchFixture.SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each kind of report wakes the dispatcher. */
@Timeout(600)
class PollContextTest {
  @AutoClose private final DispatchFixture fixture = new DispatchFixture();

  @Test
  void aSingleReportIsWrittenBeforeItsPollEnds() {
    fixture.startAndAwaitSleep();

    fixture.poll().report("a", SLOW);

    fixture.awaitSlowIsStored("a");
  }

  @Test
  void theReportsOfAListAreWrittenBeforeItsPollEnds() {
    fixture.startAndAwaitSleep();

    fixture.poll().reportAll(Map.of("a", SLOW));

    fixture.awaitSlowIsStored("a");
  }

  @Test
  void aMissingVolumeIsWrittenBeforeItsPollEnds() {
    fixture.options().missingVolumeCondition(true);
    fixture.startAndAwaitSleep();

    fixture.poll().reportMissing(Set.of("a"));

    eventually("the condition is stored", () -> !fixture.cluster().conditions("a").isEmpty());
  }
}
