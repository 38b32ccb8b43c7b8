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

  /** The files or lines that have one cause. The first few are named, and the others counted. */
  private static final class Locations {
    private final List<String> named = new ArrayList<>();
    private long others;
    private @Nullable String latest;

    /**
     * Adds a location, unless it is a repeat. For the locations that are only counted, comparing
     * with the latest is enough, because the repeats of a file follow each other.
     */
    void add(String location) {
      if (named.contains(location) || location.equals(latest)) {
        return;
      }
      latest = location;
      if (named.size() < MAX_NAMED) {
        named.add(location);
      } else {
        others++;
      }
    }

    String describe() {
      return String.join(", ", named) + (others == 0 ? "" : " and " + others + " more");
    }
  }

  private final Map<Cause, Locations> locationsByCause = new LinkedHashMap<>();

  DumpProblems() {}

  void add(Level level, String location, String cause) {
    locationsByCause.computeIfAbsent(new Cause(level, cause), _ -> new Locations()).add(location);
  }

  public List<String> lines(Level level) {
    var lines = new ArrayList<String>();
    for (Map.Entry<Cause, Locations> entry : locationsByCause.entrySet()) {
      Cause cause = entry.getKey();
      if (cause.level == level) {
        lines.add(entry.getValue().describe() + ": " + cause.text);
      }
    }
    return lines;
  }
}
