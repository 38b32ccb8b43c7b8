package io.github.csihealth.operator.internal.safety;

import io.github.csihealth.operator.Decision;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Builds decisions. An objection is a decision that is not safe. */
public final class Decisions {
  private static final Duration SOON = Duration.ofSeconds(5);
  private static final Duration CONFLICT_DELAY = Duration.ofSeconds(1);

  private Decisions() {}

  /** Returns a decision without a time to check again, because waiting alone does not change it. */
  public static Decision of(Decision.Reason reason, String message) {
    return new Decision(reason, message, Optional.empty());
  }

  /** Returns a decision to check again in 5 seconds, for a cause that usually ends that soon. */
  public static Decision soon(Decision.Reason reason, String message) {
    return waitFor(SOON, reason, message);
  }

  /**
   * Returns a {@code SETTLING} decision that waits until {@code end}; empty once that is reached.
   */
  public static Optional<Decision> settling(String cause, Instant end, Instant now) {
    if (!now.isBefore(end)) {
      return Optional.empty();
    }
    String message = cause + "; waiting until " + end.truncatedTo(ChronoUnit.SECONDS);
    return Optional.of(waitFor(Duration.between(now, end), Decision.Reason.SETTLING, message));
  }

  /**
   * Returns a {@code TOO_EARLY} decision that waits for the minimum age; empty once it is reached.
   */
  public static Optional<Decision> objectionToAge(Duration age, Duration minAge) {
    if (age.compareTo(minAge) >= 0) {
      return Optional.empty();
    }
    String message = "The failure has not lasted " + minAge.toSeconds() + "s yet";
    return Optional.of(waitFor(minAge.minus(age), Decision.Reason.TOO_EARLY, message));
  }

  /** Returns the ordinary wait before a retry, if an object has changed since it was read. */
  public static Decision afterConflict(String message) {
    return waitFor(CONFLICT_DELAY, Decision.Reason.INCOMPLETE_VIEW, message)
        .withNeedsAttention(false);
  }

  /** Returns a decision to check again after this delay. */
  public static Decision waitFor(Duration delay, Decision.Reason reason, String message) {
    return new Decision(reason, message, Optional.of(delay));
  }
}
