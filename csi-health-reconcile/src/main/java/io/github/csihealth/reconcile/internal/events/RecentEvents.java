package io.github.csihealth.reconcile.internal.events;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The Event objects of one subject's last few states. Each state keeps its object, whether or not a
 * response has confirmed it, so neither a lost response nor a state that returns creates another.
 */
final class RecentEvents {
  private static final int MAX_SIZE = 4;

  private record Entry(EventOccurrence occurrence, boolean isAccepted) {
    boolean shows(HealthEvent state) {
      return occurrence.event().isSameState(state);
    }

    /** Whether an update of this object can show the Event. An update cannot change the reason. */
    boolean canShow(HealthEvent event) {
      return shows(event) && occurrence.event().reason().equals(event.reason());
    }
  }

  /** The last occurrence of each object, in the order in which they were sent. */
  private final List<Entry> entries = new ArrayList<>(0);

  /**
   * The name of the Event object that was sent last. It outlasts {@link #forget}: a rejected update
   * may be the retry of one that was stored, so that object may still be the latest Event.
   */
  private String lastSentName = "";

  /**
   * Returns the occurrence to send for a state: a repetition if its last one was accepted, and
   * otherwise a retry. The result is empty if the state has no Event object.
   */
  Optional<EventOccurrence> nextOccurrence(HealthEvent state, Instant now) {
    for (Entry entry : entries) {
      if (entry.canShow(state)) {
        EventOccurrence last = entry.occurrence;
        EventOccurrence next = entry.isAccepted ? last.repeated(state, now) : last.withEvent(state);
        boolean wasSentLast = last.name().equals(lastSentName);
        return Optional.of(wasSentLast ? next : next.returningAt(now));
      }
    }
    return Optional.empty();
  }

  /** Whether this state was sent at this time or later, and has not been accepted. */
  boolean hasFailedSince(HealthEvent state, Instant time) {
    return entries.stream()
        .filter(entry -> entry.shows(state) && !entry.isAccepted)
        .anyMatch(entry -> !entry.occurrence.time().isBefore(time));
  }

  void recordUnconfirmed(EventOccurrence occurrence) {
    add(new Entry(occurrence, /* isAccepted= */ false));
  }

  void recordAccepted(EventOccurrence occurrence) {
    add(new Entry(occurrence, /* isAccepted= */ true));
  }

  private void add(Entry entry) {
    entries.removeIf(earlier -> earlier.canShow(entry.occurrence.event()));
    forget(entry.occurrence);
    entries.add(entry);
    lastSentName = entry.occurrence.name();
    if (entries.size() > MAX_SIZE) {
      entries.remove(0);
    }
  }

  /** Forgets the Event object of an occurrence, so that its state gets a new one. */
  void forget(EventOccurrence occurrence) {
    entries.removeIf(entry -> entry.occurrence.name().equals(occurrence.name()));
  }
}
