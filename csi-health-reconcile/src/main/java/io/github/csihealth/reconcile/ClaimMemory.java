package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.ResourceVersions.isOlder;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What recent writes to a claim tell beyond the caller's copy of it. */
final class ClaimMemory {

  /** Between writes that only change messages. */
  static final Duration BETWEEN_MESSAGES = Duration.ofMinutes(5);

  /** Before content that the API server refused is sent again. */
  static final Duration AFTER_REFUSAL = Duration.ofHours(1);

  /**
   * How long our copy can be newer than the caller's. After that the API server is asked: either
   * the cluster was restored from a backup, or the caller gets no news.
   */
  private static final Duration MAX_CACHE_LAG = Duration.ofMinutes(1);

  /** How long an answer is kept for a caller who does not get its health otherwise. */
  private static final Duration MAX_IDLE = Duration.ofDays(1);

  /** Sent or not, as far as the caller has told. */
  private @Nullable ClaimWrite unanswered;

  private @Nullable Claim answer;
  private Instant answerEnds = Instant.MIN;
  private Instant answerKept = Instant.MIN;
  private Instant nextMessages = Instant.MIN;
  private Instant nextExplicit = Instant.MIN;
  private Instant nextTry = Instant.MIN;
  private Reason whyNotStored = Reason.BUSY;
  private @Nullable VolumeHealthStatus refused;
  private int failures;

  /** The last write, if it was rejected. A policy may accept it once the PVC has changed. */
  private @Nullable ClaimWrite rejected;

  /** The newest state that is known: the caller's, or that of the last answer. */
  Claim newest(Claim claim) {
    return answer != null && (isBehind(claim) || lacksHealth(claim)) ? answer : claim;
  }

  /** Whether the caller's copy is what was answered, but for the health: its client dropped it. */
  boolean lacksHealth(Claim claim) {
    return answer != null && isSameVersion(claim) && hasHealth(answer) && !hasHealth(claim);
  }

  private static boolean hasHealth(Claim claim) {
    return !claim.healthIn(HealthPlace.STATUS).equals(VolumeHealthStatus.ABSENT);
  }

  private boolean isBehind(Claim claim) {
    return answer != null && isOlder(claim.resourceVersion(), answer.resourceVersion());
  }

  /**
   * Whether only the API server can tell what the claim stores.
   *
   * @param mayLackHealth whether the copy has no health, but says that somebody has written some
   */
  boolean mustAsk(Claim claim, boolean mayLackHealth, Instant now) {
    observed(claim, mayLackHealth, now);
    return isBehind(claim) ? !now.isBefore(answerEnds) : mayLackHealth && !isSameVersion(claim);
  }

  /** Keeps the last answer only while the caller's copy lacks something of it. */
  void observed(Claim claim, boolean mayLackHealth, Instant now) {
    answerKept =
        isBehind(claim) || mayLackHealth || lacksHealth(claim) ? now.plus(MAX_IDLE) : Instant.MIN;
    if (isSameVersion(claim) && !lacksHealth(claim)) {
      answer = claim; // Saves the memory of a second copy.
    }
  }

  private boolean isSameVersion(Claim claim) {
    return answer != null
        && !claim.resourceVersion().isEmpty()
        && claim.resourceVersion().equals(answer.resourceVersion());
  }

  /** How long the last answer still counts for more than an older copy of the claim. */
  Duration answerCounts(Instant now) {
    return Duration.between(now, answerEnds);
  }

  /** Whether a write is under way. One that was never answered is given up after a time. */
  boolean isBusy(Instant now) {
    return unanswered != null && now.isBefore(unanswered.planned().plus(ClaimWrite.ANSWER_LIMIT));
  }

  /** The plan to wait, if this change has to. */
  Optional<Plan> pause(Claim claim, HealthChange change, VolumeHealthStatus next, Instant now) {
    if (rejected != null && isOlder(rejected.claim().resourceVersion(), claim.resourceVersion())) {
      nextTry = rejected.planned().plus(Backoff.after(0));
    }
    boolean isBlocked = refused == null || HealthChange.between(refused, next) == HealthChange.NONE;
    if (isBlocked && now.isBefore(nextTry)) {
      return Optional.of(Plan.lookAgain(Duration.between(now, nextTry), whyNotStored));
    }
    return change == HealthChange.MESSAGES && now.isBefore(nextMessages)
        ? Optional.of(Plan.lookAgain(Duration.between(now, nextMessages), Reason.PACED))
        : Optional.empty();
  }

  void planned(ClaimWrite write) {
    unanswered = write;
  }

  /**
   * Notes the claim after a write. If another write has been planned since, for want of this
   * answer, either may be the last that was stored.
   */
  void stored(ClaimWrite write, Claim answer) {
    if (this.answer == null
        || write == unanswered
        || isOlder(this.answer.resourceVersion(), answer.resourceVersion())) {
      this.answer = answer;
      answerEnds = write.planned().plus(MAX_CACHE_LAG);
      answerKept = hasHealth(answer) ? write.planned().plus(MAX_IDLE) : Instant.MIN;
    }
    answered(write);
    if (write.change() == HealthChange.MESSAGES && write.isKept(answer)) {
      nextMessages = write.planned().plus(BETWEEN_MESSAGES);
    }
    nextTry = Instant.MIN;
    refused = null;
    failures = 0;
    rejected = null;
  }

  /** Returns when to try again. */
  Duration refused(ClaimWrite write) {
    answered(write);
    refused = write.health();
    rejected = write;
    whyNotStored = Reason.REFUSED;
    nextTry = write.planned().plus(AFTER_REFUSAL);
    return AFTER_REFUSAL;
  }

  /** Returns when to try again: later after each failure, and not before the server wants it. */
  Duration failed(ClaimWrite write, Reason why, Optional<Duration> retryAfter) {
    answered(write);
    Duration delay = Backoff.after(failures++, retryAfter);
    rejected = why == Reason.FORBIDDEN && retryAfter.isEmpty() ? write : null;
    refused = null;
    whyNotStored = why;
    nextTry = write.planned().plus(delay);
    return delay;
  }

  /** Ends a write of Healthy or Unknown that was not stored. Other writes need not wait. */
  void deferExplicit(ClaimWrite write, Duration delay) {
    answered(write);
    nextExplicit = write.planned().plus(delay);
  }

  Duration explicitDelay(Instant now) {
    return now.isBefore(nextExplicit) ? Duration.between(now, nextExplicit) : Duration.ZERO;
  }

  private void answered(ClaimWrite write) {
    if (write == unanswered) {
      unanswered = null;
    }
  }

  /** Whether nothing here matters any more. */
  boolean isOver(Instant now) {
    return !isBusy(now)
        && !now.isBefore(answerEnds)
        && !now.isBefore(answerKept)
        && !now.isBefore(nextMessages)
        && !now.isBefore(nextExplicit)
        && !now.isBefore(nextTry.plus(MAX_CACHE_LAG)); // The next failure counts the last one.
  }
}
