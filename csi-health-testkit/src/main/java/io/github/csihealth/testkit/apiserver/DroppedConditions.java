package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.internal.JsonTrees.properties;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the health conditions in a test's JSON that the server has not stored. It looks for them at
 * any depth inside the fields of health, because those in a wrong place are the ones that get lost.
 */
final class DroppedConditions {
  private static final Set<String> KINDS_WITH_HEALTH =
      Set.of("PersistentVolumeClaim", "Pod", "CSINode");

  private static final List<String> CONDITION_FIELDS =
      List.of("status", "reason", "message", "accessMode", "volumeMode");

  /**
   * A condition, wherever it is in the JSON.
   *
   * @param owner the name of its volume or driver; empty on a PVC
   * @param values its values for {@link #CONDITION_FIELDS}
   */
  private record Condition(String owner, List<String> values) {}

  private DroppedConditions() {}

  /**
   * Returns the JSON paths of the conditions in {@code given} that {@code stored} lacks.
   *
   * @param given an object, or a merge patch of one
   */
  static List<String> paths(JsonNode given, JsonNode stored) {
    if (!KINDS_WITH_HEALTH.contains(stored.path("kind").asText())) {
      return List.of();
    }
    Map<Condition, String> dropped = pathsByCondition(given);
    dropped.keySet().removeAll(pathsByCondition(stored).keySet());
    return List.copyOf(dropped.values());
  }

  private static Map<Condition, String> pathsByCondition(JsonNode object) {
    var found = new LinkedHashMap<Condition, String>();
    for (HealthField field : HealthField.values()) {
      String name = field.jsonName();
      collect(object.path("status").path(name), "status." + name, /* outerOwner= */ "", found);
    }
    return found;
  }

  private static void collect(
      JsonNode json, String path, String outerOwner, Map<Condition, String> found) {
    if (json.isArray()) {
      for (int i = 0; i < json.size(); i++) {
        collect(json.path(i), path + "[" + i + "]", outerOwner, found);
      }
      return;
    }
    String owner = outerOwner.isEmpty() ? json.path("name").asText("") : outerOwner;
    if (json.path("status").isTextual() || json.path("reason").isTextual()) {
      List<String> values =
          CONDITION_FIELDS.stream().map(field -> json.path(field).asText("")).toList();
      found.putIfAbsent(new Condition(owner, values), path);
    }
    for (Map.Entry<String, JsonNode> field : properties(json)) {
      collect(field.getValue(), path + "." + field.getKey(), owner, found);
    }
  }
}
