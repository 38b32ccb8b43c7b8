package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The flag {@code --missing-volume-condition} of the packaged monitor. */
@Tag("slow")
class MissingVolumeIT {

  @AutoClose private final Scene scene = new Scene();

  @Test
  void aDeletedVolumeGetsAConditionOnRequest() throws Exception {
    scene.bind("deleted", degraded("DiskSlow"));
    scene.start("--missing-volume-condition");
    scene.untilStored("deleted", "Degraded/DiskSlow");
    scene.driver.forget("deleted");
    scene.untilStored("deleted", "Degraded/DiskSlow", "Inaccessible/VolumeNotFound");
    scene.report("deleted");
    scene.untilStored("deleted");
  }
}
