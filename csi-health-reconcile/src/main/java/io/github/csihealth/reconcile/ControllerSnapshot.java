package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.List;
import java.util.Map;

/**
 * The state of a {@link ClaimHealthController} at one time, for metrics. The totals count from the
 * controller's creation.
 *
 * @param unhealthyClaims the health of each PersistentVolumeClaim (PVC) that is not healthy, by
 *     {@code namespace/name}: the reported health, or the stored one until there is a report
 * @param monitoredClaims the number of PVCs that are bound to a volume of the driver
 * @param pendingWrites the number of PVCs whose reported conditions or recovery are not stored yet,
 *     unless the cluster cannot store them
 * @param failingWrites the number of PVCs that need a write, and whose last one failed
 * @param pendingEvents the number of PVCs with a transition whose Event the API server has not
 *     accepted yet
 * @param writesTotal the number of health patches that the API server confirmed as stored
 * @param droppedWritesTotal the number of patches that a disabled feature gate dropped, with no
 *     annotation to fall back on
 * @param eventsTotal the number of Events that the API server accepted, including renewals
 * @param unknownReportsTotal how often the health of a PVC became unknown
 * @param conflictsTotal how often another writer removed or replaced stored health
 * @param missingClaims the {@code namespace/name} of each PVC whose volume was deleted on the
 *     backend
 */
public record ControllerSnapshot(
    @EmptyIfMissing Map<String, VolumeHealthStatus> unhealthyClaims,
    @EmptyIfMissing long monitoredClaims,
    @EmptyIfMissing long pendingWrites,
    @EmptyIfMissing long failingWrites,
    @EmptyIfMissing long pendingEvents,
    @EmptyIfMissing long writesTotal,
    @EmptyIfMissing long droppedWritesTotal,
    @EmptyIfMissing long eventsTotal,
    @EmptyIfMissing long unknownReportsTotal,
    @EmptyIfMissing long conflictsTotal,
    @EmptyIfMissing List<String> missingClaims) {
  /** The state of a controller that has observed nothing yet. */
  public static final ControllerSnapshot EMPTY =
      new ControllerSnapshot(Map.of(), 0, 0, 0, 0, 0, 0, 0, 0, 0, List.of());

  public ControllerSnapshot {
    requireNonNull(unhealthyClaims, "unhealthyClaims");
    requireNonNull(missingClaims, "missingClaims");
    unhealthyClaims = ImmutableMap.copyOf(unhealthyClaims);
    missingClaims = List.copyOf(missingClaims);
  }
}
