package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the faults that lists have reported, for two purposes:
 *
 * <ul>
 *   <li>A list repeats the earlier conditions of a volume while its check fails. Unlike an RPC for
 *       one volume, a list cannot fail for that volume alone, and Kubernetes' own sidecar takes an
 *       entry without a known status for a recovery.
 *   <li>A list includes a volume that has recovered from a fault or from unknown health. If it
 *       omitted the volume, each caller would have to confirm the recovery with an RPC for that
 *       volume.
 * </ul>
 *
 * <p>Instances are thread-safe.
 */
final class ListedFindings {
  /** Three of the sidecar's default list intervals, so that a caller can miss two lists. */
  private static final Duration RECOVERY_TIME = Duration.ofMinutes(15);

  /**
   * A caller requests each volume that leaves the list, because it may have been deleted. So the
   * recoveries of a whole pool must not leave at once.
   */
  private static final int MAX_EXPIRIES_PER_LIST = 10;

  private static final int MAX_RECOVERIES = 100_000;

  /** The last known health of the unhealthy volumes in the last list. */
  private final Map<String, VolumeHealthReport> known = new ConcurrentHashMap<>();

  /** The volumes that the last list had with a fault or with unknown health. */
  @GuardedBy("this")
  private Set<String> faulty = Set.of();

  /** The volumes that have recently left {@link #faulty}, and when. */
  private final Map<String, Long> recentlyFaulty =
      CacheBuilder.newBuilder().maximumSize(MAX_RECOVERIES).<String, Long>build().asMap();

  /**
   * When a lookup has last found a fault of each volume in {@link #faulty}, since the last list.
   */
  @GuardedBy("this")
  private final Map<String, Long> faultFoundNanos = new HashMap<>();

  private final Ticker ticker;

  ListedFindings(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Records the reports of a list, and returns those to send: all but the healthy ones of volumes
   * without a recent fault or unknown health.
   *
   * @param startNanos when the scan began. It proves no recovery from a fault that was found later
   */
  synchronized ImmutableMap<String, VolumeHealthReport> recordList(
      Map<String, VolumeHealthReport> reports, long startNanos) {
    var unhealthy = ImmutableMap.copyOf(Maps.filterValues(reports, report -> !report.isHealthy()));
    known.keySet().retainAll(unhealthy.keySet());
    unhealthy.forEach(
        (volumeId, report) -> known.merge(volumeId, report, (last, next) -> next.after(last)));

    Set<String> nowFaulty = unhealthy.keySet();
    long now = ticker.read();
    Maps.filterValues(recentlyFaulty, since -> now - since >= RECOVERY_TIME.toNanos())
        .keySet()
        .stream()
        .limit(MAX_EXPIRIES_PER_LIST)
        .toList()
        .forEach(recentlyFaulty::remove);
    Sets.difference(faulty, nowFaulty).forEach(volumeId -> recentlyFaulty.put(volumeId, now));
    faulty = nowFaulty;
    faultFoundNanos.values().removeIf(nanos -> nanos - startNanos <= 0);
    faultFoundNanos.keySet().forEach(recentlyFaulty::remove);
    faultFoundNanos.clear();
    return ImmutableMap.copyOf(
        Maps.filterKeys(
            reports, id -> unhealthy.containsKey(id) || recentlyFaulty.containsKey(id)));
  }

  private static boolean hasFault(VolumeHealthReport report) {
    return !report.faults().isEmpty();
  }

  /**
   * Records a call for one volume, so that a later list neither revives a fault that has ended, nor
   * clears a new fault with an earlier recovery.
   *
   * @param report empty if the volume is gone
   */
  synchronized void recordVolume(String volumeId, Optional<VolumeHealthReport> report) {
    if (report.isEmpty()) {
      known.remove(volumeId);
      return;
    }
    known.computeIfPresent(volumeId, (key, last) -> report.get().after(last));
    if (hasFault(report.get())) {
      recentlyFaulty.remove(volumeId);
      if (faulty.contains(volumeId)) {
        faultFoundNanos.put(volumeId, ticker.read());
      }
    }
  }

  /** Lets the next list repeat what a lookup has found, even if no list has had the volume. */
  void rememberForNextList(String volumeId, VolumeHealthReport report) {
    known.putIfAbsent(volumeId, report);
  }

  /**
   * Returns the entry of a volume in a list. If its health is wholly or partly unknown, the entry
   * repeats its earlier conditions.
   */
  VolumeHealth toListEntry(String volumeId, VolumeHealthReport report) {
    if (!report.isUnknown()) {
      return VolumeFindings.toMessageOrUnknown(volumeId, report);
    }
    return VolumeFindings.markRepeats(volumeId, report, report.after(known.get(volumeId)));
  }
}
