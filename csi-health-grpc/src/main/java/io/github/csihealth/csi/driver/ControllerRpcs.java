package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;
import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE;
import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH_VALUE;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Comparators;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.driver.SourcePipelines.VolumeKey;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Connects the sources of a controller plugin with each other, and with its health RPCs. */
final class ControllerRpcs {
  private final ControllerSources sources;
  private final LastFindings<VolumeKey, VolumeHealthReport> lastFindings =
      new LastFindings<>(VolumeHealthReport::after);
  private final ListedFindings listed;
  private final LatestLookups lookups;
  private final DeletionProof proof;
  private final VolumeLookups volumes;
  private final List<HealthMethod> methods = new ArrayList<>();
  private final LegacySources legacySources;
  private final @Nullable BackgroundScan backgroundScan;

  ControllerRpcs(ControllerSources sources, SourcePipelines pipelines) {
    checkArgument(
        sources.volumes() != null,
        "list() needs volumes(): callers request each volume that a list omits");
    Duration maxAge = sources.maxScanAge();
    this.sources = sources;
    this.listed = new ListedFindings(pipelines.ticker());
    this.lookups = new LatestLookups(listed, pipelines.ticker(), maxAge);
    this.proof = new DeletionProof(pipelines.ticker());
    this.volumes = connectVolumes(pipelines);

    Listing.Source list = null;
    if (maxAge != null) {
      backgroundScan = connectBackgroundScan(pipelines, maxAge);
      list = forgettingRecoveredFaults(backgroundScan::list);
    } else {
      backgroundScan = null;
      if (sources.list() != null) {
        list = forgettingRecoveredFaults(connectList(pipelines));
      }
    }
    legacySources = LegacySources.of(volumes, list, pipelines.ticker());
    methods.add(
        HealthMethod.unary(
            ControllerGrpc.getControllerGetVolumeHealthMethod(),
            GET_VOLUME_HEALTH_VALUE,
            request ->
                getVolume(HealthRequest.of(request))
                    .thenApply(findings ->
                        HealthResponses.volumeResponse(findings.map(VolumeFindings::marked)))));
    if (list != null) {
      methods.add(
          HealthMethod.unary(
              ControllerGrpc.getControllerListVolumeHealthMethod(),
              LIST_VOLUME_HEALTH_VALUE,
              new ListPages(list, listed)::respond));
    }
  }

  List<HealthMethod> methods() {
    return methods;
  }

  LegacySources legacySources() {
    return legacySources;
  }

  /** Starts the background scans, if they are set and are not running. */
  void startScans() {
    if (backgroundScan != null) {
      backgroundScan.keepRunning();
    }
  }

  private CompletableFuture<Optional<VolumeFindings>> getVolume(HealthRequest request) {
    startScans();
    if (backgroundScan != null && backgroundScan.isHealthyOrAdmitLookup(request)) {
      forgetFaults(request.volumeId());
      return CompletableFuture.completedFuture(
          Optional.of(VolumeFindings.of(request.volumeId(), HEALTHY, HEALTHY)));
    }
    return volumes.forRpc(request);
  }

  /** No lookup follows a listed recovery, so nothing else would end the repeats of the fault. */
  private Listing.Source forgettingRecoveredFaults(Listing.Source list) {
    return request ->
        list.call(request)
            .thenApply(listing -> {
              Maps.filterValues(listing.reports(), VolumeHealthReport::isHealthy)
                  .keySet()
                  .forEach(this::forgetFaults);
              return listing;
            });
  }

  private void forgetFaults(String volumeId) {
    lastFindings.forget(new VolumeKey(volumeId, /* publishPath= */ ""));
  }

  private VolumeLookups connectVolumes(SourcePipelines pipelines) {
    HealthSource<Optional<VolumeHealthReport>> source = requireNonNull(sources.volumes());
    CreatedVolumes created = sources.created();
    boolean listsUseLookups =
        sources.list() != null && (created != null || sources.maxScanAge() != null);
    var calls =
        pipelines.forControllerVolumes(
            created == null ? source : created.withDeletions(source, proof),
            lastFindings,
            (volumeId, report, startNanos) -> {
              listed.recordVolume(volumeId, report);
              if (listsUseLookups) {
                lookups.record(volumeId, report, startNanos);
              }
            });
    var samples =
        pipelines.forSamples(
            request -> created != null && created.findsAnyVolume(source, request.secrets(), proof));
    return new VolumeLookups(calls, samples, proof);
  }

  private Listing.Source connectList(SourcePipelines pipelines) {
    var calls =
        pipelines.forList(
            sources,
            new OmittedVolumes(volumes, lookups),
            /* lookupTime= */ pipelines.timeout().dividedBy(2),
            scan ->
                Listing.of(
                    listed.recordList(
                        lookups.applyTo(scan, /* earlierScans= */ List.of()), scan.startNanos())));
    return calls::apply;
  }

  private BackgroundScan connectBackgroundScan(SourcePipelines pipelines, Duration maxAge) {
    var forLookups = pipelines.inBackground(pipelines.timeout());
    var calls =
        pipelines
            .inBackground(/* timeout= */ maxAge)
            .forList(
                sources,
                new OmittedVolumes(connectVolumes(forLookups), lookups),
                Comparators.min(pipelines.timeout().dividedBy(2), maxAge.dividedBy(8)),
                Function.<Scan>identity());
    return new BackgroundScan(
        () -> calls.apply(HealthRequest.withoutVolume(Map.of())),
        lookups,
        listed,
        pipelines,
        maxAge);
  }
}
