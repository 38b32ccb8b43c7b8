package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the latest lookup of each volume, and corrects scans with them. A lookup is a call of
 * the {@link HealthService#volumes} source, whether for an RPC or for {@link OmittedVolumes}.
 *
 * <p>Instances are thread-safe.
 */
final class LatestLookups {
  private static final int MAX_VOLUMES = 100_000;

  /** For how long lists use a lookup that has found a volume healthy or deleted, or has failed. */
  private static final Duration MAX_AGE = Duration.ofMinutes(15);

  /** The same for faults whose end no scan would show. Operators act on them. */
  private static final Duration MAX_AGE_OF_FAULT = Duration.ofMinutes(1);

  /**
   * A lookup's result.
   *
   * @param report empty if the driver does not know the volume
   * @param isChange whether the previous lookup had another report, or there was none
   */
  private record Lookup(Optional<VolumeHealthReport> report, long startNanos, boolean isChange) {
    boolean isNewerThan(long nanos) {
      return startNanos - nanos >= 0;
    }

    boolean isDeletion() {
      return report.isPresent() && CreatedVolumes.isDeletion(report.get());
    }

    boolean isFault() {
      return report.isPresent() && !report.get().isHealthy();
    }
  }

  private final ListedFindings listed;
  private final Ticker ticker;
  private final Duration maxAge;
  private final Duration maxAgeOfFault;
  private final ProblemLog log = new ProblemLog("list");

  @GuardedBy("this")
  private final Map<String, Lookup> lookups =
      CacheBuilder.newBuilder().maximumSize(MAX_VOLUMES).<String, Lookup>build().asMap();

  /** When a list's lookup of each volume has failed, unless one has succeeded since. */
  @GuardedBy("this")
  private final Map<String, Long> failureNanos = new HashMap<>();

  /**
   * The volumes for which a list's lookup has found a change that no list has had yet. A slow
   * lookup ends after its list, and the next list must report the change, although that may be
   * minutes later. It is reported only once, because a second report would confirm it.
   */
  @GuardedBy("this")
  private final Set<String> unlistedChanges = new HashSet<>();

  /**
   * Whether the list source has ever returned a healthy volume. If not, it is taken to return only
   * the unhealthy ones, so that an omission is its way to say healthy.
   */
  @GuardedBy("this")
  private boolean listsHealthyVolumes;

  /**
   * Creates an empty history.
   *
   * @param maxScanAge the maximum age of background scans, which then applies to all lookups; null
   *     without background scans
   */
  LatestLookups(ListedFindings listed, Ticker ticker, @Nullable Duration maxScanAge) {
    this.listed = listed;
    this.ticker = ticker;
    this.maxAge = maxScanAge == null ? MAX_AGE : maxScanAge;
    this.maxAgeOfFault = maxScanAge == null ? MAX_AGE_OF_FAULT : maxScanAge;
  }

  /** Records the result of a lookup, unless it is wholly unknown, or a later lookup was faster. */
  synchronized void record(String volumeId, Optional<VolumeHealthReport> report, long startNanos) {
    if (report.isPresent() && report.get().state() == HealthState.UNKNOWN) {
      return;
    }
    Lookup last = lookups.get(volumeId);
    var lookup = new Lookup(report, startNanos, last == null || !last.report().equals(report));
    if (last == null || lookup.isNewerThan(last.startNanos())) {
      lookups.put(volumeId, lookup);
      failureNanos.remove(volumeId);
    }
  }

  /** Records that a list starts a lookup. Without an earlier result, the volume turns unknown. */
  synchronized void recordStart(String volumeId) {
    if (!isCurrent(volumeId)) {
      recordFailure(volumeId);
    }
  }

  /** Records that a list's lookup has succeeded, after {@link #record} has got its result. */
  synchronized void recordSuccess(String volumeId) {
    Lookup lookup = lookups.get(volumeId);
    if (lookup != null && lookup.isChange()) {
      unlistedChanges.add(volumeId);
    }
  }

  synchronized void recordFailure(String volumeId) {
    failureNanos.put(volumeId, ticker.read());
  }

  /** Records whether the list source returns healthy volumes. */
  synchronized void recordScan(Scan scan) {
    listsHealthyVolumes |= scan.reports().containsValue(VolumeHealthReport.HEALTHY);
    failureNanos.keySet().removeIf(volumeId -> !needsLookup(volumeId, scan));
  }

  /**
   * Returns whether the health of a volume must come from a lookup. That includes a deleted volume
   * that the scan has, because an inventory can lag.
   */
  synchronized boolean needsLookup(String volumeId, Scan scan) {
    if (!scan.created().contains(volumeId)) {
      return false;
    }
    Lookup lookup = lookups.get(volumeId);
    return !scan.reports().containsKey(volumeId) || (lookup != null && lookup.isDeletion());
  }

  /** Returns whether the last lookup of a volume has found a fault, or has recently failed. */
  synchronized boolean isSuspect(String volumeId) {
    Lookup lookup = lookups.get(volumeId);
    return hasFailed(volumeId) || (lookup != null && lookup.isFault());
  }

  /** Returns whether the scan says that a volume is healthy, and no lookup overrides that. */
  synchronized boolean isHealthyIn(Scan scan, String volumeId) {
    VolumeHealthReport scanned = scan.reports().get(volumeId);
    if (scanned == null || !scanned.isHealthy() || needsLookup(volumeId, scan)) {
      return false;
    }
    Lookup lookup = lookups.get(volumeId);
    if (lookup == null || !lookup.isNewerThan(scan.startNanos())) {
      return true;
    }
    return lookup.report().isPresent() && !lookup.isFault();
  }

  /** Returns the reports of a scan with the lookups applied, and forgets those that it replaces. */
  synchronized Map<String, VolumeHealthReport> applyTo(Scan scan) {
    var reports = new LinkedHashMap<>(scan.reports());
    for (String volumeId : List.copyOf(lookups.keySet())) {
      Lookup lookup = lookups.get(volumeId);
      if (lookup == null || needsLookup(volumeId, scan)) {
        continue;
      }
      if (!lookup.isNewerThan(scan.startNanos())) {
        lookups.remove(volumeId);
      } else if (lookup.report().isPresent()) {
        reports.put(volumeId, lookup.report().get().after(reports.get(volumeId)));
      } else {
        reports.remove(volumeId);
      }
    }
    int unknown = 0;
    for (String volumeId : scan.created()) {
      if (needsLookup(volumeId, scan)) {
        Optional<VolumeHealthReport> report = reportFromLookup(volumeId, scan);
        report.ifPresent(found -> reports.put(volumeId, found));
        unknown += report.equals(Optional.of(UNKNOWN)) ? 1 : 0;
      }
    }
    unlistedChanges.clear();
    logUnknown(unknown);
    return reports;
  }

  /** Returns the report of a volume that needs a lookup, or empty to leave it out of the list. */
  @GuardedBy("this")
  private Optional<VolumeHealthReport> reportFromLookup(String volumeId, Scan scan) {
    Lookup lookup = lookups.get(volumeId);
    if (lookup == null) {
      return reportWithoutLookup(volumeId);
    }
    // A scan that has a deleted volume either lags, or shows that the volume was restored.
    boolean isContradicted =
        scan.reports().containsKey(volumeId) && !lookup.isNewerThan(scan.startNanos());
    if (isCurrent(volumeId) && !hasFailed(volumeId) && !isContradicted) {
      return lookup.report();
    }
    if (lookup.isFault()) {
      listed.rememberForNextList(volumeId, lookup.report().orElseThrow());
      return Optional.of(UNKNOWN);
    }
    return reportWithoutLookup(volumeId);
  }

  @GuardedBy("this")
  private Optional<VolumeHealthReport> reportWithoutLookup(String volumeId) {
    return listsHealthyVolumes || hasFailed(volumeId) ? Optional.of(UNKNOWN) : Optional.empty();
  }

  @GuardedBy("this")
  private boolean isCurrent(String volumeId) {
    Lookup lookup = lookups.get(volumeId);
    if (lookup == null) {
      return false;
    }
    if (unlistedChanges.contains(volumeId)) {
      return isWithin(maxAge, lookup.startNanos());
    }
    // Only a source that returns healthy volumes would show that a deleted volume is back.
    boolean isBackedByScans = lookup.isDeletion() && listsHealthyVolumes;
    boolean mayEndSoon = lookup.isFault() && !isBackedByScans;
    return isWithin(mayEndSoon ? maxAgeOfFault : maxAge, lookup.startNanos());
  }

  @GuardedBy("this")
  private boolean hasFailed(String volumeId) {
    Long nanos = failureNanos.get(volumeId);
    return nanos != null && isWithin(maxAge, nanos);
  }

  private boolean isWithin(Duration age, long nanos) {
    return Duration.ofNanos(ticker.read() - nanos).compareTo(age) < 0;
  }

  private void logUnknown(int count) {
    if (count == 0) {
      log.clear(ProblemLog.NO_VOLUME);
      return;
    }
    log.report(
        ProblemLog.NO_VOLUME,
        /* key= */ "omitted",
        "the health of %s created volumes is unknown, because the source omits them, and their lookups have failed or wait for their turn. Return every volume that the backend has, under the ID that CreateVolume returned"
            .formatted(count));
  }
}
