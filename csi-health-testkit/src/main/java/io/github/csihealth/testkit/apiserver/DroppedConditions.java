package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.stream.Collectors.toUnmodifiableSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the health conditions in a test's JSON that no reader would find in the stored object. It
 * looks for them everywhere outside the metadata, because those in a wrong place or under a
 * misspelled name are the ones that get lost.
 */
final class DroppedConditions {
  private static final Set<String> FAULT_STATUSES =
      Stream.concat(
              Stream.of(VolumeHealthStatusType.values()).map(VolumeHealthStatusType::value),
              Stream.of(StorageHealthStatusType.values()).map(StorageHealthStatusType::value))
          .filter(status -> !status.endsWith("Unknown"))
          .collect(toUnmodifiableSet());

  private static final List<String> DETAILS =
      List.of("reason", "message", "accessMode", "volumeMode");

  /**
   * A condition, wherever it is in the JSON.
   *
   * @param owner the name of its volume or driver; empty on a PVC
   * @param details its values for {@link #DETAILS}
   */
  private record Condition(String owner, String status, List<String> details) {}

  private DroppedConditions() {}

  /**
   * Throws if a condition of {@code given} would be lost.
   *
   * @param given an object, or a merge patch of one
   * @param stored the object as the server would store it
   */
  static void requireNone(
      JsonNode given, JsonNode stored, ResourceType type, KubernetesVersion version) {
    HealthField healthField = type.healthField(version);
    if (healthField == HealthField.NONE) {
      checkArgument(
          !type.fullName().equals(FakeObjects.VOLUMES)
              || given.path("status").findValue("healthConditions") == null,
          "PersistentVolume %s would lose its health conditions, because readers find the health of a volume on its PVC",
          Json.metadata(stored, "name"));
      return;
    }
    var dropped = new LinkedHashMap<Condition, String>();
    for (Map.Entry<String, JsonNode> part : given.properties()) {
      if (!part.getKey().equals("metadata")) {
        collect(part.getValue(), part.getKey(), /* outerOwner= */ "", dropped);
      }
    }
    dropped.keySet().removeAll(readable(stored, type).keySet());
    checkArgument(
        dropped.isEmpty(),
        "%s %s would lose the health conditions at %s. On this server they belong under status.%s, in the list healthConditions, and a patch of them needs patchStatus() and an enabled feature gate. To lose them on purpose, send the request over HTTP",
        type.kind(),
        Json.metadata(stored, "name"),
        dropped.values(),
        healthField.jsonName());
  }

  /** Returns the conditions in the fields that readers know, which are those of all versions. */
  private static Map<Condition, String> readable(JsonNode stored, ResourceType type) {
    var found = new LinkedHashMap<Condition, String>();
    for (KubernetesVersion version : KubernetesVersion.values()) {
      String name = type.healthField(version).jsonName();
      collect(stored.path("status").path(name), "status." + name, /* outerOwner= */ "", found);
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
    if (isCondition(json, path)) {
      List<String> details = DETAILS.stream().map(field -> json.path(field).asText("")).toList();
      found.putIfAbsent(new Condition(owner, statusOf(json), details), path);
    }
    for (Map.Entry<String, JsonNode> field : json.properties()) {
      collect(field.getValue(), path + "." + field.getKey(), owner, found);
    }
  }

  /** Other conditions, such as a pod's {@code Ready}, also have a status and a reason. */
  private static boolean isCondition(JsonNode json, String path) {
    if (Ascii.toLowerCase(path).contains("health")) {
      return !statusOf(json).isEmpty() || json.path("reason").isTextual();
    }
    return FAULT_STATUSES.contains(json.path("status").asText()) && json.has("reason");
  }

  /** Returns the status of a condition, also if it is in a field with a wrong name. */
  private static String statusOf(JsonNode json) {
    if (json.path("status").isTextual()) {
      return json.path("status").asText();
    }
    return json.properties().stream()
        .filter(field -> !DETAILS.contains(field.getKey()))
        .map(field -> field.getValue().asText())
        .filter(FAULT_STATUSES::contains)
        .findFirst()
        .orElse("");
  }
}
