package io.github.csihealth.testkit.internal.apiserver.rules;

import static io.github.csihealth.testkit.internal.JsonTrees.properties;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What a kube-apiserver does not let anyone change in claims, volumes and StatefulSets. */
final class ImmutableFields {
  /** The values that mean the same as an absent field. An empty storageClassName does not. */
  private static final Map<String, String> DEFAULTS =
      Map.of("volumeMode", "Filesystem", "volumeName", "", "fsType", "", "readOnly", "false");

  private final JsonNode spec;
  private final JsonNode old;
  private final List<StatusCause> causes = new ArrayList<>();

  private ImmutableFields(JsonNode spec, JsonNode old) {
    this.spec = spec;
    this.old = old;
  }

  /** Returns what a write must not change, but does. */
  static List<StatusCause> causes(ResourceType type, JsonNode object, JsonNode old) {
    ImmutableFields fields =
        new ImmutableFields(
            withoutDefaults(object.path("spec")), withoutDefaults(old.path("spec")));
    switch (type.fullName()) {
      case "persistentvolumeclaims" ->
          fields.claim(old.path("status").path("phase").asText().equals("Bound"));
      case "persistentvolumes" -> fields.volume();
      case "statefulsets.apps" -> fields.statefulSet();
      default -> {}
    }
    return fields.causes;
  }

  /** Clients may leave out what is empty or usual. */
  private static JsonNode withoutDefaults(JsonNode spec) {
    JsonNode copy = spec.deepCopy();
    for (JsonNode template : copy.path("volumeClaimTemplates")) {
      ((ObjectNode) template).remove(List.of("kind", "apiVersion", "status"));
    }
    removeDefaults(copy);
    return copy;
  }

  private static void removeDefaults(JsonNode node) {
    node.forEach(ImmutableFields::removeDefaults);
    if (node instanceof ObjectNode object) {
      properties(object)
          .removeIf(
              field ->
                  (field.getValue().isContainerNode() && field.getValue().isEmpty())
                      || field.getValue().asText().equals(DEFAULTS.get(field.getKey())));
    }
  }

  private void claim(boolean isBound) {
    List<String> mutable = new ArrayList<>();
    if (isBound) {
      mutable.addAll(List.of("resources", "volumeAttributesClassName"));
    }
    for (String field : List.of("volumeName", "storageClassName")) {
      if (!old.has(field)) {
        mutable.add(field);
      }
    }
    if (!without(spec, mutable).equals(without(old, mutable))) {
      causes.add(
          StatusCause.forbidden(
              "spec",
              "spec is immutable after creation except resources.requests and"
                  + " volumeAttributesClassName for bound claims"));
    }
    requireSame("volumeMode", "volumeMode");
  }

  private void volume() {
    List<String> mutable = List.of("controllerExpandSecretRef");
    if (!without(spec.path("csi"), mutable).equals(without(old.path("csi"), mutable))) {
      causes.add(
          StatusCause.forbidden(
              "spec.persistentvolumesource",
              "spec.persistentvolumesource is immutable after creation"));
    }
    requireSame("volumeMode", "volumeMode");
  }

  private void statefulSet() {
    for (String field : List.of("selector", "serviceName", "volumeClaimTemplates")) {
      requireSame(field, "spec." + field);
    }
  }

  private void requireSame(String field, String path) {
    if (!spec.path(field).equals(old.path(field))) {
      causes.add(StatusCause.invalid(path, spec.path(field).asText(), "field is immutable"));
    }
  }

  private static JsonNode without(JsonNode node, List<String> fields) {
    return node instanceof ObjectNode object ? object.deepCopy().without(fields) : node;
  }
}
