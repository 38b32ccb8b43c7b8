package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.internal.supervision.Causes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Where a monitor gets health from. */
public abstract class Source {

  /** Polls for one term as leader. Only the term's thread polls. */
  interface Poller {
    /** Polls once for these volume handles, and passes the reports to the term. */
    Poll poll(List<String> handles) throws MonitorFailure, InterruptedException;

    default void observeVolume(PersistentVolume volume, JsonNode json) {}

    default void forgetVolume(String name) {}
  }

  /**
   * How a poll went.
   *
   * @param isConfirmed whether the source responded for the volume with this handle
   * @param deleted the handles of the volumes that are known to be deleted on the backend
   * @param hasReportedHealth whether the source reported health
   * @param interval the poll interval that applies now
   * @param pause until the next poll. It is shorter than the interval if calls are spread over that
   */
  record Poll(
      Map<String, VolumeHealthReport> reports,
      Predicate<String> isConfirmed,
      Set<String> deleted,
      boolean hasReportedHealth,
      Optional<Problem> problem,
      Duration interval,
      Duration pause) {

    /** A poll that confirms exactly its reports, and is followed by the whole interval. */
    static Poll of(
        Map<String, VolumeHealthReport> reports, Optional<Problem> problem, Duration interval) {
      return new Poll(
          reports, reports::containsKey, Set.of(), problem.isEmpty(), problem, interval, interval);
    }

    /** Whether the poll learned nothing about a volume that may still exist. */
    boolean leftUnchecked(String handle) {
      if (!isConfirmed.test(handle)) {
        return !deleted.contains(handle);
      }
      VolumeHealthReport report = reports.get(handle);
      return report != null && report.state() == HealthState.UNKNOWN;
    }
  }

  /**
   * Why a poll failed.
   *
   * @param kind what stays the same during an outage, even if the text varies
   * @param cause what the user's code threw
   */
  record Problem(String kind, String text, Optional<Throwable> cause) {
    static Problem of(String kind, String text) {
      return new Problem(kind, text, Optional.empty());
    }

    static Problem of(Throwable error) {
      return new Problem(Causes.kindOf(error), Causes.describe(error), Optional.of(error));
    }
  }

  abstract Poller newPoller(Settings settings, Term term, MetricStore metrics);

  /** How long a volume may wait for its next poll. */
  abstract Duration longestInterval(Settings settings);

  /** Why this process can no longer call the source, so that a restart would help. */
  Optional<String> blockage() {
    return Optional.empty();
  }

  /** Whether this replica can reach its source, and so should lead. It may block this long. */
  boolean respondsWithin(Duration time) {
    return true;
  }
}
