package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The sources that serve the legacy {@code VolumeCondition}.
 *
 * @param volumes the calls of the source for one volume
 * @param volumesForLists separate calls of the same source, on a limited number of threads that all
 *     {@code ListVolumes} RPCs share
 * @param list the calls of the source for all volumes; null if the driver has none
 * @param truncationLog logs the conditions whose message is truncated
 */
record LegacySources(
    VolumeLookups volumes,
    VolumeLookups volumesForLists,
    @Nullable SharedScan list,
    ProblemLog truncationLog) {

  private static final int MAX_LIST_THREADS = 128;

  static LegacySources of(VolumeLookups volumes, Listing.@Nullable Source list, Ticker ticker) {
    return new LegacySources(
        volumes,
        volumes.limitedTo(MAX_LIST_THREADS),
        list == null ? null : new SharedScan(list, ticker),
        new ProblemLog("volumeConditions"));
  }

  /** Fetches the health of a volume for {@code ControllerGetVolume}. */
  CompletableFuture<VolumeHealth> fetchVolume(String volumeId) {
    return fetchFrom(volumes, volumeId);
  }

  /**
   * Returns a function that fetches the health of the volumes on one page of {@code ListVolumes},
   * by volume ID. With a list source, all volumes share one call, which this method starts if
   * necessary. Without one, the function makes a call for each volume.
   */
  Function<String, CompletableFuture<VolumeHealth>> startLookupForPage(String startingToken) {
    if (list == null) {
      return volumeId -> fetchFrom(volumesForLists, volumeId);
    }
    var listing = list.startOrReuse(startingToken);
    return volumeId ->
        listing.thenApply(listed ->
            HealthMapping.toMessage(
                volumeId, listed.reports().getOrDefault(volumeId, VolumeHealthReport.HEALTHY)));
  }

  /** Calls a source for one volume. It passes no secrets, because the legacy RPCs have none. */
  private static CompletableFuture<VolumeHealth> fetchFrom(VolumeLookups source, String volumeId) {
    return source
        .forRpc(HealthRequest.ofVolumeId(volumeId, Map.of()))
        .thenApply(findings -> HealthResponses.orNotFound(findings.map(VolumeFindings::plain)));
  }
}
