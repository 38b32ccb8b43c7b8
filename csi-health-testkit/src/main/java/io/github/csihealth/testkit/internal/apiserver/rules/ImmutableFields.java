package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Finds changes to the immutable fields of PVCs, PVs and StatefulSets, as kube-apiserver does. */
final class ImmutableFields {
  /**
   * The default values by field name, which are equivalent to an absent field. {@code
   * storageClassName} has no entry, because an empty class differs from an absent class.
   */
  private static final Map<String, String> DEFAULTS =
      Map.of("volumeMode", "Filesystem", "volumeName", "", "fsType", "", "readOnly", "false");

  private final JsonNode spec;
  private final JsonNode oldSpec;
  private final List<StatusCause> causes = new ArrayList<>();

  private ImmutableFields(JsonNode spec, JsonNode oldSpec) {
    this.spec = spec;
    this.oldSpec = oldSpec;
  }

  /** Returns a cause for each immutable field that differs between the objects. */
  static List<StatusCause> causes(ResourceType type, JsonNode object, JsonNode old) {
    ImmutableFields fields =
        new ImmutableFields(
            withoutDefaults(object.path("spec")), withoutDefaults(old.path("spec")));
    switch (type.fullName()) {
      case "persistentvolumeclaims" -> fields.checkClaim(old.path("status").path("phase").asText());
      case "persistentvolumes" -> fields.checkVolume();
      case "statefulsets.apps" -> fields.checkStatefulSet();
      default -> {}
    }
    return fields.causes;
  }

  /** Returns a copy of a spec without empty and default values, which clients may add or omit. */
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
      object.properties().removeIf(field -> isDefault(field.getKey(), field.getValue()));
    }
  }

  private static boolean isDefault(String field, JsonNode value) {
    boolean isEmptyContainer = value.isContainerNode() && value.isEmpty();
    return isEmptyContainer || value.asText().equals(DEFAULTS.get(field));
  }

  private void checkClaim(String oldPhase) {
    List<String> mutable = new ArrayList<>();
    if (oldPhase.equals("Bound")) {
      mutable.addAll(List.of("resources", "volumeAttributesClassName"));
    }
    // These fields can be set once.
    for (String field : List.of("volumeName", "storageClassName")) {
      if (!oldSpec.has(field)) {
        mutable.add(field);
      }
    }
    if (!without(spec, mutable).equals(without(oldSpec, mutable))) {
      causes.add(
          StatusCause.forbidden(
              "spec",
              "spec is immutable after creation except resources.requests and"
                  + " volumeAttributesClassName for bound claims"));
    }
    checkVolumeMode();
  }

  private void checkVolume() {
    List<String> mutable = List.of("controllerExpandSecretRef");
    if (!without(spec.path("csi"), mutable).equals(without(oldSpec.path("csi"), mutable))) {
      causes.add(
          StatusCause.forbidden(
              "spec.persistentvolumesource",
              "spec.persistentvolumesource is immutable after creation"));
    }
    checkVolumeMode();
  }

  private void checkStatefulSet() {
    for (String field : List.of("selector", "serviceName", "volumeClaimTemplates")) {
      checkUnchanged(field, "spec." + field);
    }
  }

  private void checkVolumeMode() {
    // kube-apiserver reports this field without the prefix "spec.".
    checkUnchanged("volumeMode", /* pathInError= */ "volumeMode");
  }

  private void checkUnchanged(String field, String pathInError) {
    if (!spec.path(field).equals(oldSpec.path(field))) {
      causes.add(StatusCause.invalid(pathInError, spec.path(field).asText(), "field is immutable"));
    }
  }

  private static JsonNode without(JsonNode node, List<String> fields) {
    return node instanceof ObjectNode object ? object.deepCopy().without(fields) : node;
  }
}
