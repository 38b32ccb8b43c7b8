package io.github.csihealth.reconcile.internal.events;

import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Emits the Events of one subject, until the last one that the API server accepted ({@link
 * #announced}) shows the current state ({@link #wanted}).
 *
 * <p>An announcer is in the first of these states that applies:
 *
 * <ol>
 *   <li>Suspended: it emits nothing until the next {@link #want}. It starts in this state.
 *   <li>Waiting: the history {@linkplain EventHistory#isLoading is loading}, and may show that no
 *       Event is needed.
 *   <li>Pending: it {@linkplain #hasNews has news}, and sends Events until they are accepted.
 *   <li>Renewing: the current state is a Warning, which it repeats so that it does not expire.
 *   <li>Idle: the current state is a recovery, and has been announced.
 * </ol>
 */
final class Announcer implements RequestQueue.Task {
  /** The time between two renewals of a Warning. By default, Events expire after an hour. */
  private static final Duration RENEWAL = Duration.ofMinutes(25);

  /**
   * The time until the first renewal of a Warning from before a restart, whose age is not known.
   */
  private static final Duration FIRST_RENEWAL = Duration.ofMinutes(10);

  private static final int MAX_RECENT_EVENTS = 4;

  private final EventSubject subject;
  private final EventSender sender;
  private final EventHistory history;
  private final Retry retry;

  /**
   * The last occurrence of each recent Event object, the oldest first. A state that returns raises
   * the count of its Event instead of creating another.
   */
  private final List<EventOccurrence> recentEvents = new ArrayList<>(0);

  /** The current state. */
  private HealthEvent wanted;

  /** The worst state that ended before its Event was emitted. That Event is sent first. */
  private @Nullable HealthEvent missed;

  /**
   * The occurrence that was sent without a definite outcome. It is retried unchanged until the API
   * server accepts or rejects it.
   */
  private @Nullable EventOccurrence unconfirmed;

  /** The last Event on the API server, as far as is known. */
  private HealthEvent announced;

  private Instant announcedAt;

  /** Whether {@link #announced} is still the initial guess, which the listed Events may correct. */
  private boolean isAnnouncedPresumed = true;

  /** Whether {@link #announced} may be wrong, so that an Event is needed even without a change. */
  private boolean isInDoubt;

  private boolean isSuspended = true;

  /** Whether the last request was to create an Event, and the API server rejected it. */
  private boolean wasCreateRejected;

  /** Creates an announcer that assumes {@code presumed} to be the last Event before a restart. */
  Announcer(EventSubject subject, HealthEvent presumed, EventSender sender, EventHistory history) {
    this.subject = subject;
    this.sender = sender;
    this.history = history;
    retry = new Retry(queue().time(), subject.uid());
    wanted = presumed;
    announced = presumed;
    // Backdate the presumed Event, so that its renewal is due after FIRST_RENEWAL.
    announcedAt = queue().time().after(FIRST_RENEWAL).minus(RENEWAL);
  }

  /** Returns an announcer that continues a Warning of the previous controller in this process. */
  static Announcer inheriting(
      EventSubject subject, HealthEvent warning, EventSender sender, EventHistory history) {
    var announcer = new Announcer(subject, warning, sender, history);
    announcer.isInDoubt = true; // Another replica may have emitted Events since.
    return announcer;
  }

  /** Sets the current state, and ends a suspension. */
  void want(HealthEvent event) {
    if (!isSuspended && event.equals(wanted)) {
      return;
    }
    if (!wanted.isSameState(event)) {
      rememberIfMissed(wanted);
    }
    dropMissedIfSupersededBy(event);
    wanted = event;
    isSuspended = false;
    refresh();
  }

  private void rememberIfMissed(HealthEvent ended) {
    if (ended.isSameState(announced)) {
      return;
    }
    if (missed == null || ended.isWorseThan(missed)) {
      missed = ended;
    }
  }

  /** Drops the missed state if it has returned, or if a worse Warning follows a missed Warning. */
  private void dropMissedIfSupersededBy(HealthEvent event) {
    if (missed == null) {
      return;
    }
    boolean hasWorsened = missed.isWarning() && event.isWorseThan(missed);
    if (hasWorsened || missed.isSameState(event)) {
      missed = null;
    }
  }

  void suspend() {
    isSuspended = true;
    queue().cancel(this);
  }

  /**
   * Takes over the subject from the history once that is complete, and schedules the next Event.
   * Call this after a change of the current state or of the history.
   */
  void refresh() {
    if (history.isComplete()) {
      if (isAnnouncedPresumed) {
        adoptListedEvent();
      }
      // From now on only this announcer knows the last Event, so the history must not report an
      // earlier Warning any more.
      history.forget(subject);
    }
    schedule();
  }

  /** Replaces the presumed Event with the last one that was listed. */
  private void adoptListedEvent() {
    Optional<EventOccurrence> listed = history.latest(subject);
    if (listed.isPresent()) {
      setAnnounced(listed.get());
      return;
    }
    isAnnouncedPresumed = false;
    if (announced.isWarning()) {
      isInDoubt = true; // The presumed Warning has expired, or was never emitted.
    }
  }

  HealthEvent announced() {
    return announced;
  }

  /** Whether an Event other than a renewal is still to be emitted. */
  boolean isPending() {
    return !isSuspended && hasNews();
  }

  private boolean hasNews() {
    return missed != null || isInDoubt || !wanted.isSameState(announced);
  }

  private HealthEvent nextEvent() {
    return missed == null ? wanted : missed;
  }

  private void schedule() {
    if (isSuspended || history.isLoading()) {
      return;
    }
    if (hasNews()) {
      queue().schedule(this, priorityOfNews(), retry.due());
    } else if (wanted.isWarning()) {
      queue().schedule(this, Priority.ROUTINE, Comparators.max(retry.due(), renewalTime()));
    } else {
      queue().cancel(this);
    }
  }

  private Priority priorityOfNews() {
    if (wasCreateRejected) {
      return Priority.ROUTINE; // Events that a policy rejects must not crowd out the others.
    }
    // The current state waits behind a missed one, so the more urgent of the two counts.
    return Comparators.min(wanted.priority(), nextEvent().priority());
  }

  /** Returns when to repeat the announced Warning, which is sooner if its message has changed. */
  private Instant renewalTime() {
    boolean isSameMessage = wanted.message().equals(announced.message());
    return announcedAt.plus(isSameMessage ? RENEWAL : RateLimit.BETWEEN_MESSAGES);
  }

  @Override
  public boolean isRetrying() {
    return retry.failures() > 0 && !wasCreateRejected;
  }

  @Override
  public Optional<Request> nextRequest() {
    if (unconfirmed == null) {
      unconfirmed = newOccurrence(nextEvent());
    }
    EventOccurrence sent = unconfirmed;
    return Optional.of(sender.request(subject, sent, response -> completed(sent, response)));
  }

  private EventOccurrence newOccurrence(HealthEvent event) {
    for (EventOccurrence earlier : recentEvents) {
      if (earlier.event().isSameState(event)) {
        return earlier.repeated(event, announced, queue().time().now());
      }
    }
    return sender.startSeries(subject, event);
  }

  private void completed(EventOccurrence sent, Response response) {
    wasCreateRejected = response.isRejection() && sent.isFirst();
    if (sent.isAcceptedBy(response)) {
      accepted(sent);
    } else if (response.isRejection() && !sent.isFirst()) {
      // The Event has expired, or may not be patched. The next attempt creates one, so this
      // counts as no failure: it causes no backoff, and no penalty in the rate limit.
      removeFromRecentEvents(sent.name());
      unconfirmed = null;
    } else {
      failed(sent, response);
    }
    schedule();
  }

  private void accepted(EventOccurrence sent) {
    sender.recordAccepted(subject, sent.event());
    retry.reset();
    isInDoubt = false;
    setAnnounced(sent);
    stopRetrying(sent);
  }

  private void failed(EventOccurrence sent, Response response) {
    sender.recordFailure(subject, response);
    retry.backOff(response.retryAfter());
    if (response.isRejection()) {
      stopRetrying(sent); // An outdated Event that a policy rejects must not block the current one.
    } else {
      isInDoubt = true; // The API server may have stored the Event.
    }
  }

  private void stopRetrying(EventOccurrence sent) {
    unconfirmed = null;
    if (missed != null && missed.isSameState(sent.event())) {
      missed = null;
    }
  }

  /** Records an Event that is known to be the last on the API server. */
  private void setAnnounced(EventOccurrence last) {
    isAnnouncedPresumed = false;
    announced = last.event();
    announcedAt = last.time();
    removeFromRecentEvents(last.name());
    recentEvents.add(last);
    if (recentEvents.size() > MAX_RECENT_EVENTS) {
      recentEvents.remove(0);
    }
  }

  private void removeFromRecentEvents(String name) {
    recentEvents.removeIf(earlier -> earlier.name().equals(name));
  }

  private RequestQueue queue() {
    return sender.queue();
  }
}
