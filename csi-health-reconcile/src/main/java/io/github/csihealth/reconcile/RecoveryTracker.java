package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Strings;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns a driver's paged list of unhealthy volumes, and its per-volume calls, into reports that are
 * safe to store. A list that changes between two pages can skip an unhealthy volume. So a volume
 * that a list omits is healthy only if a call for that volume says so, or if two complete lists in
 * a row omit it.
 *
 * <pre>{@code
 * var tracker = RecoveryTracker.of(); // Once per driver.
 *
 * var poll = tracker.startPoll(List.of("vol-1", "vol-2")); // All bound volumes.
 * poll.listed("vol-1", report);
 * poll.pageEnded(nextToken); // Repeat both for each page, or call listFailed().
 * for (String volume : poll.volumesToCall(List.of("vol-2"))) { // vol-2 has a stored fault.
 *   poll.callSucceeded(volume, report); // Or callRejected, or callFailed.
 * }
 * Map<String, VolumeHealthReport> reports = poll.finish();
 * }</pre>
 *
 * <p>{@code HealthPoller} in {@code csi-health-grpc} uses this class, so you need it only if you
 * call the driver yourself. Pass the reports to a {@link ClaimHealthController}, a {@link
 * ClaimHealthWriter} or {@link HealthReconciler#patchFor}.
 *
 * <p>This class and its polls are not thread-safe.
 */
@SuppressWarnings("exports") // Users need not have the annotation.
public final class RecoveryTracker {

  /** After how many polls without a report an unhealthy volume that is not bound is forgotten. */
  private static final int MAX_POLLS_WITHOUT_REPORT = 100;

  /** After how many failed lists in a row every volume needs a call. */
  private static final int FAILED_LISTS_BEFORE_CALLS = 2;

  /** The result of the last finished poll. */
  private Map<String, VolumeHealthReport> lastReports = ImmutableMap.of();

  /**
   * The volumes that were unhealthy or unknown before {@link #lastReports}, and have had no report
   * since. Each has the number of polls for which it has not been bound.
   */
  private Map<String, Integer> unreported = ImmutableMap.of();

  /** The volumes that the previous poll's list omitted; empty unless that list was complete. */
  private Set<String> omittedByLastList = ImmutableSet.of();

  private long failedListsInARow;

  private @Nullable Poll openPoll;

  private RecoveryTracker() {}

  /** Returns a new tracker. Keep one per driver, because it remembers earlier polls. */
  public static RecoveryTracker of() {
    return new RecoveryTracker();
  }

  /**
   * Starts a poll. Call this before you request the first page. If the previous poll was not
   * finished, as after an exception, it counts as a failed list.
   *
   * @param boundVolumes the handles of all of the driver's volumes that have a
   *     PersistentVolumeClaim, such as {@link ClaimHealthController#volumes}. Each is reported as
   *     healthy for as long as lists keep omitting it, which also clears a fault from before a
   *     restart, or one whose patch has failed. Any other volume is remembered while it is
   *     unhealthy, until it recovers or 100 polls have had no report for it
   */
  @CheckReturnValue
  public Poll startPoll(Collection<String> boundVolumes) {
    requireNonNull(boundVolumes, "boundVolumes");
    if (openPoll != null && openPoll.list != ListState.FAILED) { // An abandoned poll.
      failedListsInARow++;
    }
    var poll = new Poll(ImmutableSet.copyOf(boundVolumes), omittedByLastList);
    omittedByLastList = ImmutableSet.of(); // Only finish() continues the count.
    openPoll = poll;
    return poll;
  }

  /** Returns the volumes whose latest report was not healthy, and that these reports omit. */
  @SuppressWarnings("ReferenceEquality") // A shortcut: an unchanged list may be the same instance.
  private Set<String> unhealthyExcept(Map<String, VolumeHealthReport> reports) {
    var volumes = new LinkedHashSet<>(unreported.keySet());
    volumes.removeIf(reports::containsKey);
    if (reports != lastReports) {
      lastReports.forEach((volume, report) -> {
        if (!report.isHealthy() && !reports.containsKey(volume)) {
          volumes.add(volume);
        }
      });
    }
    return volumes;
  }

  private enum ListState {
    NOT_STARTED,
    READING,
    FAILED,
    COMPLETE
  }

  /**
   * One poll of a driver: a list, per-volume calls, or both. Record each outcome with its method,
   * and then call {@link #finish}.
   *
   * <p>The methods throw {@link IllegalStateException} once the poll is finished, or a later one
   * has started.
   */
  public final class Poll {
    private final Set<String> boundVolumes;
    private Set<String> omittedByPreviousList;
    private ListState list = ListState.NOT_STARTED;

    /** The entries of the current list. An immutable map is copied only to add an entry to it. */
    private Map<String, VolumeHealthReport> entries = ImmutableMap.of();

    /** The faults that failed lists had, as partly unknown reports. */
    private final Map<String, VolumeHealthReport> partial = new HashMap<>();

    private final Map<String, VolumeHealthReport> responses = new HashMap<>();
    private final Set<String> failedCalls = new HashSet<>();

    private Poll(Set<String> boundVolumes, Set<String> omittedByPreviousList) {
      this.boundVolumes = boundVolumes;
      this.omittedByPreviousList = omittedByPreviousList;
    }

    /**
     * Records an entry of the list. If the list repeats a volume, its entries are merged.
     *
     * @throws IllegalStateException if the list is already complete
     */
    public void listed(String volumeHandle, VolumeHealthReport report) {
      requireNonNull(volumeHandle, "volumeHandle");
      requireNonNull(report, "report");
      continueList();
      if (entries instanceof ImmutableMap) {
        entries = new LinkedHashMap<>(entries);
      }
      entries.merge(volumeHandle, report, VolumeHealthReport::plus);
      // An earlier response must not hide a fault that has begun since.
      responses.computeIfPresent(volumeHandle, (_, response) -> response.plus(report));
    }

    /**
     * Records several entries of the list, by volume handle.
     *
     * @throws IllegalStateException if the list is already complete
     */
    public void listed(Map<String, VolumeHealthReport> reports) {
      requireNonNull(reports, "reports");
      continueList();
      if (entries.isEmpty() && responses.isEmpty()) {
        entries = ImmutableMap.copyOf(reports);
      } else {
        reports.forEach(this::listed);
      }
    }

    /**
     * Records the end of a page, after its entries.
     *
     * @param nextToken the page's {@code next_token}, or whatever else your API gives you to
     *     request the next page. If it is empty or null, this was the last page, and the list is
     *     complete
     * @throws IllegalStateException if the list is already complete
     */
    public void pageEnded(@Nullable String nextToken) {
      continueList();
      if (Strings.isNullOrEmpty(nextToken)) {
        list = ListState.COMPLETE;
        failedListsInARow = 0;
      }
    }

    /**
     * Records that a page could not be read, which starts the count of omissions again. The entries
     * that did arrive add their faults and clear none, because a missing page may have more
     * conditions for the same volume. You may then list again, from the first page.
     *
     * @throws IllegalStateException if the list is already complete
     */
    public void listFailed() {
      continueList();
      list = ListState.FAILED;
      failedListsInARow++;
      omittedByPreviousList = ImmutableSet.of();
      entries.forEach((volume, entry) -> {
        if (!entry.faults().isEmpty()) {
          var partlyUnknown =
              VolumeHealthReport.combine(List.of(entry, VolumeHealthReport.UNKNOWN));
          partial.merge(volume, partlyUnknown, VolumeHealthReport::plus);
        }
      });
      entries = ImmutableMap.of();
    }

    /**
     * Returns the volumes that need a per-volume call, if the driver has one. Those are the volumes
     * that have a stored fault, or were unhealthy or unknown in an earlier poll, and have no entry
     * in a complete list of this poll. If this poll has no list, or two lists in a row have failed,
     * all bound volumes follow them, because only a call can then find a new fault.
     *
     * @param storedFaults the handles of the volumes whose PersistentVolumeClaims store a fault,
     *     such as {@link ClaimHealthController#unhealthyVolumes}. After a restart, the tracker does
     *     not know them
     * @throws IllegalStateException if the list is neither complete nor failed
     */
    @CheckReturnValue
    public Set<String> volumesToCall(Collection<String> storedFaults) {
      requireNonNull(storedFaults, "storedFaults");
      checkListHasEnded();
      Set<String> volumes = unhealthyExcept(entries);
      storedFaults.stream().filter(volume -> !entries.containsKey(volume)).forEach(volumes::add);
      if (list == ListState.NOT_STARTED || failedListsInARow >= FAILED_LISTS_BEFORE_CALLS) {
        volumes.addAll(boundVolumes);
      }
      return ImmutableSet.copyOf(volumes);
    }

    /**
     * Records the response to a per-volume call, such as {@code ControllerGetVolumeHealth}. It
     * replaces what this poll has found for the volume so far, unless it is unknown.
     */
    public void callSucceeded(String volumeHandle, VolumeHealthReport report) {
      requireNonNull(volumeHandle, "volumeHandle");
      requireNonNull(report, "report");
      checkIsOpen();
      responses.merge(volumeHandle, report, (earlier, later) -> later.after(earlier));
    }

    /**
     * Records that the driver did not run a per-volume call, because the call is throttled or
     * unimplemented. That says nothing about the volume, so two lists can still prove its recovery.
     */
    public void callRejected(String volumeHandle) {
      requireNonNull(volumeHandle, "volumeHandle");
      checkIsOpen();
    }

    /**
     * Records that the driver could not check a volume, as after a timeout or {@code NOT_FOUND}.
     * Its list may omit the volume for the same reason, so this poll's omission does not count, and
     * the volume keeps its stored health. A throttled or unimplemented call is {@linkplain
     * #callRejected rejected} instead.
     */
    public void callFailed(String volumeHandle) {
      requireNonNull(volumeHandle, "volumeHandle");
      checkIsOpen();
      failedCalls.add(volumeHandle);
    }

    /**
     * Ends the poll, and returns what it has proven, by volume handle. The result repeats nothing
     * from earlier polls, so its keys are the volumes that this poll has checked. A volume without
     * a report keeps its stored health.
     *
     * @throws IllegalStateException if the list is neither complete nor failed
     */
    @CheckReturnValue
    public Map<String, VolumeHealthReport> finish() {
      checkListHasEnded();
      openPoll = null;
      Map<String, VolumeHealthReport> reports = reportsOfDriver();
      Set<String> unhealthy = unhealthyExcept(reports);
      if (list == ListState.COMPLETE) {
        omittedByLastList = omitted(Sets.union(boundVolumes, unhealthy), reports);
        var recovered = new LinkedHashMap<String, VolumeHealthReport>();
        for (String volume : Sets.intersection(omittedByLastList, omittedByPreviousList)) {
          recovered.put(volume, VolumeHealthReport.HEALTHY);
          unhealthy.remove(volume);
        }
        reports = overlay(reports, recovered);
      }
      // A poll that has learned nothing does not age a volume, so that no outage makes it
      // forgotten.
      boolean hasLearnedNothing = list != ListState.COMPLETE && reports.isEmpty();
      unreported = aged(unhealthy, hasLearnedNothing ? 0 : 1);
      lastReports = reports;
      return reports;
    }

    /** Returns the entries and the responses, with one report per volume. */
    private Map<String, VolumeHealthReport> reportsOfDriver() {
      Map<String, VolumeHealthReport> listed = overlay(partial, entries);
      responses.replaceAll((volume, response) -> response.after(listed.get(volume)));
      return overlay(listed, responses);
    }

    /** Returns those of the volumes that have neither a report nor a failed call. */
    private Set<String> omitted(Set<String> volumes, Map<String, VolumeHealthReport> reports) {
      return ImmutableSet.copyOf(
          Sets.filter(
              volumes, volume -> !reports.containsKey(volume) && !failedCalls.contains(volume)));
    }

    /** Returns the next value of {@link #unreported}, which has these volumes unless too old. */
    private Map<String, Integer> aged(Set<String> volumes, int polls) {
      var ages = new LinkedHashMap<String, Integer>();
      for (String volume : volumes) {
        int age = boundVolumes.contains(volume) ? 0 : unreported.getOrDefault(volume, 0) + polls;
        if (age < MAX_POLLS_WITHOUT_REPORT) {
          ages.put(volume, age);
        }
      }
      return ages;
    }

    private void continueList() {
      checkIsOpen();
      checkState(
          list != ListState.COMPLETE,
          "this poll's list is complete, because pageEnded got no next token. Pass each page's own token after its entries, call callFailed for a failed per-volume call, and start a new poll for the next list");
      list = ListState.READING;
    }

    private void checkListHasEnded() {
      checkIsOpen();
      checkState(
          list != ListState.READING,
          "the list has not ended. Pass all of its pages to one poll, with pageEnded(nextToken) after each, or call listFailed()");
    }

    private void checkIsOpen() {
      checkState(
          this.equals(openPoll),
          "this poll is finished, or a later one has started. Call startPoll once for each poll, before its first page");
    }
  }

  /** Returns the entries of both maps. For a volume that is in both, {@code overrides} wins. */
  private static Map<String, VolumeHealthReport> overlay(
      Map<String, VolumeHealthReport> base, Map<String, VolumeHealthReport> overrides) {
    if (base.isEmpty() || overrides.isEmpty()) {
      return ImmutableMap.copyOf(base.isEmpty() ? overrides : base);
    }
    return ImmutableMap.<String, VolumeHealthReport>builder()
        .putAll(base)
        .putAll(overrides)
        .buildKeepingLast();
  }
}
