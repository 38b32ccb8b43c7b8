package io.github.csihealth.reconcile.internal.events;

import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Emits Events until the last one that the API server accepted for each object shows its current
 * state. Each {@link EventSubject} has an {@link Announcer} that does this.
 */
public final class EventRecorder {
  /** The rate limit and the burst of Events, as multiples of those of patches. */
  public static final int RATE_FACTOR = 10;

  /**
   * How many requests a failed Event counts as in the rate limit. That slows failing Events down to
   * the rate of patches.
   */
  private static final int TOKENS_PER_FAILURE = RATE_FACTOR;

  private final EventHistory history;
  private final EventSender sender;
  private final Map<EventSubject, Announcer> announcers = new LinkedHashMap<>();

  /**
   * Creates a recorder. Earlier Events are listed through {@code historyQueue}, so that a backlog
   * of new Events need not delay the list.
   */
  public EventRecorder(String source, RequestQueue queue, RequestQueue historyQueue) {
    sender = new EventSender(source, queue, TOKENS_PER_FAILURE);
    history =
        new EventHistory(
            source, historyQueue, () -> announcers.values().forEach(Announcer::refresh));
  }

  public EventHistory history() {
    return history;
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
    HealthEvent inheritedWarning = history.takeInherited(subject);
    // Use the Warning of the previous controller only if the stored health suggests no Warning, and
    // the earlier Events are not listed yet.
    if (inheritedWarning != null && !presumed.isWarning() && !history.isComplete()) {
      return Announcer.inheriting(subject, inheritedWarning, sender, history);
    }
    return new Announcer(subject, presumed, sender, history);
  }

  /** The Warnings that no recovery has followed. */
  public Map<EventSubject, HealthEvent> openWarnings() {
    var open = new HashMap<>(history.inheritedWarnings());
    announcers.forEach((subject, announcer) -> {
      if (announcer.announced().isWarning()) {
        open.put(subject, announcer.announced());
      }
    });
    return open;
  }

  /** Emits nothing about the subject until the next {@link #announce}. */
  public void suspend(EventSubject subject) {
    Announcer announcer = announcers.get(subject);
    if (announcer != null) {
      announcer.suspend();
    }
  }

  /** Emits nothing more about the subject, and forgets its earlier Events. */
  public void forget(EventSubject subject) {
    Announcer announcer = announcers.remove(subject);
    if (announcer != null) {
      announcer.abandon();
    }
    history.forget(subject);
  }

  /** The number of subjects with a transition whose Event has not been accepted yet. */
  public long pending() {
    return announcers.values().stream().filter(Announcer::isPending).count();
  }

  /** The number of Events that the API server has accepted, including renewals. */
  public long accepted() {
    return sender.accepted();
  }
}
