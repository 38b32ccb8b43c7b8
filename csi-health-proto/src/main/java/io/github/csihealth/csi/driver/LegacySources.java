package io.github.csihealth.csi.driver;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Ticker;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link HealthService}'s configuration that serves the legacy {@code
 * VolumeCondition}. The sources are collected even while it is disabled, because a driver may set
 * them in any order.
 *
 * @param isEnabled whether {@link HealthService#volumeConditions} was called
 * @param volumes the calls of the source for one volume; null until that source is set
 * @param volumesForLists separate calls of the same source, on a limited number of threads that all
 *     {@code ListVolumes} RPCs share; null until that source is set
 * @param list the calls of the source for all unhealthy volumes; null if the driver has none
 * @param truncationLog logs the conditions whose message is truncated
 */
record LegacySources(
    boolean isEnabled,
    @Nullable SourceCalls<Optional<VolumeFindings>> volumes,
    @Nullable SourceCalls<Optional<VolumeFindings>> volumesForLists,
    @Nullable SharedScan list,
    ProblemLog truncationLog) {

  private static final int MAX_LIST_THREADS = 128;

  /** Returns the initial configuration: disabled, and without sources. */
  static LegacySources none() {
    return new LegacySources(
        /* isEnabled= */ false,
        /* volumes= */ null,
        /* volumesForLists= */ null,
        /* list= */ null,
        new ProblemLog("volumeConditions"));
  }

  LegacySources asEnabled() {
    return new LegacySources(/* isEnabled= */ true, volumes, volumesForLists, list, truncationLog);
  }

  LegacySources withVolumes(SourceCalls<Optional<VolumeFindings>> source) {
    return new LegacySources(
        isEnabled, source, source.limitedTo(MAX_LIST_THREADS), list, truncationLog);
  }

  LegacySources withList(SourceCalls<ImmutableMap<String, VolumeHealthReport>> source) {
    var scan = new SharedScan(source, Ticker.systemTicker());
    return new LegacySources(isEnabled, volumes, volumesForLists, scan, truncationLog);
  }

  /** Fetches the health of a volume for {@code ControllerGetVolume}. */
  CompletableFuture<VolumeHealth> fetchVolume(String volumeId) {
    return fetchFrom(requireNonNull(volumes), volumeId);
  }

  /**
   * Returns a function that fetches the health of the volumes on one page of {@code ListVolumes},
   * by volume ID. With a list source, all volumes share one call, which this method starts if
   * necessary. Without one, the function makes a call for each volume.
   */
  Function<String, CompletableFuture<VolumeHealth>> startLookupForPage(String startingToken) {
    if (list == null) {
      return volumeId -> fetchFrom(requireNonNull(volumesForLists), volumeId);
    }
    var unhealthy = list.startOrReuse(startingToken);
    return volumeId ->
        unhealthy.thenApply(reports ->
            HealthMapping.toMessage(
                volumeId, reports.getOrDefault(volumeId, VolumeHealthReport.HEALTHY)));
  }

  /** Calls a source for one volume. It passes no secrets, because the legacy RPCs have none. */
  private static CompletableFuture<VolumeHealth> fetchFrom(
      SourceCalls<Optional<VolumeFindings>> source, String volumeId) {
    return source
        .call(HealthRequest.ofVolumeId(volumeId))
        .thenApply(findings -> HealthResponses.orNotFound(findings.map(VolumeFindings::plain)));
  }
}
