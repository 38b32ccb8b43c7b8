package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;

import com.google.common.base.Ticker;
import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.ArrayList;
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

  /**
   * For how many rounds of turns lists use a lookup. A volume gets its next turn within that time,
   * unless lookups are skipped.
   */
  private static final int MAX_ROUNDS = 2;

  /** For how long lists use a fault whose end no scan would show. Operators act on faults. */
  private static final Duration MAX_AGE_OF_FAULT = Duration.ofMinutes(1);

  /**
   * A lookup's result.
   *
   * @param report empty if the driver does not know the volume
   * @param turn how many turns had passed when the lookup ended
   * @param isChange whether the previous lookup had another report, or there was none
   */
  private record Lookup(
      Optional<VolumeHealthReport> report, long startNanos, long turn, boolean isChange) {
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

  /**
   * The volumes of a scan whose health must come from a lookup.
   *
   * @param suspects those whose last lookup has failed, or has found a fault that may end unseen
   * @param faultsToCheckAgain the number of suspects whose last lookup has not failed
   */
  record Candidates(List<String> all, List<String> suspects, int faultsToCheckAgain) {}

  private final ListedFindings listed;
  private final Ticker ticker;
  private final Duration maxAgeOfFault;
  private final ProblemLog log = new ProblemLog("list");

  @GuardedBy("this")
  private final Map<String, Lookup> lookups =
      CacheBuilder.newBuilder().maximumSize(MAX_VOLUMES).<String, Lookup>build().asMap();

  /** The volumes for which a list's lookup has failed, unless one has succeeded since. */
  @GuardedBy("this")
  private final Set<String> failed = new HashSet<>();

  /**
   * The volumes for which a list's lookup has found a change that no list has had yet. A slow
   * lookup ends after its list, and the next list must report the change, although that may be
   * minutes later. It is reported only once, because a second report would confirm it.
   */
  @GuardedBy("this")
  private final Set<String> unlistedChanges = new HashSet<>();

  /** How many turns the omitted volumes have had, or have lost. It is the clock of the results. */
  @GuardedBy("this")
  private long turns;

  /**
   * Creates an empty history.
   *
   * @param maxScanAge the maximum age of background scans, which then applies to faults; null
   *     without background scans
   */
  LatestLookups(ListedFindings listed, Ticker ticker, @Nullable Duration maxScanAge) {
    this.listed = listed;
    this.ticker = ticker;
    this.maxAgeOfFault = maxScanAge == null ? MAX_AGE_OF_FAULT : maxScanAge;
  }

  /** Records the result of a lookup, unless it is wholly unknown, or a later lookup was faster. */
  synchronized void record(String volumeId, Optional<VolumeHealthReport> report, long startNanos) {
    if (report.isPresent() && report.get().state() == HealthState.UNKNOWN) {
      return;
    }
    Lookup last = lookups.get(volumeId);
    var lookup =
        new Lookup(report, startNanos, turns, last == null || !last.report().equals(report));
    if (last == null || lookup.isNewerThan(last.startNanos())) {
      lookups.put(volumeId, lookup);
      failed.remove(volumeId);
    }
  }

  /** Counts a turn, and returns its number, beginning with 1. */
  synchronized long countTurn() {
    return ++turns;
  }

  /** Records that a list's lookup has succeeded, after {@link #record} has got its result. */
  synchronized void recordSuccess(String volumeId) {
    Lookup lookup = lookups.get(volumeId);
    if (lookup != null && lookup.isChange()) {
      unlistedChanges.add(volumeId);
    }
  }

  synchronized void recordFailure(String volumeId) {
    failed.add(volumeId);
  }

  /** Forgets the failed lookups of the volumes that no longer need one. */
  synchronized void recordScan(Scan scan) {
    failed.removeIf(volumeId -> !needsLookup(volumeId, scan));
  }

  synchronized Candidates candidates(Scan scan) {
    List<String> all = needingLookup(scan);
    boolean showsRestores = showsRestores(scan);
    var suspects = new ArrayList<String>();
    int faults = 0;
    for (String volumeId : all) {
      if (failed.contains(volumeId)) {
        suspects.add(volumeId);
      } else if (hasFaultThatMayEndUnseen(volumeId, showsRestores)) {
        suspects.add(volumeId);
        faults++;
      }
    }
    return new Candidates(all, suspects, faults);
  }

  @GuardedBy("this")
  private List<String> needingLookup(Scan scan) {
    var volumeIds = new ArrayList<String>();
    for (String volumeId : scan.created()) {
      if (needsLookup(volumeId, scan)) {
        volumeIds.add(volumeId);
      }
    }
    return volumeIds;
  }

  /**
   * Returns whether the health of a volume must come from a lookup. That includes a deleted volume
   * that the scan has, because an inventory can lag.
   */
  private synchronized boolean needsLookup(String volumeId, Scan scan) {
    if (!scan.created().contains(volumeId)) {
      return false;
    }
    Lookup lookup = lookups.get(volumeId);
    return !scan.reports().containsKey(volumeId) || (lookup != null && lookup.isDeletion());
  }

  /** Returns whether a scan would show that a deleted volume is back. */
  private static boolean showsRestores(Scan scan) {
    return !scan.foundVolumes().isEmpty();
  }

  @GuardedBy("this")
  private boolean hasFaultThatMayEndUnseen(String volumeId, boolean showsRestores) {
    Lookup lookup = lookups.get(volumeId);
    return lookup != null && lookup.isFault() && !(lookup.isDeletion() && showsRestores);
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

  /** Forgets the lookups whose place a scan takes. */
  synchronized void forgetReplacedBy(Scan scan) {
    for (var entry : List.copyOf(lookups.entrySet())) {
      String volumeId = entry.getKey();
      boolean isStillNeeded =
          entry.getValue().isNewerThan(scan.startNanos())
              || needsLookup(volumeId, scan)
              || scan.lacks(volumeId);
      if (!isStillNeeded) {
        lookups.remove(volumeId);
      }
    }
  }

  /**
   * Returns the reports of a scan with the lookups applied.
   *
   * @param earlierScans the scans that are still young enough to fill its gaps, the latest first
   */
  synchronized Map<String, VolumeHealthReport> applyTo(Scan scan, List<Scan> earlierScans) {
    forgetReplacedBy(scan);
    var reports = new LinkedHashMap<>(scan.reports());
    for (var entry : lookups.entrySet()) {
      String volumeId = entry.getKey();
      Lookup lookup = entry.getValue();
      if (lookup.isNewerThan(scan.startNanos()) && !needsLookup(volumeId, scan)) {
        reports.compute(
            volumeId, (_, scanned) -> lookup.report().map(r -> r.after(scanned)).orElse(null));
      }
    }
    List<String> omitted = needingLookup(scan);
    boolean showsRestores = showsRestores(scan);
    for (String volumeId : omitted) {
      reportFromLookup(volumeId, scan, showsRestores, /* turnsPerRound= */ omitted.size())
          .ifPresent(report -> reports.put(volumeId, report));
    }
    if (!earlierScans.isEmpty()) {
      fillGaps(reports, earlierScans);
    }
    unlistedChanges.clear();
    logOmitted(
        omitted.stream()
            .filter(volumeId -> scan.lacks(volumeId) && UNKNOWN.equals(reports.get(volumeId)))
            .count());
    return reports;
  }

  /** Returns the report of a volume that needs a lookup, or empty to leave it out of the list. */
  @GuardedBy("this")
  private Optional<VolumeHealthReport> reportFromLookup(
      String volumeId, Scan scan, boolean showsRestores, int turnsPerRound) {
    Lookup lookup = lookups.get(volumeId);
    if (lookup != null && counts(volumeId, lookup, scan, showsRestores, turnsPerRound)) {
      return lookup.report();
    }
    if (lookup != null && lookup.isFault()) {
      listed.rememberForNextList(volumeId, lookup.report().orElseThrow());
      return Optional.of(UNKNOWN);
    }
    if (scan.hasOnlyFaults() && !failed.contains(volumeId)) {
      return Optional.empty();
    }
    return Optional.of(UNKNOWN);
  }

  /** Returns whether a list may report what the last lookup of a volume has found. */
  @GuardedBy("this")
  private boolean counts(
      String volumeId, Lookup lookup, Scan scan, boolean showsRestores, int turnsPerRound) {
    // A scan that has a deleted volume either lags, or shows that the volume was restored.
    boolean isContradicted =
        scan.reports().containsKey(volumeId) && !lookup.isNewerThan(scan.startNanos());
    boolean isOutdated = turns - lookup.turn() > (long) MAX_ROUNDS * turnsPerRound;
    if (isContradicted || isOutdated || failed.contains(volumeId)) {
      return false;
    }
    if (hasFaultThatMayEndUnseen(volumeId, showsRestores) && !unlistedChanges.contains(volumeId)) {
      return Duration.ofNanos(ticker.read() - lookup.startNanos()).compareTo(maxAgeOfFault) < 0;
    }
    return true;
  }

  /** Replaces unknown health with that of an earlier scan, unless a lookup has followed it. */
  @GuardedBy("this")
  private void fillGaps(Map<String, VolumeHealthReport> reports, List<Scan> earlierScans) {
    for (var entry : reports.entrySet()) {
      String volumeId = entry.getKey();
      boolean isGap = entry.getValue().state() == HealthState.UNKNOWN;
      if (isGap && !lookups.containsKey(volumeId) && !failed.contains(volumeId)) {
        earlierScans.stream()
            .filter(earlier -> !earlier.lacks(volumeId))
            .findFirst()
            .map(earlier -> earlier.reports().get(volumeId))
            .ifPresent(entry::setValue);
      }
    }
  }

  /** Logs how many volumes are unknown because a source of all volumes has left them out. */
  private void logOmitted(long count) {
    if (count == 0) {
      log.clear(ProblemLog.NO_VOLUME);
      return;
    }
    log.report(
        ProblemLog.NO_VOLUME,
        /* key= */ "omitted",
        "the health of %s created volumes is unknown, because the source omits them, and their lookups have failed or wait for their turn. Return every volume that the backend has, under the ID that CreateVolume returned. If the source returns only faults, pass it to listFaults() instead of list()"
            .formatted(count));
  }
}
