package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
import static io.github.csihealth.examples.monitor.conformance.Scene.timeIn;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** An API server that drops new health, since its feature gate is closed. */
class FeatureGateIT {

  @AutoClose private final Scene scene = new Scene();

  @Test
  void twoWritesStandForAllNewClaimsAndThoseWithHealthAreKeptUpToDate() throws Exception {
    scene.bind("holder", degraded("DiskSlow"));
    scene.seed("holder", timeIn(Duration.ofHours(-1)), "DiskSlow", "");
    scene.api.setVolumeHealthEnabled(false);
    for (int i = 0; i < 200; i++) {
      scene.bind("new-" + i, degraded("DiskSlow"));
    }
    scene.start("--worker-threads=50");
    scene.until("two new PVCs are written", () -> newClaimsWritten() > 1);
    scene.report("holder", degraded("PathLost"));
    scene.untilStored("holder", "Degraded/PathLost");
    Thread.sleep(3000); // Claims that wait for a trial are looked at again after a second.
    assertThat(newClaimsWritten()).isEqualTo(2);
  }

  private long newClaimsWritten() {
    return scene.api.requests().stream()
        .filter(request -> request.verb().equals("patch") && request.name().startsWith("new-"))
        .count();
  }
}
