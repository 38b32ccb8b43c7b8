package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How the packaged monitor shows a volume that was deleted on the backend. */
@Tag("slow")
class MissingVolumeIT {

  @AutoClose private final SidecarFixture sidecar = new SidecarFixture();

  @Test
  void aDeletedVolumeGetsACondition() throws Exception {
    sidecar.bind("deleted", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("deleted", "Degraded/DiskSlow");
    sidecar.driver.forget("deleted");
    sidecar.untilStored("deleted", "Degraded/DiskSlow", "Inaccessible/VolumeNotFound");
    sidecar.makeHealthy("deleted");
    sidecar.untilCleared("deleted");
  }
}
