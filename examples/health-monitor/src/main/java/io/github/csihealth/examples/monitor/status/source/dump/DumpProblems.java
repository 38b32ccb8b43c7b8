package io.github.csihealth.examples.monitor.status.source.dump;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a dump that were not read: one line for each cause, with its first few locations.
 */
public final class DumpProblems {

  private static final int MAX_NAMED = 10;

  /** How much an omission matters. */
  public enum Level {
    /** The omitted part holds no health, such as a log. */
    SKIPPED,
    /** The dump was collected incompletely. */
    GAP,
    /** The omitted part may hold health. */
    UNREADABLE
  }

  private record Cause(Level level, String text) {}

  private static final class Places {
    final List<String> named = new ArrayList<>();
    long others;
    @Nullable String latest;

    /**
     * Adds a place, unless it is a repeat. The repeats of a file follow each other, so the places
     * that are only counted need not be kept.
     */
    void add(String place) {
      if (named.contains(place) || place.equals(latest)) {
        return;
      }
      latest = place;
      if (named.size() < MAX_NAMED) {
        named.add(place);
      } else {
        others++;
      }
    }

    String describe() {
      return String.join(", ", named) + (others == 0 ? "" : " and " + others + " more");
    }
  }

  private final Map<Cause, Places> places = new LinkedHashMap<>();

  DumpProblems() {}

  void add(Level level, String place, String cause) {
    places.computeIfAbsent(new Cause(level, cause), unused -> new Places()).add(place);
  }

  public List<String> lines(Level level) {
    var lines = new ArrayList<String>();
    for (Map.Entry<Cause, Places> entry : places.entrySet()) {
      Cause cause = entry.getKey();
      if (cause.level == level) {
        lines.add(entry.getValue().describe() + ": " + cause.text);
      }
    }
    return lines;
  }
}
