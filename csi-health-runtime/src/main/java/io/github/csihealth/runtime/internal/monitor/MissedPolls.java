package io.github.csihealth.runtime.internal.monitor;

import com.google.common.collect.Maps;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the volumes that several polls in a row have missed. */
final class MissedPolls {
  /** A volume is overdue after this many misses. A storage API may be slow to list a new one. */
  static final int LIMIT = 3;

  private Map<String, Integer> countByHandle = Map.of();

  /** Records the handles that a poll has missed, and forgets all others. */
  void record(List<String> missed) {
    Map<String, Integer> before = countByHandle;
    countByHandle =
        Maps.toMap(missed, handle -> Math.min(before.getOrDefault(handle, 0) + 1, LIMIT));
  }

  /** Returns the handles that each of the last {@link #LIMIT} polls has missed. */
  Set<String> overdue() {
    return Maps.filterValues(countByHandle, count -> count == LIMIT).keySet();
  }
}
