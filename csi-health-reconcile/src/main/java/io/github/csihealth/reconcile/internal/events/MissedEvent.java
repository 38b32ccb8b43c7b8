package io.github.csihealth.reconcile.internal.events;

import io.github.csihealth.reconcile.internal.queue.Response;

/**
 * The Event of a state that ended before its Event was accepted. It is sent before the Event of the
 * current state.
 *
 * <p>If it keeps failing, as when a firewall blocks its message, it <em>yields</em> every other
 * attempt to the current state. It is <em>overtaken</em> once such an attempt is accepted. That
 * shows that there is no total outage, so only the failures from then on bring it closer to being
 * given up.
 *
 * @param isYielding whether the next attempt is for the current state
 * @param failures the failures since it was overtaken, apart from throttling
 */
record MissedEvent(HealthEvent event, boolean isYielding, boolean isOvertaken, int failures) {
  /** With the backoff, these take about an hour, after which the Event would have expired. */
  private static final int LAST_ATTEMPTS = 20;

  /** A gateway's 403 or similar is most likely about the message, so a few attempts are enough. */
  private static final int LAST_ATTEMPTS_IF_BLOCKED = 3;

  MissedEvent(HealthEvent event) {
    this(event, /* isYielding= */ false, /* isOvertaken= */ false, /* failures= */ 0);
  }

  boolean shows(HealthEvent state) {
    return event.isSameState(state);
  }

  MissedEvent yielding() {
    return new MissedEvent(event, /* isYielding= */ true, isOvertaken, failures);
  }

  /** Takes the turn back. */
  MissedEvent resumed() {
    return new MissedEvent(event, /* isYielding= */ false, isOvertaken, failures);
  }

  /** An Event that was merely in flight when this one was missed has not overtaken it. */
  MissedEvent afterOtherWasAccepted() {
    return new MissedEvent(event, /* isYielding= */ false, isOvertaken || isYielding, failures);
  }

  /** Counts a failure, unless it is throttling, which never depends on the Event. */
  MissedEvent afterFailure(Response response) {
    boolean counts = isOvertaken && response.status() != 429;
    return counts ? new MissedEvent(event, isYielding, isOvertaken, failures + 1) : this;
  }

  boolean isOutOfAttempts(Response lastFailure) {
    return failures >= (lastFailure.isRejection() ? LAST_ATTEMPTS_IF_BLOCKED : LAST_ATTEMPTS);
  }
}
