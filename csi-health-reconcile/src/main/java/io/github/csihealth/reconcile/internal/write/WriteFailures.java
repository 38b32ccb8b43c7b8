package io.github.csihealth.reconcile.internal.write;

import com.google.common.collect.Comparators;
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
 * annotation, and each part has a backoff of its own. That backoff delays only the retry of the
 * same write. A write of other conditions, or to another part, waits {@linkplain
 * Retry#dueForOtherRequest only briefly}.
 *
 * <p>A wait beyond the backoff belongs to one {@link Rejection}, so it delays no other content, and
 * ends with the next attempt.
 */
final class WriteFailures {
  /** The minimum time from a rejection to its early retry; see {@link #earliestTime}. */
  private static final Duration EARLY_RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * How long a failure stays recent after its retry is due. If that retry fails too, its backoff
   * builds on this failure.
   */
  private static final Duration RECENT_PERIOD = Duration.ofMinutes(1);

  /**
   * A write that the API server itself has denied.
   *
   * @param version the resourceVersion that the object had at that time
   * @param due when the write may be retried, if neither its content nor the object has changed
   * @param dueAfterChange when it may be retried otherwise
   */
  private record Rejection(Object content, String version, Instant due, Instant dueAfterChange) {}

  /**
   * The last failure of a part, with the backoff of all its failures in a row.
   *
   * @param rejection null unless the write may be retried early, once something has changed
   * @param isOutdated whether the desired conditions have changed since the failure
   */
  private record Failure(
      Retry retry,
      Reason reason,
      @Nullable Rejection rejection,
      boolean delaysOtherParts,
      boolean isOutdated) {
    Failure(Retry retry, Reason reason, @Nullable Rejection rejection, boolean delaysOtherParts) {
      this(retry, reason, rejection, delaysOtherParts, /* isOutdated= */ false);
    }

    Failure outdated() {
      return new Failure(retry, reason, rejection, delaysOtherParts, /* isOutdated= */ true);
    }

    /** When the same write may be retried. */
    Instant due() {
      return rejection == null ? retry.due() : rejection.due;
    }
  }

  private final Timeline time;
  private final ObjectCopies<?> copies;
  private final Map<String, Failure> byPart = new HashMap<>();

  WriteFailures(Timeline time, ObjectCopies<?> copies) {
    this.time = time;
    this.copies = copies;
  }

  /**
   * Records a failed write, and returns the delay of its retry.
   *
   * @param delayIfRejected the minimum delay if the API server itself has denied the write
   */
  Duration recordFailure(Write write, Reason reason, Response response, Duration delayIfRejected) {
    Retry retry = retryOf(write);
    retry.backOff(response.retryAfter());
    Rejection rejection = null;
    if (isDenied(reason, response) && response.isVerdict()) {
      rejection =
          new Rejection(
              write.content(),
              copies.newestVersion(),
              Comparators.max(retry.due(), time.afterJittered(delayIfRejected, copies.uid())),
              time.after(Comparators.max(EARLY_RETRY_DELAY, response.retryAfter())));
    }
    boolean delaysOtherParts = !isDenied(reason, response) && write.priority() != Priority.OPTIONAL;
    return record(write, new Failure(retry, reason, rejection, delaysOtherParts));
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
   * Records a write that the API server accepted but did not store, and returns the delay of its
   * retry.
   */
  Duration recordDropped(Write write) {
    Retry retry = retryOf(write);
    retry.backOff(Duration.ZERO);
    var failure =
        new Failure(retry, Reason.REFUSED, /* rejection= */ null, /* delaysOtherParts= */ false);
    return record(write, failure);
  }

  private Retry retryOf(Write write) {
    Failure previous = byPart.get(write.part());
    return previous == null ? new Retry(time, copies.uid()) : previous.retry;
  }

  private Duration record(Write write, Failure failure) {
    byPart.put(write.part(), failure);
    return time.until(failure.due());
  }

  /** Ends the backoff of this write, because it has succeeded. */
  void recordSuccess(Write write) {
    byPart.remove(write.part());
  }

  /** Records that the desired conditions have changed, so that the next writes are no retries. */
  void recordTransition() {
    byPart.replaceAll((part, failure) -> failure.outdated());
  }

  /** How many writes in a row have failed for the part of this write. */
  int failuresInARow(Write write) {
    return retryOf(write).failures();
  }

  /** Returns the wait that an earlier failure imposes on this write; empty if there is none. */
  <W extends Write> Optional<Step<W>> requiredWait(W write) {
    for (Map.Entry<String, Failure> entry : byPart.entrySet()) {
      Failure failure = entry.getValue();
      Duration delay = time.until(earliestTime(write, entry.getKey(), failure));
      if (!delay.isZero()) {
        return Optional.of(Step.after(delay, failure.reason));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns when a write may follow the failure of a part. A rejected write is retried early if its
   * content or the object has changed, because an admission policy may then accept it.
   */
  private Instant earliestTime(Write write, String failedPart, Failure failure) {
    if (!failedPart.equals(write.part())) {
      return failure.delaysOtherParts ? failure.retry.dueForOtherRequest() : Timeline.IMMEDIATELY;
    }
    Rejection rejection = failure.rejection;
    if (rejection != null) {
      boolean hasChanged = failure.isOutdated || hasChangedSince(rejection, write);
      return hasChanged ? rejection.dueAfterChange : rejection.due;
    }
    return failure.isOutdated ? failure.retry.dueForOtherRequest() : failure.retry.due();
  }

  private boolean hasChangedSince(Rejection rejection, Write write) {
    return !rejection.content.equals(write.content())
        || !rejection.version.equals(copies.newestVersion());
  }

  /** Whether any retry is still to come, or was due within the last {@link #RECENT_PERIOD}. */
  boolean hasRecentFailure() {
    for (Failure failure : byPart.values()) {
      if (!time.hasReached(failure.due().plus(RECENT_PERIOD))) {
        return true;
      }
    }
    return false;
  }
}
