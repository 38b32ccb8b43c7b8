package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;

import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** An API server that is killed, and comes back without its feature gate. */
@OnRealCluster
class ServerRestartRealIT {

  private static final VolumeHealthEntry SLOW = entry(DEGRADED, "DiskSlow", "5 s");
  private static final VolumeHealthEntry LOST = entry(INACCESSIBLE, "PathLost", "no path");

  private final RealCluster cluster = new RealCluster();

  @AfterAll
  void close() throws Exception {
    cluster.close();
  }

  /** With the feature gate disabled, a PVC that already has health still accepts changes of it. */
  @Test
  void healthThatChangesDuringARestartIsWritten() throws Exception {
    try (var monitor = new ReplicaFixture(cluster)) {
      monitor.bind("holder", SLOW);
      monitor.start();
      monitor.untilStored("holder", "Degraded/DiskSlow: 5 s");

      cluster.server.kill();
      monitor.driver.setHealth("holder", LOST);
      monitor.until("a write fails", () -> monitor.patches("holder").size() > 1);
      cluster.server.start(/* volumeHealth= */ false);
      monitor.untilStored("holder", "Inaccessible/PathLost: no path");

      monitor.bind("new", SLOW);
      monitor.until(
          "the monitor says what is missing",
          () -> monitor.process().output().contains("its feature gate CSIVolumeHealth"));
      monitor.driver.healthy("holder");
      monitor.untilCleared("holder");
    }
  }
}
