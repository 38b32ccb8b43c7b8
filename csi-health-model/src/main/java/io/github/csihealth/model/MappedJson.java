package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads what a user's mapper passes to a creator. Besides the shape of Kubernetes, this accepts
 * what Jackson wrote for earlier releases: the names of enum constants, and numbers as times.
 */
final class MappedJson {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** As seconds this is the year 5138, so a larger timestamp is in milliseconds. */
  private static final long MAX_SECONDS = 100_000_000_000L;

  /** The fields beside its list that a status has, or had when an earlier release wrote it. */
  private static final Set<String> STATUS_FIELDS =
      Set.of(
          "name",
          "lastTransitionTime",
          "podUid",
          "healthySince",
          "reportedHealthy",
          "isReportedHealthy",
          "healthy");

  private MappedJson() {}

  /**
   * Returns the JSON if it can be a status, and an unreadable part otherwise. A healthy status may
   * lack its list, so without this check any other object would read as healthy.
   *
   * @param list the field with the conditions or findings
   */
  static JsonPart asStatus(JsonPart json, String list) {
    return isStatus(json.node(), list) ? json : json.asUnreadable();
  }

  private static boolean isStatus(JsonNode json, String list) {
    if (json.has(list)) {
      return true;
    }
    if (json.findValue("healthConditions") != null || json.findValue("findings") != null) {
      return false; // It is the object around a status.
    }
    if (list.equals("healthConditions") && json.has("conditions")) {
      return true; // Earlier releases wrote that name.
    }
    for (JsonNode field : json) {
      if (field.path(0).has("status")) {
        return false; // It has conditions under another name.
      }
    }
    long knownFields = STATUS_FIELDS.stream().filter(json::has).count();
    boolean hasOneNewField = knownFields > 0 && json.size() == knownFields + 1;
    return (json.size() == knownFields || hasOneNewField) && json.path("healthy").asBoolean(true);
  }

  static JsonPart volume(Map<String, Object> json) {
    return read(
        json, name -> value(VolumeHealthStatusType.class, name, VolumeHealthStatusType::value));
  }

  static JsonPart storage(Map<String, Object> json) {
    return read(
        json, name -> value(StorageHealthStatusType.class, name, StorageHealthStatusType::value));
  }

  private static JsonPart read(Map<String, Object> json, UnaryOperator<String> status) {
    return JsonPart.root(node("", json, status));
  }

  private static JsonNode node(String field, @Nullable Object value, UnaryOperator<String> status) {
    if (value instanceof Map<?, ?> fields) {
      var object = NODES.objectNode();
      fields.forEach(
          (name, part) -> object.set(name.toString(), node(name.toString(), part, status)));
      return object;
    }
    if (value instanceof List<?> items) {
      return NODES.arrayNode().addAll(items.stream().map(item -> node("", item, status)).toList());
    }
    if (value == null) {
      return NODES.nullNode();
    }
    String text = value.toString();
    return NODES.textNode(
        switch (field) {
          case "status" -> status.apply(text);
          case "accessMode" -> value(AccessMode.class, text, AccessMode::value);
          case "volumeMode" -> value(VolumeMode.class, text, VolumeMode::value);
          case "lastTransitionTime" -> value instanceof Number time ? time(time.longValue()) : text;
          default -> text;
        });
  }

  private static String time(long timestamp) {
    boolean isSeconds = timestamp >= 0 && timestamp < MAX_SECONDS;
    return Instant.ofEpochMilli(isSeconds ? timestamp * 1000 : timestamp).toString();
  }

  private static <E extends Enum<E>> String value(
      Class<E> type, String name, Function<E, String> value) {
    return EnumSet.allOf(type).stream()
        .filter(constant -> constant.name().equals(name))
        .map(value)
        .findFirst()
        .orElse(name);
  }
}
