package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link HealthService}'s configuration that serves the Controller service. A driver
 * may set the components in any order, and each is null until it is set.
 *
 * @param listsOnlyFaults whether {@code list} leaves out the healthy volumes
 */
record ControllerSources(
    @Nullable HealthSource<Optional<VolumeHealthReport>> volumes,
    @Nullable HealthSource<Map<String, VolumeHealthReport>> list,
    boolean listsOnlyFaults,
    @Nullable CreatedVolumes created,
    @Nullable Duration maxScanAge) {

  static final ControllerSources NONE =
      new ControllerSources(null, null, /* listsOnlyFaults= */ false, null, null);

  ControllerSources withVolumes(HealthSource<Optional<VolumeHealthReport>> source) {
    return new ControllerSources(source, list, listsOnlyFaults, created, maxScanAge);
  }

  ControllerSources withList(
      HealthSource<Map<String, VolumeHealthReport>> source, boolean onlyFaults) {
    return new ControllerSources(volumes, source, onlyFaults, created, maxScanAge);
  }

  ControllerSources withCreated(CreatedVolumes ids) {
    return new ControllerSources(volumes, list, listsOnlyFaults, ids, maxScanAge);
  }

  ControllerSources withMaxScanAge(Duration maxAge) {
    return new ControllerSources(volumes, list, listsOnlyFaults, created, maxAge);
  }

  boolean hasSource() {
    return volumes != null || list != null;
  }

  /** Rejects an option that would have no effect. */
  void checkOptionsHaveSources() {
    checkArgument(
        created == null || volumes != null,
        "createdVolumes() needs volumes(): only the controller plugin's lookup proves a deletion. On a node, return the fault from nodeVolumes()");
    checkArgument(
        maxScanAge == null || list != null,
        "scanInBackground() needs list(), which is the source that it calls");
  }
}
