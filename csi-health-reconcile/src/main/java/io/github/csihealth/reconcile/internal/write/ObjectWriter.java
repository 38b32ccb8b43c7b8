package io.github.csihealth.reconcile.internal.write;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that patches one PVC, pod or CSINode until it stores its desired health. A
 * subclass says which writes are missing, and this class decides when each is sent. The caller gets
 * a write from {@link #next}, sends it, and passes the response to {@link #completed}.
 *
 * <p>A writer is in one of three states:
 *
 * <ul>
 *   <li><b>Ready:</b> it returns the first missing write that need not wait. A write waits after a
 *       failure ({@link WriteFailures}), if it keeps being undone ({@link RewriteBackoff}), and if
 *       it changes only messages too often.
 *   <li><b>Sending:</b> a write is in flight. This ends with its response or its timeout.
 *   <li><b>Gone:</b> the API server said that the object was deleted. This ends when another
 *       version of the object is observed.
 * </ul>
 *
 * <p>Each step has a {@link Reason}. The reason {@code BUSY} covers every wait for another write:
 * one in flight, the one that follows a read, and those of other writers, which cause a 409
 * Conflict or a {@link RewriteBackoff}.
 *
 * <p>{@code ClaimWriter} extends this class for PVCs, and {@code NodeObject} for pods and CSINodes.
 * A controller runs each writer in its queue, while {@code ClaimHealthWriter} returns each step as
 * a {@code Plan}.
 *
 * @param <T> the object
 * @param <W> its writes
 */
public abstract class ObjectWriter<T, W extends Write> {
  private static final Duration RECHECK_WHILE_SENDING = Duration.ofSeconds(1);

  protected final Timeline time;
  private final ObjectCopies<T> copies;
  private final WriteFailures failures;
  private final RewriteBackoff rewrites;
  private @Nullable W inFlight;
  private Instant sentAt = Instant.MIN;

  /** The earliest time for the next write that changes only messages. */
  private Instant nextMessageUpdate = Instant.MIN;

  private boolean hasConflict;
  private boolean isGone;

  /**
   * Creates a writer for an object whose observed copies are complete, and arrive in order. They
   * may lag behind a response, but a resourceVersion that goes back always counts as a restore from
   * a backup.
   */
  protected ObjectWriter(String uid, T placeholder, Timeline time) {
    this(
        uid,
        placeholder,
        time,
        /* maxCacheLag= */ Duration.ZERO,
        /* isIncomplete= */ (observed, response) -> false);
  }

  /**
   * Creates a writer.
   *
   * @param placeholder stands for the object until it is observed
   * @param maxCacheLag for how long after a response an observed resourceVersion that goes back
   *     counts as cache lag, and not as a restore from a backup
   * @param isIncomplete tests whether an observed copy lacks something that a response of the same
   *     version has
   */
  protected ObjectWriter(
      String uid,
      T placeholder,
      Timeline time,
      Duration maxCacheLag,
      BiPredicate<T, T> isIncomplete) {
    this.time = time;
    copies = new ObjectCopies<>(uid, placeholder, time, maxCacheLag, isIncomplete);
    failures = new WriteFailures(time, copies);
    rewrites = new RewriteBackoff(time, uid);
  }

  protected abstract ObjectId id();

  protected abstract T read(JsonNode json);

  /**
   * Prepares an attempt to write, and returns the writes that {@link #newest} lacks. The first that
   * need not wait is sent. A subclass may also discard state here that the desired health has made
   * obsolete, for example with {@link #resetRewriteBackoff}.
   */
  protected abstract List<W> prepareWrites();

  /** Handles a write that is about to be sent. A subclass may return a wait instead. */
  protected Step<W> onReadyToSend(W write) {
    return Step.send(write);
  }

  /** Handles the case that no write is missing, or only an optional one that has to wait. */
  protected Step<W> onUpToDate() {
    return Step.done(Reason.UP_TO_DATE);
  }

  /**
   * Handles a write that the API server accepted, given the object in the response. The reason of
   * the returned step says what became of the write:
   *
   * <ul>
   *   <li>{@code STORED} ends the backoff of earlier failures, and counts for the rate limits.
   *   <li>{@code REFUSED}, from {@link #backOffAfterDrop}, keeps that backoff going.
   *   <li>Any other reason only ends that backoff, unless the write is a read. Use one for dropped
   *       content whose retry the subclass schedules itself.
   * </ul>
   */
  protected Step<W> onAccepted(W write, T response) {
    // A read stores nothing, and the write that waited for it is still to come.
    return Step.done(write.isRead() ? Reason.BUSY : Reason.STORED);
  }

  /** Handles a write that failed, or whose response is not the object. */
  protected Step<W> onFailed(W write, Reason reason, Response response) {
    return backOff(write, reason, response, response.retryAfter());
  }

  /** Records a copy from a watch or a list, which may lag behind a response. */
  protected final void observe(String uid, String version, T object) {
    if (!version.equals(copies.observedVersion())) {
      isGone = false; // The object may exist again, so the next write finds out.
    }
    if (copies.isNewVersion(version)) {
      hasConflict = false; // The watch has delivered the change that caused the conflict.
    }
    copies.recordObserved(uid, version, object);
  }

  /**
   * Resets the backoff for writes that keep being undone. Call this when the desired conditions
   * change.
   */
  protected final void resetRewriteBackoff() {
    rewrites.reset();
  }

  /**
   * Returns the write to send now, or how long to wait. A returned write counts as in flight, so
   * report its outcome to {@link #completed}.
   */
  public final Step<W> next() {
    if (isGone) {
      return Step.done(Reason.GONE);
    }
    if (isSending()) {
      return Step.after(RECHECK_WHILE_SENDING, Reason.BUSY);
    }
    Step<W> combinedWait = null;
    for (W write : prepareWrites()) {
      Step<W> step = requiredWait(write).orElseGet(() -> onReadyToSend(write));
      if (step.write().isPresent()) {
        inFlight = write;
        sentAt = time.now();
        return step;
      }
      Step<W> wait = write.priority() == Priority.OPTIONAL ? waitForOptionalWrite(step) : step;
      combinedWait = combinedWait == null ? wait : combinedWait.combinedWith(wait);
    }
    return combinedWait == null ? onUpToDate() : combinedWait;
  }

  /** Returns the wait that must pass before this write is sent; empty if there is none. */
  private Optional<Step<W>> requiredWait(W write) {
    Optional<Step<W>> afterFailure = failures.requiredWait(write);
    if (afterFailure.isPresent()) {
      return afterFailure;
    }
    if (write.change() == HealthChange.MESSAGES) {
      return waitUnlessZero(time.until(nextMessageUpdate), Reason.PACED);
    }
    Duration rewriteBackoff = rewrites.delay(write.part());
    return waitUnlessZero(rewriteBackoff, Reason.BUSY);
  }

  private Optional<Step<W>> waitUnlessZero(Duration delay, Reason reason) {
    return delay.isZero() ? Optional.empty() : Optional.of(Step.after(delay, reason));
  }

  /**
   * Keeps the delay of an optional write, but not its reason. The object counts as up to date
   * without that write, so the wait must not look like a problem.
   */
  private Step<W> waitForOptionalWrite(Step<W> wait) {
    Duration delay = wait.lookAgain().orElseThrow();
    return onUpToDate().combinedWith(Step.after(delay, Reason.UP_TO_DATE));
  }

  /**
   * Records the outcome of a write. The response may arrive late, after its timeout and after later
   * writes. It then counts like any other, except that its copy of the object is ignored unless it
   * is the newest so far.
   */
  public final Step<W> completed(W write, Response response) {
    boolean isLatestWrite = write == inFlight;
    release(write);
    hasConflict = response.status() == 409;
    JsonNode json = response.object();
    if (json.isMissingNode() || !ObjectFields.uid(json).equals(copies.uid())) {
      Reason reason = id().reasonOf(response);
      isGone = reason == Reason.GONE;
      return onFailed(write, reason, response);
    }
    String version = ObjectFields.resourceVersion(json);
    T object = read(json);
    if (isLatestWrite || copies.isNewVersion(version)) {
      copies.recordResponse(version, object);
    }
    Step<W> step = onAccepted(write, object);
    boolean isBackingOffAfterDrop = step.reason() == Reason.REFUSED;
    if (!write.isRead() && !isBackingOffAfterDrop) {
      failures.recordSuccess(write);
    }
    return step.reason() == Reason.STORED ? recordStored(write, step) : step;
  }

  /** Marks a write as no longer in flight, even if it was not sent. */
  protected final void release(W write) {
    if (write == inFlight) {
      inFlight = null;
    }
  }

  /** Counts a stored write for the rate limits. Returns the step, with a warning if one is due. */
  private Step<W> recordStored(W write, Step<W> step) {
    if (write.change() == HealthChange.MESSAGES) {
      nextMessageUpdate = time.after(RateLimit.BETWEEN_MESSAGES);
      return step;
    }
    boolean shouldWarn = rewrites.recordStored(write.part());
    if (shouldWarn) {
      return step.withProblem(
          "its writes keep being undone by another writer or an admission webhook; backing off");
    }
    return step;
  }

  /**
   * Schedules the retry of a failed write with exponential backoff, after {@code atLeast} or more.
   */
  protected final Step<W> backOff(W write, Reason reason, Response response, Duration atLeast) {
    if (reason == Reason.GONE) {
      return Step.done(reason);
    }
    Duration delay = failures.recordFailure(write, reason, response, atLeast);
    Step<W> wait = Step.after(delay, reason);
    if (reason == Reason.BUSY) {
      return wait; // A 409 Conflict is normal, and not worth a warning.
    }
    return wait.withProblem(id().problem(write, response));
  }

  /** Schedules the retry of a write that the API server accepted, but did not store. */
  protected final Step<W> backOffAfterDrop(W write) {
    return Step.after(failures.recordDropped(write), Reason.REFUSED);
  }

  private boolean isSending() {
    return inFlight != null && !time.hasReached(sentAt.plus(RequestQueue.TIMEOUT));
  }

  /** Whether the last write got a 409, and no newer copy has been observed since. */
  protected final boolean hasConflict() {
    return hasConflict;
  }

  /** The copies of the object, for a subclass to inspect. */
  protected final ObjectCopies<T> copies() {
    return copies;
  }

  /** Whether a new writer would behave like this one, because nothing has happened recently. */
  protected final boolean isAtRest() {
    return !isSending()
        && copies.cacheLagLeft().isZero()
        && time.hasReached(nextMessageUpdate)
        && !failures.hasRecentFailure();
  }

  /** The last copy from a watch or a list. */
  public final T observed() {
    return copies.observed();
  }

  /** The observed copy, or the response to a write if the watch has not caught up with it. */
  public final T newest() {
    return copies.newest();
  }

  @Override
  public final String toString() {
    return id().toString();
  }
}
