package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.internal.monitor.DispatchFixture.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.runtime.testing.ManualTicker;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class ControllerClockTest {
  @AutoClose private final DispatchFixture fixture = new DispatchFixture();

  @Test
  void theSleepCountsForTheRateLimitIfTheClockIsSetBack() {
    fixture.limitToOneWriteAnHour();
    ClaimHealthController controller = fixture.createController();
    var ticker = new ManualTicker();
    var clock = new ControllerClock(controller, fixture::now, ticker);
    controller.report("a", SLOW, fixture.now());
    controller.sendDue(this::send, clock::advance);

    ticker.advance(Duration.ofMinutes(61));
    fixture.setClockOffset(Duration.ofDays(-1));
    controller.report("b", SLOW, fixture.now());
    controller.sendDue(this::send, clock::advance);

    assertThat(fixture.cluster().conditions("b")).containsExactly("Degraded/DiskSlow");
  }

  private ApiAnswer send(ControllerRequest request) throws IOException, InterruptedException {
    return fixture
        .api()
        .send(request.method(), request.path(), request.contentType(), request.body());
  }
}
