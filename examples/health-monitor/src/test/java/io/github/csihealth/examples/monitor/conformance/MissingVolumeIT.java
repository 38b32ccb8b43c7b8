package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The flag {@code --missing-volume-condition} of the packaged monitor. */
@Tag("slow")
class MissingVolumeIT {

  @AutoClose private final SidecarFixture sidecar = new SidecarFixture();

  @Test
  void aDeletedVolumeGetsAConditionOnRequest() throws Exception {
    sidecar.bind("deleted", degraded("DiskSlow"));
    sidecar.start("--missing-volume-condition");
    sidecar.untilStored("deleted", "Degraded/DiskSlow");
    sidecar.driver.forget("deleted");
    sidecar.untilStored("deleted", "Degraded/DiskSlow", "Inaccessible/VolumeNotFound");
    sidecar.makeHealthy("deleted");
    sidecar.untilCleared("deleted");
  }
}
