package io.github.csihealth.csi.internal.poll;

import com.google.common.math.IntMath;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Which volumes to ask for in a poll, and in which order. Those that were not reached last time
 * come first, and those whose last call failed come last. If a volume fails again and again, it is
 * left out of more and more polls.
 */
public final class PollOrder<V> {

  private static final int MAX_DOUBLINGS = 3;

  /**
   * @param inARow how many calls for a volume have failed since one was answered
   * @param rest how many polls will leave the volume out
   */
  private record Failures(int inARow, int rest) {

    static final Failures NONE = new Failures(0, 0);

    Failures next() {
      int count = IntMath.saturatedAdd(inARow, 1);
      return new Failures(count, restAfter(count));
    }

    Failures rested() {
      return new Failures(inARow, rest - 1);
    }
  }

  /** Of the volumes whose last call failed. */
  private final Map<V, Failures> failures = new HashMap<>();

  private List<V> notReached = List.of();
  private final List<V> resting = new ArrayList<>();

  /** How many polls skip a call after this many failures in a row: 0, 1, 3, then 7. */
  static int restAfter(int failures) {
    return (1 << Math.min(failures - 1, MAX_DOUBLINGS)) - 1;
  }

  /** Begins a poll for these volumes, and returns those to ask for in their order. */
  Deque<V> next(Collection<V> volumes) {
    Set<V> wanted = new HashSet<>(volumes);
    failures.keySet().retainAll(wanted);
    resting.clear();
    var inOrder = new LinkedHashSet<>(notReached);
    inOrder.retainAll(wanted);
    inOrder.addAll(volumes);
    var next = new ArrayDeque<V>(inOrder.size());
    var last = new ArrayList<V>();
    for (V volume : inOrder) {
      Failures failed = failures.get(volume);
      if (failed == null) {
        next.add(volume);
      } else if (failed.rest == 0) {
        last.add(volume);
      } else {
        failures.put(volume, failed.rested());
        resting.add(volume);
      }
    }
    next.addAll(last);
    return next;
  }

  /** The volumes that this poll leaves out after failures. */
  List<V> resting() {
    return resting;
  }

  void answered(V volume) {
    failures.remove(volume);
  }

  public void resetBackoff() {
    failures.clear();
  }

  void failed(V volume) {
    failures.put(volume, failures.getOrDefault(volume, Failures.NONE).next());
  }

  /** Ends a poll that has not reached these volumes. */
  void notReached(Collection<V> volumes) {
    notReached = List.copyOf(volumes);
  }
}
