package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Remembers which objects of a file lost values because they exceeded a limit. An object's name may
 * come after the lost values, so a truncation is recorded first, and attributed once the object has
 * been read.
 */
final class TruncatedObjects {

  private static final int MAX_NAMED = 10;

  private final Set<String> names = new LinkedHashSet<>();
  private boolean hasAny;
  private boolean hasUnattributed;

  void recordTruncation() {
    hasAny = true;
    hasUnattributed = true;
  }

  /** Attributes the truncations since the last call to the object with this metadata. */
  void attributeTo(JsonNode metadata) {
    if (hasUnattributed && names.size() < MAX_NAMED) {
      String namespace = metadata.path("namespace").asText();
      names.add((namespace.isEmpty() ? "" : namespace + "/") + metadata.path("name").asText());
    }
    hasUnattributed = false;
  }

  /** Whether anything was truncated, even a value that is not a named object. */
  boolean hasAny() {
    return hasAny;
  }

  /** Returns the names of the first few truncated objects. */
  Set<String> names() {
    return names;
  }
}
