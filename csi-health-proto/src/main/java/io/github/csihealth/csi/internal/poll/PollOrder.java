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
 * Decides which volumes a poll calls the driver for, and in which order. Those that the last poll
 * did not reach come first, and those whose last call failed come last. A volume that keeps failing
 * is skipped with exponential backoff.
 */
public final class PollOrder<V> {

  private static final int MAX_DOUBLINGS = 3;

  /**
   * The backoff state of a volume.
   *
   * @param inARow how many calls for the volume have failed since one succeeded
   * @param skips how many polls will skip the volume
   */
  private record Failures(int inARow, int skips) {

    static final Failures NONE = new Failures(0, 0);

    Failures next() {
      int count = IntMath.saturatedAdd(inARow, 1);
      return new Failures(count, skipsAfter(count));
    }

    Failures afterSkip() {
      return new Failures(inARow, skips - 1);
    }
  }

  /** The backoff state of each volume whose last call failed. */
  private final Map<V, Failures> failures = new HashMap<>();

  private List<V> notReached = List.of();
  private final List<V> skipped = new ArrayList<>();

  /** How many polls skip a call after this many failures in a row: 0, 1, 3, then 7. */
  static int skipsAfter(int failures) {
    return (1 << Math.min(failures - 1, MAX_DOUBLINGS)) - 1;
  }

  /** Begins a poll for these volumes, and returns those that get a call, in order. */
  Deque<V> next(Collection<V> volumes) {
    Set<V> wanted = new HashSet<>(volumes);
    failures.keySet().retainAll(wanted);
    skipped.clear();
    var inOrder = new LinkedHashSet<>(notReached);
    inOrder.retainAll(wanted);
    inOrder.addAll(volumes);
    var next = new ArrayDeque<V>(inOrder.size());
    var last = new ArrayList<V>();
    for (V volume : inOrder) {
      Failures failed = failures.get(volume);
      if (failed == null) {
        next.add(volume);
      } else if (failed.skips == 0) {
        last.add(volume);
      } else {
        failures.put(volume, failed.afterSkip());
        skipped.add(volume);
      }
    }
    next.addAll(last);
    return next;
  }

  /** The volumes that this poll skips after failures. */
  List<V> skipped() {
    return skipped;
  }

  void succeeded(V volume) {
    failures.remove(volume);
  }

  void resetBackoff() {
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
