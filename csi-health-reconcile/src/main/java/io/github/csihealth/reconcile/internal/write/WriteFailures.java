package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Delays the writes to one object after a failure, with exponential backoff.
 *
 * <p>Each write changes one {@linkplain Write#part part} of the object, such as its status or an
 * annotation. A failure delays only the writes to that part if the write was {@linkplain #isDenied
 * denied}, or if it was optional. Any other failure, such as a timeout, delays all writes.
 */
final class WriteFailures {
  /** The key of a failure that delays all writes. No part has this name. */
  private static final String ALL_PARTS = "";

  /** The minimum time from a rejection to its early retry; see {@link #retryTime}. */
  private static final Duration EARLY_RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * How long a failure stays recent after its retry is due. If that retry fails too, its backoff
   * builds on this failure.
   */
  private static final Duration RECENT_PERIOD = Duration.ofMinutes(1);

  /** The content of a rejected write, and the resourceVersion that the object had at that time. */
  private record Rejection(Object content, String version, Instant time) {}

  /**
   * The last failure of a part, with the backoff of all its failures in a row.
   *
   * @param rejection null unless the write may be retried early, once something has changed
   */
  private record Failure(Retry retry, Reason reason, @Nullable Rejection rejection) {}

  private final Timeline time;
  private final ObjectCopies<?> copies;
  private final Map<String, Failure> byPart = new HashMap<>();

  WriteFailures(Timeline time, ObjectCopies<?> copies) {
    this.time = time;
    this.copies = copies;
  }

  /** Records a failed write, and returns the delay of its retry: {@code atLeast} or more. */
  Duration recordFailure(Write write, Reason reason, Response response, Duration atLeast) {
    boolean delaysOnlyItsPart = isDenied(reason, response) || write.priority() == Priority.OPTIONAL;
    String key = delaysOnlyItsPart ? write.part() : ALL_PARTS;
    Rejection rejection = null;
    if (allowsEarlyRetry(reason, response)) {
      rejection = new Rejection(write.content(), copies.newestVersion(), time.now());
    }
    return backOff(key, reason, rejection, atLeast);
  }

  /**
   * Whether this particular write was denied, so that a write to another part may still succeed.
   * Either its content is invalid ({@code REFUSED}), or it is not allowed (403). {@code
   * Reason.FORBIDDEN} would be too broad here: it includes 401, and invalid credentials make every
   * write fail.
   */
  private static boolean isDenied(Reason reason, Response response) {
    return reason == Reason.REFUSED || response.status() == 403;
  }

  /**
   * Whether the write may be retried before its backoff ends, once its content or the object
   * changes. That requires a denial by the API server itself, as opposed to an HTML error page from
   * a proxy. A Retry-After header rules it out, because the server has asked for that delay
   * whatever the content is.
   */
  private static boolean allowsEarlyRetry(Reason reason, Response response) {
    boolean isDeniedByApiServer = isDenied(reason, response) && response.isRejection();
    return isDeniedByApiServer && response.retryAfter().isZero();
  }

  /**
   * Records a write that the API server accepted but did not store, and returns the delay of its
   * retry.
   */
  Duration recordDropped(Write write) {
    return backOff(write.part(), Reason.REFUSED, /* rejection= */ null, Duration.ZERO);
  }

  private Duration backOff(
      String key, Reason reason, @Nullable Rejection rejection, Duration atLeast) {
    Failure previous = byPart.get(key);
    Retry retry = previous == null ? new Retry(time, copies.uid()) : previous.retry;
    retry.backOff(atLeast);
    byPart.put(key, new Failure(retry, reason, rejection));
    return time.until(retry.due());
  }

  /** Ends the backoff that applied to this write, because it has succeeded. */
  void recordSuccess(Write write) {
    byPart.remove(ALL_PARTS);
    byPart.remove(write.part());
  }

  /** Returns the wait that an earlier failure imposes on this write; empty if there is none. */
  <W extends Write> Optional<Step<W>> requiredWait(W write) {
    Optional<Step<W>> forAllParts = requiredWait(write, ALL_PARTS);
    return forAllParts.isPresent() ? forAllParts : requiredWait(write, write.part());
  }

  private <W extends Write> Optional<Step<W>> requiredWait(W write, String key) {
    Failure failure = byPart.get(key);
    if (failure == null) {
      return Optional.empty();
    }
    Duration delay = time.until(retryTime(failure, write));
    return delay.isZero() ? Optional.empty() : Optional.of(Step.after(delay, failure.reason));
  }

  /**
   * Returns when a failed write may be retried. A rejected write is retried early if its content or
   * the object has changed, because an admission policy may then accept it.
   */
  private Instant retryTime(Failure failure, Write write) {
    Rejection rejection = failure.rejection;
    if (rejection != null && hasChangedSince(rejection, write)) {
      return rejection.time.plus(EARLY_RETRY_DELAY);
    }
    return failure.retry.due();
  }

  private boolean hasChangedSince(Rejection rejection, Write write) {
    return !rejection.content.equals(write.content())
        || !rejection.version.equals(copies.newestVersion());
  }

  /** Whether any retry is still to come, or was due within the last {@link #RECENT_PERIOD}. */
  boolean hasRecentFailure() {
    for (Failure failure : byPart.values()) {
      if (!time.hasReached(failure.retry.due().plus(RECENT_PERIOD))) {
        return true;
      }
    }
    return false;
  }
}
