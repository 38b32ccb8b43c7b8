package io.github.csihealth.model;

import java.util.Map;

/**
 * The rule for a health entry whose name is unreadable: missing, or malformed. Such an entry may be
 * about any volume or driver of its object, so none of them counts as healthy.
 */
final class UnreadableNames {

  /** What {@link JsonPart#text} returns for a name that is missing or malformed. */
  static final String UNREADABLE_NAME = "";

  private UnreadableNames() {}

  /** Sets the health of a volume or driver to {@code unknown}, unless it already has conditions. */
  static <H extends Health<?>> void markUnknownIfHealthy(
      Map<String, H> healthByName, String name, H unknown) {
    H stored = healthByName.get(name);
    if (stored == null || stored.isHealthy()) {
      healthByName.put(name, unknown);
    }
  }
}
