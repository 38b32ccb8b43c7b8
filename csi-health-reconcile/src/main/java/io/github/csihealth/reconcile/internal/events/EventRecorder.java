package io.github.csihealth.reconcile.internal.events;

import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Emits Events until the last one that the API server accepted for each object shows its current
 * state.
 */
public final class EventRecorder {
  /**
   * The rate limit and the burst of Events, as multiples of those of patches. A failed Event counts
   * this many times, so failing Events slow down to the rate of patches. The exception is a
   * rejected update of an Event, after which a new Event is created.
   */
  public static final int RATE_FACTOR = 10;

  private static final Duration RENEWAL = Duration.ofMinutes(25);

  /**
   * The time until the first renewal of a Warning from before a restart, whose age is not known.
   */
  private static final Duration FIRST_RENEWAL = Duration.ofMinutes(10);

  /**
   * How many Event objects to remember per subject, so that a state that returns raises the count
   * of its Event.
   */
  private static final int MAX_SERIES = 4;

  public final EventHistory history;
  private final String source;
  private final RequestQueue queue;
  private final Timeline time;
  private final Map<EventSubject, Announcer> announcers = new LinkedHashMap<>();
  private long sequence;
  private long accepted;

  /**
   * Creates a recorder. Earlier Events are listed through {@code historyQueue}, so that a backlog
   * of new Events need not delay the list.
   */
  public EventRecorder(String source, RequestQueue queue, RequestQueue historyQueue) {
    this.source = source;
    this.queue = queue;
    history =
        new EventHistory(
            source, historyQueue, () -> announcers.values().forEach(Announcer::resume));
    time = queue.time;
  }

  /**
   * Sets the state that the last Event of the subject should show.
   *
   * @param presumed the Event that is assumed to have been emitted before a restart, unless a
   *     listed Event says otherwise
   */
  public void announce(EventSubject subject, HealthEvent event, Supplier<HealthEvent> presumed) {
    announcers.computeIfAbsent(subject, key -> newAnnouncer(key, presumed.get())).want(event);
  }

  private Announcer newAnnouncer(EventSubject subject, HealthEvent presumed) {
    HealthEvent warning = history.inherited.remove(subject);
    if (warning == null || presumed.isWarning() || history.isComplete()) {
      return new Announcer(subject, presumed);
    }
    var announcer = new Announcer(subject, warning);
    announcer.isInDoubt = true; // Another replica may have emitted Events since.
    return announcer;
  }

  /** The Warnings that no recovery has followed. */
  public Map<EventSubject, HealthEvent> openWarnings() {
    var open = new HashMap<>(history.inherited);
    announcers.forEach(
        (subject, announcer) -> {
          if (announcer.announced.isWarning()) {
            open.put(subject, announcer.announced);
          }
        });
    return open;
  }

  /** Emits nothing about the subject until the next {@link #announce}. */
  public void suspend(EventSubject subject) {
    Announcer announcer = announcers.get(subject);
    if (announcer != null) {
      announcer.isSuspended = true;
      queue.cancel(announcer);
    }
  }

  public void forget(EventSubject subject) {
    suspend(subject);
    announcers.remove(subject);
    history.forget(subject);
  }

  public long pending() {
    return announcers.values().stream()
        .filter(announcer -> !announcer.isSuspended && announcer.hasNews())
        .count();
  }

  public long accepted() {
    return accepted;
  }

  private final class Announcer implements RequestQueue.Task {
    private final EventSubject subject;
    private final List<EventOccurrence> series = new ArrayList<>(0);
    private HealthEvent wanted;

    /** The worst state that ended before its Event was emitted. That Event is sent first. */
    private @Nullable HealthEvent missed;

    /**
     * The occurrence that was sent without a definite outcome. It is retried unchanged until the
     * API server accepts or rejects it.
     */
    private @Nullable EventOccurrence unconfirmed;

    private HealthEvent announced;
    private Instant announcedAt;
    private boolean isPresumed = true;

    /** Whether {@link #announced} may not be the last Event on the server. */
    private boolean isInDoubt;

    private boolean isSuspended = true;
    private boolean isRejected;
    private final Retry retry;

    Announcer(EventSubject subject, HealthEvent presumed) {
      this.subject = subject;
      retry = new Retry(time, subject.uid());
      wanted = presumed;
      announced = presumed;
      announcedAt = time.after(FIRST_RENEWAL.minus(RENEWAL));
    }

    void want(HealthEvent event) {
      if (!isSuspended && event.equals(wanted)) {
        return;
      }
      if (!wanted.isSameState(event)
          && !wanted.isSameState(announced)
          && (missed == null || wanted.isWorseThan(missed))) {
        missed = wanted;
      }
      if (missed != null
          && (missed.isSameState(event) || (missed.isWarning() && event.isWorseThan(missed)))) {
        missed = null;
      }
      wanted = event;
      isSuspended = false;
      resume();
    }

    /**
     * Schedules the next Event, taking into account those from before a restart once they are
     * listed.
     */
    void resume() {
      if (isPresumed && history.isComplete()) {
        isPresumed = false;
        history
            .latest(subject)
            .ifPresentOrElse(this::remember, () -> isInDoubt |= announced.isWarning());
      }
      if (history.isComplete()) {
        history.forget(subject);
      }
      schedule();
    }

    boolean hasNews() {
      return missed != null || isInDoubt || !wanted.isSameState(announced);
    }

    private void schedule() {
      if (isSuspended || history.isLoading()) {
        return;
      }
      if (hasNews()) {
        Priority priority =
            Comparators.min(wanted.priority(), (missed == null ? wanted : missed).priority());
        queue.schedule(this, isRejected ? Priority.ROUTINE : priority, retry.due());
      } else if (wanted.isWarning()) {
        Duration delay =
            wanted.message().equals(announced.message()) ? RENEWAL : RateLimit.BETWEEN_MESSAGES;
        queue.schedule(
            this, Priority.ROUTINE, Comparators.max(retry.due(), announcedAt.plus(delay)));
      } else {
        queue.cancel(this);
      }
    }

    @Override
    public boolean isRetrying() {
      return retry.failures() > 0 && !isRejected;
    }

    @Override
    public Optional<Request> nextRequest() {
      EventOccurrence next =
          unconfirmed == null ? occurrence(missed == null ? wanted : missed) : unconfirmed;
      unconfirmed = next;
      return Optional.of(
          next.request(subject, source, time.wall(), response -> completed(next, response)));
    }

    private EventOccurrence occurrence(HealthEvent event) {
      return series.stream()
          .filter(earlier -> earlier.event().isSameState(event))
          .findFirst()
          .map(earlier -> earlier.next(event, announced, time.now()))
          .orElseGet(() -> EventOccurrence.first(subject, event, sequence++, time.now()));
    }

    private void completed(EventOccurrence sent, Response response) {
      isRejected = response.isRejection() && sent.isFirst();
      if (sent.isAcceptedBy(response)) {
        queue.log.debug(() -> "Event " + sent.event().reason() + " was accepted for " + subject);
        accepted++;
        retry.reset();
        isPresumed = false;
        isInDoubt = false;
        remember(sent);
        finish(sent);
      } else if (response.isRejection() && !sent.isFirst()) {
        // The Event has expired, or may not be patched. The next attempt creates one.
        series.removeIf(earlier -> earlier.name().equals(sent.name()));
        unconfirmed = null;
      } else {
        queue.log.warnThrottled(
            "Events " + response.status(),
            "cannot emit an Event for "
                + subject
                + "; retrying: "
                + response.problem("create and patch on events"));
        retry.backOff(response.retryAfter());
        queue.penalize(RATE_FACTOR - 1);
        if (response.isRejection()) {
          finish(sent); // An outdated Event that a policy rejects must not block the current one.
        } else {
          isInDoubt = true;
        }
      }
      schedule();
    }

    private void finish(EventOccurrence sent) {
      unconfirmed = null;
      if (missed != null && missed.isSameState(sent.event())) {
        missed = null;
      }
    }

    private void remember(EventOccurrence last) {
      announced = last.event();
      announcedAt = last.time();
      series.removeIf(earlier -> earlier.name().equals(last.name()));
      series.add(last);
      if (series.size() > MAX_SERIES) {
        series.remove(0);
      }
    }
  }
}
