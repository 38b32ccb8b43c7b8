package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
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

  private record Timer<T>(T item, Priority priority, Instant due, long sequence) {}

  private final SetMultimap<Priority, T> ready =
      MultimapBuilder.enumKeys(Priority.class).linkedHashSetValues().build();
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

  @Nullable T poll(Instant now) {
    while (!timers.isEmpty() && !timers.first().due.isAfter(now)) {
      add(timers.first().item, timers.first().priority, now, now);
    }
    Priority turn = null;
    for (Priority waiting : ready.keySet()) {
      if (turn == null || overtaken.add(waiting, 1) >= waiting.maxOvertakes()) {
        turn = waiting;
      }
    }
    if (turn == null) {
      return null;
    }
    overtaken.setCount(turn, 0);
    T item = ready.get(turn).iterator().next();
    ready.remove(turn, item);
    return item;
  }

  /** Returns when the next item is due; {@link Instant#MAX} if the queue is empty. */
  Instant nextDue(Instant now) {
    return ready.isEmpty() ? (timers.isEmpty() ? Instant.MAX : timers.first().due) : now;
  }
}
