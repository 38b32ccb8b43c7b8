package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.internal.supervision.Causes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Where a monitor gets health from. A source lasts as long as its monitor, and creates a {@link
 * Poller} for each term as leader.
 */
public abstract class Source {

  /** Polls for one term. The term's thread polls, and the thread of the PV watch passes in PVs. */
  interface Poller {
    /** Polls once for these volume handles, and passes the reports to the term. */
    Poll poll(List<String> handles) throws MonitorException, InterruptedException;

    default void observeVolume(PersistentVolume volume, JsonNode json) {}

    default void forgetVolume(String name) {}
  }

  /**
   * The result of a poll.
   *
   * @param isConfirmed whether the source responded for the volume with this handle
   * @param deleted the handles of the volumes that are known to be deleted on the backend
   * @param hasReportedHealth whether the poll counts as successful, which it may despite a problem
   *     with some volumes
   * @param interval the poll interval that applies now
   * @param pause the delay until the next poll. It is shorter than the interval if the calls for
   *     single volumes are spread over the interval
   */
  record Poll(
      Map<String, VolumeHealthReport> reports,
      Predicate<String> isConfirmed,
      Set<String> deleted,
      boolean hasReportedHealth,
      Optional<Problem> problem,
      Duration interval,
      Duration pause) {

    /** Returns a poll that confirms only the reported volumes, and pauses for the interval. */
    static Poll of(
        Map<String, VolumeHealthReport> reports, Optional<Problem> problem, Duration interval) {
      return new Poll(
          reports,
          /* isConfirmed= */ reports::containsKey,
          /* deleted= */ Set.of(),
          /* hasReportedHealth= */ problem.isEmpty(),
          problem,
          interval,
          /* pause= */ interval);
    }

    boolean pausesForWholeInterval() {
      return pause.equals(interval);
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
   * @param kind a key for throttling the log, which stays the same even if the text varies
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

  abstract Poller newPoller(Settings settings, PollContext context, MetricStore metrics);

  /** How long a volume may wait for its next poll. */
  abstract Duration longestInterval(Settings settings);

  /** Returns why this process can no longer call the source, if only a restart would help. */
  Optional<String> blockage() {
    return Optional.empty();
  }

  /** What a replica knows about its source without polling it. */
  enum Contact {
    /** The source responds, and says which driver it is. */
    NAMED,

    /** The source responds, but not with its name. It may still report health. */
    NAMELESS,

    /** The source does not respond, so it cannot be polled. */
    NONE
  }

  /** Contacts the source, and may block for this time. */
  Contact contact(String driver, Duration time) {
    return Contact.NAMED;
  }
}
