package io.github.csihealth.testkit.internal.apiserver.store;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Strategic merge patch, with lists and directives only for health. For other fields this server
 * has no schema that says which lists are merged.
 */
final class StrategicMergePatch {
  static final String PATCH = "$patch";
  private static final String RETAIN_KEYS = "$retainKeys";
  private static final String SET_ORDER = "$setElementOrder/";
  private static final String STATUS = "/status";

  private final HealthField healthField;

  /** The patch merge key by the path of its list. A patch replaces any other list of health. */
  private final Map<String, String> mergeKeys;

  StrategicMergePatch(ResourceType type, KubernetesVersion version) {
    healthField = type.healthField(version);
    mergeKeys =
        switch (healthField) {
          case CLAIM_HEALTH_STATUS ->
              version == V1_37
                  ? Map.of("/status/healthStatus/healthConditions", "status")
                  : Map.of();
          case POD_VOLUME_STATUSES, NODE_STORAGE_HEALTH ->
              Map.of(STATUS + "/" + healthField.jsonName(), "name");
          case POD_VOLUME_HEALTH, NONE -> Map.of();
        };
  }

  /**
   * Returns the patched object; the arguments stay as they are.
   *
   * @throws ApiException if a real server rejects the patch, or this one does not support it
   */
  JsonNode apply(JsonNode object, JsonNode patch) {
    requireSupported(patch, "");
    ObjectNode patched = mergeObjects(object.deepCopy(), patch.deepCopy(), "");
    // A real server drops the directives that it did not use, like any unknown field.
    if (patched.path("status") instanceof ObjectNode status) {
      status.properties().removeIf(member -> isDirective(member.getKey()));
    }
    return patched;
  }

  private void requireSupported(JsonNode patch, String path) {
    if (patch.isArray()) {
      if (!isHealth(path) || !Iterables.all(patch, JsonNode::isObject)) {
        throw unsupported("the list " + path);
      }
      patch.forEach(entry -> requireSupported(entry, path));
    }
    for (Map.Entry<String, JsonNode> member : patch.properties()) {
      String name = member.getKey();
      if (!isDirective(name)) {
        requireSupported(member.getValue(), path + "/" + name);
      } else if (!isSupportedDirective(patch, name, path)) {
        throw unsupported("the directive " + path + "/" + name);
      }
    }
  }

  private boolean isSupportedDirective(JsonNode patch, String directive, String path) {
    boolean isStatusWithHealth = path.equals(STATUS) && healthField != HealthField.NONE;
    if (!isStatusWithHealth && !isHealth(path)) {
      return false;
    }
    JsonNode value = patch.path(directive);
    if (directive.startsWith(SET_ORDER)) {
      String list = directive.substring(SET_ORDER.length());
      boolean isListOfObjects = value.isArray() && Iterables.all(value, JsonNode::isObject);
      boolean isTargetListOrAbsent = !patch.has(list) || patch.path(list).isArray();
      return mergeKeys.containsKey(path + "/" + list) && isListOfObjects && isTargetListOrAbsent;
    }
    return switch (directive) {
      case PATCH -> value.isTextual();
      case RETAIN_KEYS -> Iterables.all(value, JsonNode::isTextual);
      default -> false;
    };
  }

  private boolean isHealth(String path) {
    return healthField != HealthField.NONE
        && (path + "/").startsWith(STATUS + "/" + healthField.jsonName() + "/");
  }

  private static boolean isDirective(String name) {
    return name.startsWith("$");
  }

  /** Returns the merged object, and may change both arguments. */
  private ObjectNode mergeObjects(ObjectNode stored, ObjectNode patch, String path) {
    if (patch.has(PATCH)) {
      String action = patch.remove(PATCH).asText();
      return switch (action) {
        case "replace" -> patch;
        case "delete" -> Json.object();
        default -> throw unknownAction(action);
      };
    }
    if (patch.has(RETAIN_KEYS)) {
      stored.retain(retainedKeys(patch));
    }
    for (Map.Entry<String, JsonNode> member : patch.properties()) {
      String name = member.getKey();
      if (name.startsWith(SET_ORDER)) {
        mergeInOrder(stored, patch, name.substring(SET_ORDER.length()), path);
      } else if (!isDirective(name) && !patch.has(SET_ORDER + name)) {
        mergeValues(stored.path(name), member.getValue(), path + "/" + name)
            .ifPresentOrElse(merged -> stored.set(name, merged), () -> stored.remove(name));
      }
    }
    return stored;
  }

  private static Set<String> retainedKeys(ObjectNode patch) {
    if (!patch.path(RETAIN_KEYS).isArray()) {
      throw ApiException.badRequest(RETAIN_KEYS + " must be a list: " + patch);
    }
    Set<String> retained = new HashSet<>();
    patch.path(RETAIN_KEYS).forEach(name -> retained.add(name.asText()));
    for (Map.Entry<String, JsonNode> member : patch.properties()) {
      String name = member.getKey();
      if (!isDirective(name) && !member.getValue().isNull() && !retained.contains(name)) {
        throw ApiException.badRequest(RETAIN_KEYS + " lacks " + name + ", which the patch sets");
      }
    }
    return retained;
  }

  /** Returns the new value of a field; empty if it is removed. */
  private Optional<JsonNode> mergeValues(JsonNode stored, JsonNode patch, String path) {
    if (stored instanceof ObjectNode object && patch instanceof ObjectNode members) {
      return Optional.of(mergeObjects(object, members, path));
    }
    if (stored.isArray() && patch.isArray()) {
      return Optional.of(mergeKeys.containsKey(path) ? listAt(path).merge(stored, patch) : patch);
    }
    return asNewValue(patch);
  }

  /** Merges a list for which the patch has a {@code $setElementOrder}. */
  private void mergeInOrder(ObjectNode stored, ObjectNode patch, String field, String path) {
    if (stored.has(field) || patch.has(field)) {
      JsonNode order = patch.path(SET_ORDER + field);
      stored.set(
          field,
          listAt(path + "/" + field).mergeInOrder(stored.path(field), patch.path(field), order));
    }
  }

  private MergedList listAt(String path) {
    return new MergedList(
        requireNonNull(mergeKeys.get(path)), (stored, patch) -> mergeObjects(stored, patch, path));
  }

  /**
   * Returns the value for a field that has nothing to merge with. A real server then leaves out
   * every object that has a {@code $patch}, even if that is {@code replace}.
   */
  static Optional<JsonNode> asNewValue(JsonNode patch) {
    if (patch.isNull() || patch.has(PATCH)) {
      return Optional.empty();
    }
    if (patch instanceof ArrayNode entries) {
      ArrayNode kept = entries.arrayNode();
      entries.forEach(entry -> asNewValue(entry).ifPresent(kept::add));
      return Optional.of(kept);
    }
    if (patch.isObject()) {
      ObjectNode kept = Json.object();
      for (Map.Entry<String, JsonNode> member : patch.properties()) {
        asNewValue(member.getValue()).ifPresent(value -> kept.set(member.getKey(), value));
      }
      return Optional.of(kept);
    }
    return Optional.of(patch);
  }

  static ApiException unknownAction(String action) {
    return invalid(PATCH + " must be replace or delete, not " + Json.quote(action));
  }

  /** A real server responds to most invalid patches with 500, and gives no reason. */
  static ApiException invalid(String message) {
    return ApiException.of(500, "", message);
  }

  static ApiException unsupported(String what) {
    return ApiException.of(
        415,
        "UnsupportedMediaType",
        "this server does not support "
            + what
            + " in a strategic merge patch, but only well-formed lists and directives for health;"
            + " use application/merge-patch+json");
  }
}
