package io.github.csihealth.csi.driver;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ImmutableMap;
import com.google.common.primitives.Ints;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntFunction;

/**
 * Cuts the answers to ControllerListVolumeHealth into pages. A list with more than one page is kept
 * as it was when its first page was made, so each volume is in it once, whatever changes meanwhile.
 */
final class ListPages {

  /** gRPC clients accept messages of up to 4 MiB. */
  private static final int MAX_PAGE_BYTES = 2 << 20;

  private static final int MAX_LISTS = 4;

  private static final VolumeHealth UNKNOWN =
      VolumeHealth.newBuilder()
          .addHealthStatuses(
              VolumeHealthEntry.newBuilder()
                  .setStatus(VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE)
                  .setReason("HealthUnknown"))
          .build();

  /** The newest lists. A token consists of a key and the position of the next volume. */
  private final Cache<String, ImmutableMap<String, VolumeHealthReport>> lists =
      CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(MAX_LISTS).build();

  private final SourceCalls<ImmutableMap<String, VolumeHealthReport>> source;
  private final ListedFindings findings;

  ListPages(SourceCalls<ImmutableMap<String, VolumeHealthReport>> source, ListedFindings findings) {
    this.findings = findings;
    this.source = source;
  }

  CompletableFuture<ControllerListVolumeHealthResponse> page(
      ControllerListVolumeHealthRequest request) {
    int maxEntries = request.getMaxEntries();
    HealthRequest valid = HealthRequest.of(request);
    return request.getStartingToken().isEmpty()
        ? source
            .get(valid)
            .thenApply(volumes -> page(UUID.randomUUID().toString(), volumes, 0, maxEntries))
        : CompletableFuture.completedFuture(next(request.getStartingToken(), maxEntries));
  }

  private ControllerListVolumeHealthResponse next(String token, int maxEntries) {
    int end = token.lastIndexOf('/');
    Integer position = Ints.tryParse(token.substring(end + 1));
    String key = token.substring(0, Math.max(end, 0));
    var volumes = lists.getIfPresent(key);
    if (volumes == null || position == null || position < 0 || position >= volumes.size()) {
      throw invalidToken();
    }
    return page(key, volumes, position, maxEntries);
  }

  private ControllerListVolumeHealthResponse page(
      String key, ImmutableMap<String, VolumeHealthReport> volumes, int position, int maxEntries) {
    return fill(
        volumes.entrySet().asList().subList(position, volumes.size()),
        findings::entry,
        maxEntries,
        next -> {
          lists.put(key, volumes);
          return key + "/" + (position + next);
        });
  }

  static StatusRuntimeException invalidToken() {
    return Status.ABORTED
        .withDescription("starting_token is not valid or has expired: start the list again")
        .asRuntimeException();
  }

  /**
   * A page with as many of these volumes as fit.
   *
   * @param token makes the next token from the index of the first volume that does not fit
   */
  static ControllerListVolumeHealthResponse fill(
      List<Map.Entry<String, VolumeHealthReport>> volumes,
      BiFunction<String, VolumeHealthReport, VolumeHealth> toEntry,
      int maxEntries,
      IntFunction<String> token) {
    var page = ControllerListVolumeHealthResponse.newBuilder();
    int limit = maxEntries == 0 ? Integer.MAX_VALUE : maxEntries;
    int bytes = 0;
    for (var volume : volumes) {
      if (page.getEntriesCount() == limit || bytes >= MAX_PAGE_BYTES) {
        return page.setNextToken(token.apply(page.getEntriesCount())).build();
      }
      VolumeHealth health = toEntry.apply(volume.getKey(), volume.getValue());
      page.addEntries(health);
      bytes += health.getSerializedSize();
    }
    return page.build();
  }

  /** Left out of a list, a volume whose health is not known would count as healthy. */
  static VolumeHealth health(String volumeId, VolumeHealthReport report) {
    return report.state() == HealthState.UNKNOWN
        ? UNKNOWN.toBuilder().setVolumeId(volumeId).build()
        : HealthMapping.toMessage(volumeId, report);
  }
}
