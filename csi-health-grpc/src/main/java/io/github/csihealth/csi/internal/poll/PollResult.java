package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The output of one poll of a controller plugin.
 *
 * @param reports the reports that are certain, by volume handle
 * @param confirmed tests whether the poll has a current result for a volume, even an unknown one
 * @param needsListInterval whether the caller should wait for its whole list interval before the
 *     next poll; see {@code HealthPoller.needsListInterval}
 */
record PollResult(
    Map<String, VolumeHealthReport> reports,
    Predicate<String> confirmed,
    boolean needsListInterval) {

  /** Whether the poll checked the volume. A report that is wholly unknown is a failed check. */
  boolean isConfirmed(String volume) {
    VolumeHealthReport report = reports.get(volume);
    boolean isUnknown = report != null && report.state() == HealthState.UNKNOWN;
    return !isUnknown && confirmed.test(volume);
  }

  /** Returns the result of a poll that made only per-volume calls. */
  static PollResult ofCalls(Map<String, VolumeHealthReport> reports) {
    return new PollResult(reports, reports::containsKey, /* needsListInterval= */ false);
  }

  /** Returns the result of a poll that had only a complete list. */
  static PollResult ofListAlone(Map<String, VolumeHealthReport> reports) {
    return new PollResult(reports, reports::containsKey, /* needsListInterval= */ true);
  }

  /** Returns the result of a poll that had a complete list, followed by per-volume calls. */
  static PollResult ofFollowUp(Map<String, VolumeHealthReport> reports, ListEvidence evidence) {
    return new PollResult(
        reports,
        evidence.confirmedVolumes(reports),
        /* needsListInterval= */ evidence.isListMainSource());
  }

  /**
   * Returns the result of a poll that called each volume after a failed list. The caller pauses if
   * the calls may have used up a quota, which must refill before a list can succeed.
   */
  static PollResult ofFallback(
      Map<String, VolumeHealthReport> reports, GetResults<String> responses) {
    return new PollResult(
        reports,
        responses.reports()::containsKey,
        /* needsListInterval= */ responses.mayHaveHitQuota());
  }

  /** Returns the result of a poll that had only a failed list. */
  static PollResult ofFailedList(Map<String, VolumeHealthReport> reports) {
    return confirmingNothing(reports, /* needsListInterval= */ true);
  }

  /** Returns the result of a failed poll, whose reports may be those of earlier polls. */
  static PollResult confirmingNothing(
      Map<String, VolumeHealthReport> reports, boolean needsListInterval) {
    return new PollResult(reports, volume -> false, needsListInterval);
  }
}
