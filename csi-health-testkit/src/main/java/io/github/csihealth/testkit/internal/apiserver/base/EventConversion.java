package io.github.csihealth.testkit.internal.apiserver.base;

import static io.github.csihealth.testkit.internal.JsonTrees.properties;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableBiMap;
import java.util.Map;

/** Events have other names for some fields in the group {@code events.k8s.io}. */
public final class EventConversion {
  private static final ImmutableBiMap<String, String> NEW_NAMES =
      ImmutableBiMap.of(
          "involvedObject", "regarding",
          "message", "note",
          "reportingComponent", "reportingController",
          "source", "deprecatedSource",
          "firstTimestamp", "deprecatedFirstTimestamp",
          "lastTimestamp", "deprecatedLastTimestamp",
          "count", "deprecatedCount");

  private EventConversion() {}

  public static boolean isNew(ResourceType type) {
    return type.fullName().equals("events.events.k8s.io");
  }

  /** An event with the names of the core group. */
  public static ObjectNode toCore(JsonNode event) {
    return renamed(event, NEW_NAMES.inverse());
  }

  /** An event with the names of a group. */
  public static ObjectNode of(ResourceType type, JsonNode event) {
    return isNew(type) ? renamed(event, NEW_NAMES) : toCore(event);
  }

  private static ObjectNode renamed(JsonNode event, Map<String, String> names) {
    ObjectNode renamed = Json.object();
    properties(event)
        .forEach(
            field ->
                renamed.set(names.getOrDefault(field.getKey(), field.getKey()), field.getValue()));
    return renamed;
  }
}
