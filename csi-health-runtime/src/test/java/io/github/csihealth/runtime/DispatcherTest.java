package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.internal.monitor.DispatchFixture.SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.runtime.internal.monitor.DispatchFixture;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class DispatcherTest {
  @AutoClose private final DispatchFixture fixture = new DispatchFixture();

  @Test
  void anIdleDispatcherWritesAReportWithoutACallOfWake() {
    ClaimHealthController controller = fixture.createController();
    try (var dispatcher = new Dispatcher(controller, fixture.api())) {
      dispatcher.start();
      for (String name : List.of("a", "b")) {
        eventually("the dispatcher is idle", () -> isNothingDue(controller));

        controller.report(name, SLOW, fixture.now());

        fixture.awaitSlowIsStored(name);
      }
    }
  }

  private boolean isNothingDue(ClaimHealthController controller) {
    return controller.nextWakeUp().stream().allMatch(due -> due.isAfter(fixture.now()));
  }
}
