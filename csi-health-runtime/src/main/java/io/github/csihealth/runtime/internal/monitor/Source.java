package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.runtime.internal.supervision.Causes;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** Where a monitor gets health from. */
public abstract class Source {

  /** Polls for one term as leader. Only the term's thread polls. */
  interface Poller {
    /** Polls once, and passes the reports to the term. */
    Poll poll() throws MonitorFailure, InterruptedException;

    default void observeVolume(PersistentVolume volume, JsonNode json) {}

    default void forgetVolume(String name) {}
  }

  /**
   * How a poll went.
   *
   * @param isConfirmed whether it checked the volume with this handle
   * @param isCounted whether the source reported health
   * @param pause until the next poll
   */
  record Poll(
      Predicate<String> isConfirmed,
      boolean isCounted,
      Optional<Problem> problem,
      Duration pause) {}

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
