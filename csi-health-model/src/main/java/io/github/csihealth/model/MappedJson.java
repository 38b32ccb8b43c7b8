package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Converts the map that a user's Jackson mapper passes to a {@code @JsonCreator} into a {@link
 * JsonPart}, so that the usual parsers can read it.
 *
 * <p>Besides Kubernetes' JSON, this accepts stored JSON from before format 3, which has the Java
 * names of enum constants, such as {@code DATA_LOSS}, and numbers as times.
 */
final class MappedJson {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** A timestamp from this value on is in milliseconds. In seconds, it would be the year 5138. */
  private static final long MIN_TIMESTAMP_IN_MILLIS = 100_000_000_000L;

  /** Deeper values become null, so that the stack cannot overflow. No parser reads them. */
  private static final int MAX_OBJECT_DEPTH = 100;

  private MappedJson() {}

  /** Converts a Kubernetes object as it is, without translating anything. */
  static JsonNode kubernetesObject(Map<String, Object> json) {
    return toExactNode(json, /* depth= */ 0);
  }

  private static JsonNode toExactNode(@Nullable Object value, int depth) {
    if (value == null || depth > MAX_OBJECT_DEPTH) {
      return NODES.nullNode();
    }
    return switch (value) {
      case Map<?, ?> fields -> {
        ObjectNode object = NODES.objectNode();
        fields.forEach((name, field) -> object.set(name.toString(), toExactNode(field, depth + 1)));
        yield object;
      }
      case List<?> items ->
          NODES
              .arrayNode()
              .addAll(items.stream().map(item -> toExactNode(item, depth + 1)).toList());
      case Boolean flag -> NODES.booleanNode(flag);
      case Integer number -> NODES.numberNode(number);
      case Long number -> NODES.numberNode(number);
      case Number number -> NODES.numberNode(number.doubleValue());
      default -> NODES.textNode(value.toString());
    };
  }

  /** Converts JSON whose conditions are those of a volume. */
  static JsonPart volume(Map<String, Object> json) {
    return JsonPart.root(
        toNode(
            json,
            name -> toApiName(VolumeHealthStatusType.class, name, VolumeHealthStatusType::value)));
  }

  /**
   * Converts JSON with findings, whose conditions can be of either kind. The two kinds differ only
   * in which Java names of statuses are translated, and no stored finding has those.
   */
  static JsonPart findings(Map<String, Object> json) {
    return volume(json);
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

  /** Converts the value of a field, and translates Java enum names and numeric times. */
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
              value instanceof Number time ? toInstant(time.longValue()).toString() : text;
          default -> text;
        });
  }

  /** Converts a timestamp, which is in seconds or in milliseconds since the epoch. */
  static Instant toInstant(long timestamp) {
    boolean isSeconds = timestamp >= 0 && timestamp < MIN_TIMESTAMP_IN_MILLIS;
    return isSeconds ? Instant.ofEpochSecond(timestamp) : Instant.ofEpochMilli(timestamp);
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
}
