package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;
import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.writesOf;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.driver.DriverFault;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Driver calls and PVC patches run concurrently, up to {@code --worker-threads}. */
@Tag("slow")
class WorkerThreadsIT {

  @AutoClose private final SidecarFixture sidecar = new SidecarFixture();

  @AfterEach
  void killMonitor() {
    sidecar.killMonitor();
  }

  @Test
  void aCallThatHangsHoldsUpNoOtherCallOfItsPoll() throws Exception {
    sidecar.offerOnlyGet();
    sidecar.driver.fail(GET_VOLUME_HEALTH, DriverFault.hang());
    sidecar.bind("first");
    sidecar.bind("second");

    sidecar.start("--timeout=1h");

    sidecar.until(
        "both calls hang",
        () -> sidecar.getCallsFor("first") > 0 && sidecar.getCallsFor("second") > 0);
  }

  /**
   * A hung write times out after ten seconds, which no flag changes. So the test hangs 50: sent one
   * at a time, they would not all arrive before {@code until} gives up.
   */
  @Test
  void writesThatHangHoldUpNoOtherWrite() throws Exception {
    startAndStoreOnePvc("--worker-threads=51"); // One more than the writes that hang.

    for (int i = 0; i < 50; i++) {
      bindPvcWhoseWriteHangs("hanging-" + i);
    }
    sidecar.until("all 50 writes have arrived", () -> sidecar.api.unusedFaults().isEmpty());

    sidecar.bind("other", degraded("DiskSlow"));
    sidecar.untilStored("other", "Degraded/DiskSlow");
  }

  @Test
  void withOneWorkerAWriteWaitsUntilTheHungOneHasTimedOut() throws Exception {
    startAndStoreOnePvc("--worker-threads=1");
    var waited = Stopwatch.createStarted();
    bindPvcWhoseWriteHangs("hanging");
    sidecar.until("the write hangs", () -> !sidecar.writes("hanging").isEmpty());

    sidecar.bind("other", degraded("DiskSlow"));
    sidecar.untilStored("other", "Degraded/DiskSlow");

    assertThat(waited.elapsed())
        .as("the timeout of a write")
        .isGreaterThanOrEqualTo(Duration.ofSeconds(10));
  }

  /** The first write tests the feature gate, and other writes wait for it. */
  private void startAndStoreOnePvc(String flag) throws Exception {
    sidecar.bind("trial", degraded("DiskSlow"));
    sidecar.start(flag);
    sidecar.untilStored("trial", "Degraded/DiskSlow");
  }

  private void bindPvcWhoseWriteHangs(String claim) {
    sidecar.api.failNext(1, writesOf(claim), Fault.hang());
    sidecar.bind(claim, degraded("DiskSlow"));
  }
}
