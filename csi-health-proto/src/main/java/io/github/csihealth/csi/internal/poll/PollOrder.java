package io.github.csihealth.csi.internal.poll;

import static java.util.Comparator.comparingLong;
import static java.util.Objects.requireNonNull;

import com.google.common.math.IntMath;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
   * @param firstPoll the poll in which the volume began to fail
   * @param inARow how many calls for the volume have failed since one succeeded
   * @param skips how many polls will skip the volume
   * @param isOverload whether the last call timed out or was throttled
   */
  private record Failures(long firstPoll, int inARow, int skips, boolean isOverload) {

    Failures next(boolean isNextOverload) {
      int count = IntMath.saturatedAdd(inARow, 1);
      return new Failures(firstPoll, count, skipsAfter(count), isNextOverload);
    }

    Failures afterSkip() {
      return new Failures(firstPoll, inARow, skips - 1, isOverload);
    }
  }

  /** The backoff state of each volume whose last call failed. */
  private final Map<V, Failures> failures = new HashMap<>();

  /** It has a fixed seed, so that the same responses always lead to the same calls. */
  private final Random random = new Random(0);

  private long poll;
  private List<V> notReached = List.of();
  private final List<V> skipped = new ArrayList<>();
  private @Nullable V lastWorking;

  /** How many polls skip a call after this many failures in a row: 0, 1, 3, then 7. */
  static int skipsAfter(int failures) {
    return (1 << Math.min(failures - 1, MAX_DOUBLINGS)) - 1;
  }

  /** Begins a poll for these volumes, and returns those that get a call. */
  CallQueue<V> next(Collection<V> volumes) {
    poll++;
    Set<V> wanted = new HashSet<>(volumes);
    failures.keySet().retainAll(wanted);
    if (!wanted.contains(lastWorking)) {
      lastWorking = null;
    }
    skipped.clear();
    var inOrder = new LinkedHashSet<>(notReached);
    inOrder.retainAll(wanted);
    inOrder.addAll(volumes);
    var working = new ArrayList<V>(inOrder.size());
    var failed = new ArrayList<V>();
    var overloaded = new ArrayList<V>();
    for (V volume : inOrder) {
      Failures last = failures.get(volume);
      if (last == null) {
        working.add(volume);
      } else if (last.skips > 0) {
        failures.put(volume, last.afterSkip());
        skipped.add(volume);
      } else if (last.isOverload) {
        overloaded.add(volume);
      } else {
        failed.add(volume);
      }
    }
    // A poll may reach only a few of these. One that worked recently is most likely to work again.
    overloaded.sort(comparingLong(volume -> -requireNonNull(failures.get(volume)).firstPoll));
    return new CallQueue<>(working, failed, overloaded, random);
  }

  /** The polled volume whose call succeeded most recently, in this poll or an earlier one. */
  Optional<V> lastWorking() {
    return Optional.ofNullable(lastWorking);
  }

  /** The volumes that this poll skips after failures. */
  List<V> skipped() {
    return skipped;
  }

  void succeeded(V volume) {
    failures.remove(volume);
    lastWorking = volume;
  }

  void resetBackoff() {
    failures.clear();
  }

  void failed(V volume, boolean isOverload) {
    Failures last = failures.getOrDefault(volume, new Failures(poll, 0, 0, isOverload));
    failures.put(volume, last.next(isOverload));
  }

  /** Forgets a volume's first failure, because an outage caused it. No backoff follows from it. */
  void excuse(V volume) {
    failures.computeIfPresent(volume, (key, last) -> last.inARow == 1 ? null : last);
  }

  /** Ends a poll that has not reached these volumes. */
  void notReached(Collection<V> volumes) {
    notReached = List.copyOf(volumes);
  }
}
