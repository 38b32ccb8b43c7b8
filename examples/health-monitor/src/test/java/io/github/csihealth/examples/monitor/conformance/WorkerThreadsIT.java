package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
import static io.github.csihealth.examples.monitor.conformance.Scene.writesOf;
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

  @AutoClose private final Scene scene = new Scene();

  @AfterEach
  void killMonitor() {
    scene.killMonitor();
  }

  @Test
  void aCallThatHangsHoldsUpNoOtherCallOfItsPoll() throws Exception {
    scene.getOnly();
    scene.driver.fail(GET_VOLUME_HEALTH, DriverFault.hang());
    scene.bind("first");
    scene.bind("second");

    scene.start("--timeout=1h");

    scene.until("both calls hang", () -> scene.gets("first") > 0 && scene.gets("second") > 0);
  }

  /**
   * No flag puts the request timeout of ten seconds out of reach. But sent one at a time, this many
   * writes would outlast the wait.
   */
  @Test
  void writesThatHangHoldUpNoOtherWrite() throws Exception {
    startAndStoreOnePvc("--worker-threads=51");
    for (int i = 0; i < 50; i++) {
      bindPvcWhoseWriteHangs("hanging-" + i);
    }
    scene.until("all 50 writes have arrived", () -> scene.api.unusedFaults().isEmpty());

    scene.bind("other", degraded("DiskSlow"));
    scene.untilStored("other", "Degraded/DiskSlow");
  }

  @Test
  void withOneWorkerAWriteWaitsUntilTheHungOneHasTimedOut() throws Exception {
    startAndStoreOnePvc("--worker-threads=1");
    var waited = Stopwatch.createStarted();
    bindPvcWhoseWriteHangs("hanging");
    scene.until("the write hangs", () -> !scene.writes("hanging").isEmpty());

    scene.bind("other", degraded("DiskSlow"));
    scene.untilStored("other", "Degraded/DiskSlow");

    assertThat(waited.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(10));
  }

  /** The first write tests the feature gate, and other writes wait for it. */
  private void startAndStoreOnePvc(String flag) throws Exception {
    scene.bind("trial", degraded("DiskSlow"));
    scene.start(flag);
    scene.untilStored("trial", "Degraded/DiskSlow");
  }

  private void bindPvcWhoseWriteHangs(String claim) {
    scene.api.failNext(1, writesOf(claim), Fault.hang());
    scene.bind(claim, degraded("DiskSlow"));
  }
}
