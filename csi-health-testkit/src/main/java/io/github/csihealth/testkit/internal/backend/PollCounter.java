package io.github.csihealth.testkit.internal.backend;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Multiset;
import java.util.Set;
import java.util.TreeSet;

/**
 * Counts how often a controller has polled the {@link Backend}. It is not thread-safe; the lock of
 * the backend guards it.
 */
final class PollCounter {

  /** The calls of which a controller makes one in each poll, if it makes them at all. */
  enum Kind {
    /** The first page of ControllerListVolumeHealth. */
    LIST,
    /** ControllerGetVolumeHealth for {@link Backend#IDLE_VOLUME}. */
    GET_IDLE_VOLUME,
    VENDOR_API
  }

  private final Multiset<Kind> calls = HashMultiset.create();
  private final Set<String> otherCalls = new TreeSet<>();

  void record(Kind kind) {
    calls.add(kind);
  }

  /** Records a call that does not count as a poll, with its description for a failure message. */
  void recordOtherCall(String description) {
    otherCalls.add(description);
  }

  /**
   * Returns the largest count of any kind. A sum would count a poll with a list and a Get twice.
   */
  int polls() {
    return calls.elementSet().stream().mapToInt(calls::count).max().orElse(0);
  }

  Set<String> otherCalls() {
    return ImmutableSet.copyOf(otherCalls);
  }

  void reset() {
    calls.clear();
    otherCalls.clear();
  }
}
