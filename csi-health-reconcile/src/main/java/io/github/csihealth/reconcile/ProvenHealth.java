package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Turns the results of polling a CSI driver into reports that are safe to store. A failed call
 * clears no condition, and a volume that a list omits does not count as recovered without proof.
 *
 * <p>The <em>list</em> is the result of {@code ControllerListVolumeHealth}, which may omit healthy
 * volumes. It is <em>complete</em> if all of its pages were received. The proof that an omitted
 * volume is healthy is a call for that volume or, if the driver has no such call, its absence from
 * two consecutive complete lists.
 *
 * <p>{@code HealthPoller} in {@code csi-health-proto} polls a driver and applies these rules. Use
 * this class directly only if you call the driver yourself. Keep one instance per driver, and after
 * each poll call {@link #completed} if the list was complete, or {@link #failed(Map, Map, Set,
 * Collection) failed} if it was not. Pass the result to a {@link ClaimHealthController} or a {@link
 * ClaimHealthWriter}.
 *
 * <p>This class is not thread-safe.
 */
public final class ProvenHealth {

  /** How many consecutive complete lists must lack a volume before it counts as healthy. */
  private static final int LISTS_AS_PROOF = 2;

  /**
   * For each volume that the driver cannot be called for, how many consecutive complete lists have
   * omitted it.
   */
  private final Map<String, Integer> absences = new HashMap<>();

  /** The result of the last poll, by volume handle. */
  private Map<String, VolumeHealthReport> reports = ImmutableMap.of();

  /** The volumes that had a report after the last poll whose list was complete. */
  private Set<String> volumesOfLastCompletePoll = Set.of();

  /** Creates an instance with no reports. */
  public ProvenHealth() {}

  /**
   * Records a poll whose list was complete, or that needed none, and returns its reports. They
   * replace all earlier ones. A volume that the poll proves nothing about has no report, and so
   * keeps its stored health.
   *
   * @param list the entries of all pages of the list, by volume handle; empty if the driver cannot
   *     list
   * @param responses the responses to {@code ControllerGetVolumeHealth} for volumes that the list
   *     omits, by volume handle. Leave out the calls that failed
   * @param unanswerable the handles of volumes that the list omits, if the driver does not
   *     implement {@code ControllerGetVolumeHealth}. Each counts as healthy once two consecutive
   *     complete lists have omitted it. A repeated handle counts once, and one that has a report in
   *     {@code list} or {@code responses} is ignored
   * @return the reports by volume handle; the same instance as last time if nothing changed
   */
  public Map<String, VolumeHealthReport> completed(
      Map<String, VolumeHealthReport> list,
      Map<String, VolumeHealthReport> responses,
      Collection<String> unanswerable) {
    requireNonNull(list, "list");
    requireNonNull(responses, "responses");
    requireNonNull(unanswerable, "unanswerable");
    // The reports for the volumes that the list omits.
    var proven = new HashMap<>(responses);
    var absent = new HashSet<>(unanswerable);
    absent.removeIf(volume -> list.containsKey(volume) || responses.containsKey(volume));
    absences.keySet().retainAll(absent); // The count of every other volume restarts.
    for (String volume : absent) {
      int listsWithoutVolume = absences.merge(volume, 1, Integer::sum);
      if (listsWithoutVolume >= LISTS_AS_PROOF) {
        proven.put(volume, VolumeHealthReport.HEALTHY);
      }
    }
    setReports(overlay(list, proven));
    volumesOfLastCompletePoll = reports.keySet();
    return reports;
  }

  /**
   * Records a poll whose list failed, and returns the earlier reports with the conditions that it
   * added. A partial list removes no condition, because the missing pages may name the volume
   * again.
   *
   * <p>This method never forgets a volume while lists keep failing. Prefer {@link #failed(Map, Map,
   * Set, Collection)}, whose memory is bounded.
   *
   * @param part the entries that were received before the failure, by volume handle
   * @param unhealthy the handles of volumes with stored conditions. If such a volume has no earlier
   *     report, or an unknown one, its entry in {@code part} gives a {@linkplain
   *     VolumeHealthReport#combine partly unknown} report, which adds to the stored conditions
   *     instead of replacing them
   * @return the reports by volume handle; the same instance as last time if nothing changed
   */
  public Map<String, VolumeHealthReport> failed(
      Map<String, VolumeHealthReport> part, Collection<String> unhealthy) {
    return failed(part, Map.of(), reports.keySet(), unhealthy);
  }

  /**
   * Records a poll whose list failed, with any per-volume calls that you made instead. It returns
   * the earlier reports with what this poll added. A partial list removes no condition, because the
   * missing pages may name the volume again.
   *
   * <p>The result repeats old reports, so do not use its keys to {@linkplain
   * ClaimHealthController#confirm(java.util.function.Predicate, java.time.Instant,
   * java.time.Instant) confirm} volumes.
   *
   * @param part the entries that were received before the failure, by volume handle
   * @param responses the successful responses to {@code ControllerGetVolumeHealth} after the
   *     failure, by volume handle. Each replaces the earlier report for its volume. An unknown
   *     response keeps the conditions that {@code part} has for the volume
   * @param volumes the handles of all bound volumes. They serve to limit memory: the earlier report
   *     of a volume is kept only if the volume is in {@code volumes}, {@code unhealthy} or {@code
   *     part}, or had a report after the last complete list
   * @param unhealthy the handles of volumes with stored conditions. If such a volume has no earlier
   *     report, or an unknown one, its entry in {@code part} gives a {@linkplain
   *     VolumeHealthReport#combine partly unknown} report, which adds to the stored conditions
   *     instead of replacing them
   * @return the reports by volume handle; the same instance as last time if nothing changed
   */
  public Map<String, VolumeHealthReport> failed(
      Map<String, VolumeHealthReport> part,
      Map<String, VolumeHealthReport> responses,
      Set<String> volumes,
      Collection<String> unhealthy) {
    requireNonNull(part, "part");
    requireNonNull(responses, "responses");
    requireNonNull(volumes, "volumes");
    requireNonNull(unhealthy, "unhealthy");
    absences.clear(); // Only consecutive complete lists prove a recovery, so the count restarts.
    Set<String> unhealthySet = new HashSet<>(unhealthy);
    var merged = new HashMap<>(reports);
    part.forEach((volume, report) -> {
      if (report.conditions().isEmpty()) {
        return;
      }
      // A known report replaces the stored conditions, and this entry may have only some of
      // them. Unless an earlier report has the others, the result must be partly unknown.
      boolean mayLackStoredConditions = unhealthySet.contains(volume) && !hasKnownReport(volume);
      VolumeHealthReport addition = mayLackStoredConditions ? partlyUnknown(report) : report;
      merged.merge(volume, addition, VolumeHealthReport::plus);
    });
    // Limit memory while lists keep failing. A report is still needed if its volume is bound, has
    // stored conditions, is in this partial list, or had a report after the last complete list.
    merged
        .keySet()
        .removeIf(volume -> {
          boolean isStillNeeded =
              volumes.contains(volume)
                  || unhealthySet.contains(volume)
                  || part.containsKey(volume)
                  || volumesOfLastCompletePoll.contains(volume);
          return !isStillNeeded;
        });
    responses.forEach((volume, response) -> merged.put(volume, response.after(part.get(volume))));
    setReports(merged);
    return reports;
  }

  private boolean hasKnownReport(String volume) {
    VolumeHealthReport report = reports.get(volume);
    return report != null && !report.isUnknown();
  }

  private static VolumeHealthReport partlyUnknown(VolumeHealthReport report) {
    return VolumeHealthReport.combine(List.of(report, VolumeHealthReport.UNKNOWN));
  }

  /** Returns the entries of both maps. For a volume that is in both, {@code overrides} wins. */
  private static Map<String, VolumeHealthReport> overlay(
      Map<String, VolumeHealthReport> base, Map<String, VolumeHealthReport> overrides) {
    if (overrides.isEmpty()) {
      return base;
    }
    return ImmutableMap.<String, VolumeHealthReport>builder()
        .putAll(base)
        .putAll(overrides)
        .buildKeepingLast();
  }

  /** Replaces the reports, but keeps the old instance if nothing has changed. */
  private void setReports(Map<String, VolumeHealthReport> next) {
    if (!next.equals(reports)) {
      reports = ImmutableMap.copyOf(next);
    }
  }
}
