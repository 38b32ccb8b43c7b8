package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.function.Predicate;

/** The volumes that wait for their call in one poll, in groups by how their last call ended. */
final class CallQueue<V> {

  /** The groups in their order. Each is reversed, so that taking its first volume is cheap. */
  private final List<List<V>> groups = new ArrayList<>();

  private final Random random;
  private int samples;

  /**
   * Creates a queue.
   *
   * @param working the volumes whose last call succeeded, or that have had none
   * @param failed those whose last call returned an error
   * @param overloaded those whose last call timed out or was throttled
   */
  CallQueue(List<V> working, List<V> failed, List<V> overloaded, Random random) {
    for (List<V> group : List.of(working, failed, overloaded)) {
      groups.add(new ArrayList<>(Lists.reverse(group)));
    }
    this.random = random;
  }

  int size() {
    return groups.stream().mapToInt(List::size).sum();
  }

  /** Whether all waiting volumes timed out or were throttled the last time. */
  boolean hasOnlyOverloaded() {
    return size() == groups.get(groups.size() - 1).size();
  }

  boolean has(Predicate<V> isFree) {
    for (List<V> group : groups) {
      if (indexBefore(group.size(), group, isFree) >= 0) {
        return true;
      }
    }
    return false;
  }

  /** Removes the first volume that is free for a call. */
  V takeFirst(Predicate<V> isFree) {
    for (List<V> group : groups) {
      int index = indexBefore(group.size(), group, isFree);
      if (index >= 0) {
        return group.remove(index);
      }
    }
    throw new NoSuchElementException();
  }

  /**
   * Removes a random volume that is free for a call, from each group in turn. Volumes of one
   * backend are often neighbors, so this finds a working backend beside one that is down.
   */
  V takeSample(Predicate<V> isFree) {
    List<List<V>> left = groups.stream().filter(group -> !group.isEmpty()).toList();
    List<V> group = left.get(samples++ % left.size());
    int index = indexBefore(1 + random.nextInt(group.size()), group, isFree);
    return index >= 0 ? group.remove(index) : takeFirst(isFree);
  }

  /** Returns the highest index below the end whose volume is free, or -1. */
  private static <V> int indexBefore(int end, List<V> group, Predicate<V> isFree) {
    int index = end - 1;
    while (index >= 0 && !isFree.test(group.get(index))) {
      index--;
    }
    return index;
  }

  /** Returns the waiting volumes, in order. */
  List<V> toList() {
    var all = new ArrayList<V>(size());
    groups.forEach(group -> all.addAll(Lists.reverse(group)));
    return all;
  }
}
