package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableBiMap;
import java.util.Map;

/** Converts Events between the core group and {@code events.k8s.io}, which renames some fields. */
public final class EventConversion {
  /** Maps each name in the core group to the name in {@code events.k8s.io}. */
  private static final ImmutableBiMap<String, String> EVENTS_GROUP_NAMES =
      ImmutableBiMap.of(
          "involvedObject", "regarding",
          "message", "note",
          "reportingComponent", "reportingController",
          "source", "deprecatedSource",
          "firstTimestamp", "deprecatedFirstTimestamp",
          "lastTimestamp", "deprecatedLastTimestamp",
          "count", "deprecatedCount");

  private EventConversion() {}

  /** Whether the type is the Event of {@code events.k8s.io}. */
  public static boolean isEventsApiGroup(ResourceType type) {
    return type.fullName().equals("events.events.k8s.io");
  }

  /** Returns the Event with the field names of the core group. */
  public static ObjectNode toCore(JsonNode event) {
    return withRenamedFields(event, EVENTS_GROUP_NAMES.inverse());
  }

  /** Returns the Event with the field names of the given type's group. */
  public static ObjectNode toGroupOf(ResourceType type, JsonNode event) {
    return isEventsApiGroup(type) ? withRenamedFields(event, EVENTS_GROUP_NAMES) : toCore(event);
  }

  private static ObjectNode withRenamedFields(JsonNode event, Map<String, String> names) {
    ObjectNode renamed = Json.object();
    for (Map.Entry<String, JsonNode> field : event.properties()) {
      renamed.set(names.getOrDefault(field.getKey(), field.getKey()), field.getValue());
    }
    return renamed;
  }
}
