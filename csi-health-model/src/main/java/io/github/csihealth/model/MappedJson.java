package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Converts the map that a user's Jackson mapper passes to a {@code @JsonCreator} into a {@link
 * JsonPart}, so that the usual parsers can read it.
 *
 * <p>Besides Kubernetes' JSON, this accepts what Jackson wrote for earlier releases of this
 * library: the Java names of enum constants, such as {@code DATA_LOSS}, and numbers as times.
 */
final class MappedJson {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** A timestamp from this value on is in milliseconds. In seconds, it would be the year 5138. */
  private static final long MAX_SECONDS = 100_000_000_000L;

  /** The fields that a status has beside its list, or had when an earlier release wrote it. */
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

  /** Converts JSON whose conditions are those of a volume. */
  static JsonPart volume(Map<String, Object> json) {
    return JsonPart.root(
        toNode(
            json,
            name -> toApiName(VolumeHealthStatusType.class, name, VolumeHealthStatusType::value)));
  }

  /** Converts JSON whose conditions are those of a storage backend. */
  static JsonPart storage(Map<String, Object> json) {
    return JsonPart.root(
        toNode(
            json,
            name ->
                toApiName(StorageHealthStatusType.class, name, StorageHealthStatusType::value)));
  }

  /** Converts maps to objects, lists to arrays, and all other values except null to strings. */
  private static JsonNode toNode(@Nullable Object value, UnaryOperator<String> statusToApiName) {
    if (value instanceof Map<?, ?> fields) {
      ObjectNode object = NODES.objectNode();
      for (Map.Entry<?, ?> field : fields.entrySet()) {
        String name = field.getKey().toString();
        object.set(name, fieldToNode(name, field.getValue(), statusToApiName));
      }
      return object;
    }
    if (value instanceof List<?> items) {
      ArrayNode array = NODES.arrayNode();
      for (Object item : items) {
        array.add(toNode(item, statusToApiName));
      }
      return array;
    }
    return value == null ? NODES.nullNode() : NODES.textNode(value.toString());
  }

  /** Converts the value of a field, and translates the enum names and times of earlier releases. */
  private static JsonNode fieldToNode(
      String field, @Nullable Object value, UnaryOperator<String> statusToApiName) {
    if (value == null || value instanceof Map || value instanceof List) {
      return toNode(value, statusToApiName);
    }
    String text = value.toString();
    return NODES.textNode(
        switch (field) {
          case "status" -> statusToApiName.apply(text);
          case "accessMode" -> toApiName(AccessMode.class, text, AccessMode::value);
          case "volumeMode" -> toApiName(VolumeMode.class, text, VolumeMode::value);
          case "lastTransitionTime" ->
              value instanceof Number time ? toRfc3339(time.longValue()) : text;
          default -> text;
        });
  }

  /** Formats a timestamp, which is in seconds or in milliseconds since the epoch. */
  private static String toRfc3339(long timestamp) {
    boolean isSeconds = timestamp >= 0 && timestamp < MAX_SECONDS;
    Instant time = isSeconds ? Instant.ofEpochSecond(timestamp) : Instant.ofEpochMilli(timestamp);
    return time.toString();
  }

  /** Translates a constant's Java name to its Kubernetes name. Any other name stays unchanged. */
  private static <E extends Enum<E>> String toApiName(
      Class<E> type, String name, Function<E, String> apiNameOf) {
    for (E constant : EnumSet.allOf(type)) {
      if (constant.name().equals(name)) {
        return apiNameOf.apply(constant);
      }
    }
    return name;
  }

  /**
   * Returns the JSON if it can be a status, and an unreadable part otherwise. A healthy status may
   * lack its list, so without this check any other object would read as healthy.
   *
   * @param listField the field with the conditions or findings
   */
  static JsonPart asStatus(JsonPart json, String listField) {
    return isStatus(json.node(), listField) ? json : json.asUnreadable();
  }

  private static boolean isStatus(JsonNode json, String listField) {
    if (json.has(listField)) {
      return true;
    }
    if (json.findValue("healthConditions") != null || json.findValue("findings") != null) {
      return false; // The JSON wraps a status, or is a status of another type.
    }
    if (listField.equals("healthConditions") && json.has("conditions")) {
      return true; // Earlier releases named the list "conditions".
    }
    // Without a list, the status would read as healthy, so nothing in it may suggest otherwise.
    boolean saysUnhealthy = !json.path("healthy").asBoolean(/* defaultValue= */ true);
    return !saysUnhealthy && !hasConditionsUnderAnotherName(json) && hasOnlyStatusFields(json);
  }

  private static boolean hasConditionsUnderAnotherName(JsonNode json) {
    for (JsonNode value : json) {
      JsonNode firstItem = value.path(0);
      if (firstItem.has("status")) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether all fields are {@link #STATUS_FIELDS}. Beside a known field, one unrecognized
   * field is tolerated, because a later version may have added it.
   */
  private static boolean hasOnlyStatusFields(JsonNode json) {
    long knownFields = STATUS_FIELDS.stream().filter(json::has).count();
    long unrecognizedFields = json.size() - knownFields;
    return unrecognizedFields == 0 || (unrecognizedFields == 1 && knownFields > 0);
  }
}
