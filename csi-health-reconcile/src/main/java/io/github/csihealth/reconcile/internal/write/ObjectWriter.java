package io.github.csihealth.reconcile.internal.write;

import static io.github.csihealth.reconcile.internal.objects.ResourceVersions.isOlder;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that patches one PVC, pod or CSINode until it stores its desired health. A
 * subclass says which writes are missing. This class knows the newest copy of the object, and holds
 * a write back while another is in flight, after a failure, if it changes only messages too often,
 * and if it keeps being undone.
 *
 * <p>{@code ClaimWriter} extends it for PVCs, and {@code NodeObject} for pods and CSINodes. A
 * controller runs each writer in its queue, while {@code ClaimHealthWriter} returns each step as a
 * {@code Plan}.
 *
 * @param <T> the object
 * @param <W> its writes
 */
public abstract class ObjectWriter<T, W extends Write> {
  private static final Duration SECOND = Duration.ofSeconds(1);

  /**
   * How many writes of one part per transition start no backoff. The write after them is not
   * delayed either, but it starts the backoff.
   */
  private static final int FREE_WRITES = 2;

  private static final int BACKOFFS_UNTIL_WARNING = 5;
  private static final Duration END_OF_CONFLICT = Duration.ofMinutes(15);

  /** The key of failures that are not about one part, such as a timeout. */
  private static final String ALL_PARTS = "";

  private record Copy<T>(String version, T object) {}

  /**
   * The content and the resourceVersion of a rejected write. If either changes, the write may be
   * retried early.
   */
  private record Rejection(Object content, String version, Instant time) {}

  private record Failure(Retry retry, Reason reason, @Nullable Rejection rejection) {}

  protected final Timeline time;
  private final Duration maxCacheLag;
  private final Map<String, Failure> failures = new HashMap<>();

  /** The {@link Write#part} of the writes that were stored since the last transition. */
  private final List<String> written = new ArrayList<>(0);

  private final Retry rewrite;
  private String uid;
  private Copy<T> observed;
  private Copy<T> newest;
  private @Nullable W inFlight;
  private Instant sentAt = Instant.MIN;
  private Instant storedAt = Instant.MIN;
  private Instant respondedAt = Instant.MIN;
  private Instant nextMessages = Instant.MIN;
  private boolean hasConflict;
  private boolean isGone;

  /**
   * Creates a writer. For {@code maxCacheLag} after a response, the writer prefers that response to
   * an observed copy whose resourceVersion went back.
   */
  protected ObjectWriter(String uid, T empty, Timeline time, Duration maxCacheLag) {
    this.uid = uid;
    this.time = time;
    this.maxCacheLag = maxCacheLag;
    rewrite = new Retry(time, uid);
    observed = newest = new Copy<>("", empty);
  }

  protected abstract ObjectId id();

  protected abstract T read(JsonNode json);

  /** The writes that {@link #newest} lacks. The first that is not held back is sent. */
  protected abstract List<W> missingWrites();

  /** Lets a subclass delay a write just before it is sent. */
  protected Step<W> admit(W write) {
    return Step.send(write);
  }

  /** The step if no write is missing, or only an optional one. */
  protected Step<W> upToDate() {
    return Step.done(Reason.UP_TO_DATE);
  }

  /** Returns the step after a successful write, given the object in the response. */
  protected Step<W> accepted(W write, T response) {
    return Step.done(write.isRead() ? Reason.BUSY : Reason.STORED);
  }

  /** Returns the step after a write that failed, or whose response is not the object. */
  protected Step<W> failed(W write, Reason reason, Response response) {
    return backOff(write, reason, response, response.retryAfter());
  }

  /** Whether an observed copy lacks something that a response of the same version has. */
  protected boolean isIncomplete(T copy, T response) {
    return false;
  }

  /** Records a copy from a watch or a list, which may lag behind a response. */
  protected final void observe(String uid, String version, T object) {
    boolean isRestored = isOlder(version, observed.version) && cacheLagLeft().isZero();
    boolean isSameVersion = version.equals(observed.version);
    boolean isReplaced =
        isRestored || !uid.equals(this.uid) || (isSameVersion && newest.equals(observed));
    isGone &= isSameVersion;
    hasConflict &= !isOlder(newest.version, version);
    observed = new Copy<>(version, object);
    useNewerOf(isReplaced ? observed : newest);
    this.uid = uid;
  }

  private void useNewerOf(Copy<T> response) {
    boolean isBetter =
        isOlder(observed.version, response.version)
            || (observed.version.equals(response.version)
                && isIncomplete(observed.object, response.object));
    newest = isBetter ? response : observed;
  }

  /**
   * Resets the backoff for writes that keep being undone. Call this when the desired conditions
   * change.
   */
  protected final void transitioned() {
    written.clear();
    rewrite.reset();
  }

  /**
   * Returns the write to send now, or how long to wait. Report the outcome of each write to {@link
   * #completed}.
   */
  public final Step<W> next() {
    if (isGone) {
      return Step.done(Reason.GONE);
    } else if (isBusy()) {
      return Step.after(SECOND, Reason.BUSY);
    }
    Step<W> waiting = null;
    for (W write : missingWrites()) {
      Step<W> step = hold(write).orElseGet(() -> admit(write));
      if (step.write().isPresent()) {
        inFlight = write;
        sentAt = time.now();
        return step;
      } else if (write.priority() == Priority.OPTIONAL) {
        step = upToDate().or(Step.after(step.lookAgain().orElseThrow(), Reason.UP_TO_DATE));
      }
      waiting = waiting == null ? step : waiting.or(step);
    }
    return waiting == null ? upToDate() : waiting;
  }

  private Optional<Step<W>> hold(W write) {
    for (String key : List.of(ALL_PARTS, write.part())) {
      Failure failure = failures.get(key);
      if (failure != null && !time.hasReached(retryTime(failure, write))) {
        return Optional.of(Step.after(time.until(retryTime(failure, write)), failure.reason));
      }
    }
    boolean isMessages = write.change() == HealthChange.MESSAGES;
    Instant due =
        isMessages ? nextMessages : written.contains(write.part()) ? rewrite.due() : Instant.MIN;
    return time.hasReached(due)
        ? Optional.empty()
        : Optional.of(Step.after(time.until(due), isMessages ? Reason.PACED : Reason.BUSY));
  }

  /**
   * Returns when a failed write may be retried. A rejected write is retried early if its content or
   * the object has changed, because a policy may then accept it.
   */
  private Instant retryTime(Failure failure, W write) {
    Rejection last = failure.rejection;
    return last == null
            || (last.content.equals(write.content()) && last.version.equals(newest.version))
        ? failure.retry.due()
        : last.time.plus(SECOND);
  }

  /** Records the outcome of a write, which may arrive after its timeout and after later writes. */
  public final Step<W> completed(W write, Response response) {
    boolean isLatest = write == inFlight;
    release(write);
    hasConflict = response.status() == 409;
    JsonNode json = response.object();
    if (json.isMissingNode() || !ObjectFields.uid(json).equals(uid)) {
      Reason reason = id().reasonOf(response);
      isGone = reason == Reason.GONE;
      return failed(write, reason, response);
    }
    var copy = new Copy<>(ObjectFields.resourceVersion(json), read(json));
    if (isLatest || isOlder(newest.version, copy.version)) {
      useNewerOf(copy);
      respondedAt = time.now();
    }
    Step<W> step = accepted(write, copy.object);
    if (!write.isRead() && step.reason() != Reason.REFUSED) {
      failures.remove(ALL_PARTS);
      failures.remove(write.part());
    }
    return step.reason() == Reason.STORED ? stored(write, step) : step;
  }

  /** Marks a write as no longer in flight, even if it was not sent. */
  public final void release(W write) {
    if (write == inFlight) {
      inFlight = null;
    }
  }

  private Step<W> stored(W write, Step<W> step) {
    if (write.change() == HealthChange.MESSAGES) {
      nextMessages = time.after(RateLimit.BETWEEN_MESSAGES);
      return step;
    }
    if (time.hasReached(Comparators.max(rewrite.due(), storedAt).plus(END_OF_CONFLICT))) {
      transitioned();
    }
    storedAt = time.now();
    if (Collections.frequency(written, write.part()) < FREE_WRITES) {
      written.add(write.part());
      return step;
    }
    rewrite.backOff(Duration.ZERO);
    return rewrite.failures() == BACKOFFS_UNTIL_WARNING
        ? step.because(
            "its writes keep being undone by another writer or an admission webhook; backing off")
        : step;
  }

  /**
   * Schedules the retry of a failed write with exponential backoff, after {@code atLeast} or more.
   */
  protected final Step<W> backOff(W write, Reason reason, Response response, Duration atLeast) {
    if (reason == Reason.GONE) {
      return Step.done(reason);
    }
    boolean isAboutWrite = reason == Reason.REFUSED || response.status() == 403;
    String key = isAboutWrite || write.priority() == Priority.OPTIONAL ? write.part() : ALL_PARTS;
    Retry retry = failures.containsKey(key) ? failures.get(key).retry : new Retry(time, uid);
    retry.backOff(atLeast);
    boolean mayHasten = isAboutWrite && response.isRejection() && response.retryAfter().isZero();
    var rejection = new Rejection(write.content(), newest.version, time.now());
    failures.put(key, new Failure(retry, reason, mayHasten ? rejection : null));
    Step<W> step = Step.after(time.until(retry.due()), reason);
    return reason == Reason.BUSY ? step : step.because(id().problem(write, response));
  }

  private boolean isBusy() {
    return inFlight != null && !time.hasReached(sentAt.plus(RequestQueue.TIMEOUT));
  }

  /** Whether the last write got a 409, and no newer copy has been observed since. */
  protected final boolean hasConflict() {
    return hasConflict;
  }

  /** How much longer the last response takes precedence over an older observed copy. */
  protected final Duration cacheLagLeft() {
    return time.until(respondedAt.plus(maxCacheLag));
  }

  /**
   * Whether a new writer would behave like this one. A failure counts for a while after its retry
   * is due, because the backoff of the next failure builds on it.
   */
  protected final boolean isAtRest() {
    return !isBusy()
        && cacheLagLeft().isZero()
        && time.hasReached(nextMessages)
        && failures.values().stream()
            .allMatch(failure -> time.hasReached(failure.retry.due().plus(maxCacheLag)));
  }

  public final T observed() {
    return observed.object;
  }

  public final T newest() {
    return newest.object;
  }

  @Override
  public final String toString() {
    return id().toString();
  }
}
