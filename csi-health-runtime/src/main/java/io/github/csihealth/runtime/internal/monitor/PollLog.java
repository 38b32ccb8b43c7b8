package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.runtime.internal.supervision.Log;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;

/**
 * Logs the start, the failures and the recovery of a term's polls. Only the polling thread uses it.
 */
final class PollLog {
  private static final String POLL_FAILED = "health poll failed; keeping the last known status: ";

  private final Log log;
  private int failedPolls;
  private boolean isOutageLogged;

  PollLog(Log log) {
    this.log = log;
  }

  void logStart(String driver, long claims, Duration interval) {
    log.info(
        "monitoring %s PVCs of driver %s, with a poll every %s"
            .formatted(claims, driver, describe(interval)));
  }

  /**
   * Logs a failed poll. The first failure of an outage has a throttling topic of its own. A new
   * outage is therefore logged even if a long one has used up the rate limit, while a flapping
   * source is still throttled.
   */
  void logFailure(Source.Poll poll, int unchecked, int volumes) {
    Source.Problem problem = poll.problem().orElseThrow();
    failedPolls++;
    String topic = POLL_FAILED + problem.kind();
    if (failedPolls == 1) {
      topic += " at first";
    }
    String message = describeFailure(problem, unchecked, volumes);
    if (poll.pausesForWholeInterval()) {
      message += ", and the next poll is in " + describe(poll.pause());
    }
    if (log.warnThrottled(topic, message, problem.cause())) {
      isOutageLogged = true;
    }
  }

  /**
   * Logs the end of an outage, and the volumes whose health stays unknown although polls succeed.
   */
  void logSuccess(Set<String> unknown, int volumes) {
    if (isOutageLogged) {
      log.info("health polls succeed again, after " + failedPolls + " failed");
      log.reset(POLL_FAILED);
    }
    isOutageLogged = false;
    failedPolls = 0;
    if (!unknown.isEmpty()) {
      log.warnThrottled(
          "unchecked volumes",
          "%s, such as %s: polls succeed, but the health of these volumes is unknown. Check their storage backend"
              .formatted(describeUnchecked(unknown.size(), volumes), Collections.min(unknown)));
    }
  }

  private static String describeFailure(Source.Problem problem, int unchecked, int volumes) {
    if (volumes == 0) {
      return POLL_FAILED + problem.text() + "; there are no volumes to check";
    }
    if (unchecked == 0) {
      return "health poll failed in part, but left no volume unchecked: " + problem.text();
    }
    return POLL_FAILED + problem.text() + "; " + describeUnchecked(unchecked, volumes);
  }

  private static String describeUnchecked(int unchecked, int volumes) {
    return unchecked + " of " + volumes + " volumes are unchecked";
  }

  private static String describe(Duration time) {
    return time.toMillisPart() == 0 ? time.toSeconds() + " s" : time.toMillis() + " ms";
  }
}
