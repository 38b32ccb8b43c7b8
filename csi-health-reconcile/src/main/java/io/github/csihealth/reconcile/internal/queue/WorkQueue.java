package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A queue that orders items by due time and priority, and holds each at most once. Items of one
 * priority leave in the order in which they became due.
 */
final class WorkQueue<T> {
  private static final List<Priority> PRIORITIES = List.of(Priority.values());

  /** An item that is not due yet. {@code sequence} orders the timers with the same due time. */
  private record Timer<T>(T item, Priority priority, Instant due, long sequence) {}

  /** The items that are due. The keys are sorted, the most urgent first. */
  private final SetMultimap<Priority, T> ready =
      MultimapBuilder.enumKeys(Priority.class).linkedHashSetValues().build();

  /** How often each priority has been overtaken since its last turn. */
  private final Multiset<Priority> overtaken = EnumMultiset.create(Priority.class);

  private final Map<T, Timer<T>> timerByItem = new HashMap<>();
  private final TreeSet<Timer<T>> timers =
      new TreeSet<>(
          Comparator.<Timer<T>, Instant>comparing(Timer::due).thenComparingLong(Timer::sequence));
  private long sequence;

  /**
   * Adds an item, or replaces its priority and due time. An item that stays due with the same
   * priority keeps its position.
   */
  void add(T item, Priority priority, Instant due, Instant now) {
    if (due.isAfter(now)) {
      remove(item);
      var timer = new Timer<>(item, priority, due, sequence++);
      timerByItem.put(item, timer);
      timers.add(timer);
    } else if (!ready.containsEntry(priority, item)) {
      remove(item);
      ready.put(priority, item);
    }
  }

  void remove(T item) {
    Timer<T> timer = timerByItem.remove(item);
    if (timer != null) {
      timers.remove(timer);
    } else {
      PRIORITIES.forEach(priority -> ready.remove(priority, item));
    }
  }

  /** Removes and returns the next item that is due; null if there is none. */
  @Nullable T poll(Instant now) {
    moveDueTimersToReady(now);
    if (ready.isEmpty()) {
      return null;
    }
    Priority priority = takeTurn();
    T item = ready.get(priority).iterator().next();
    ready.remove(priority, item);
    return item;
  }

  private void moveDueTimersToReady(Instant now) {
    while (!timers.isEmpty() && !timers.first().due.isAfter(now)) {
      Timer<T> timer = timers.first();
      remove(timer.item);
      ready.put(timer.priority, timer.item);
    }
  }

  /**
   * Picks the priority to serve, and counts the others as overtaken. The most urgent one wins,
   * unless another has been overtaken {@link Priority#maxOvertakes} times. Of several such
   * priorities, the least urgent wins.
   */
  private Priority takeTurn() {
    Iterator<Priority> byUrgency = ready.keySet().iterator();
    Priority turn = byUrgency.next();
    while (byUrgency.hasNext()) {
      Priority lessUrgent = byUrgency.next();
      if (overtaken.count(lessUrgent) >= lessUrgent.maxOvertakes()) {
        turn = lessUrgent;
      }
      overtaken.add(lessUrgent);
    }
    overtaken.setCount(turn, 0);
    return turn;
  }

  /** Returns when the next item is due; {@link Timeline#NEVER} if the queue is empty. */
  Instant nextDue(Instant now) {
    if (!ready.isEmpty()) {
      return now;
    }
    return timers.isEmpty() ? Timeline.NEVER : timers.first().due;
  }
}
