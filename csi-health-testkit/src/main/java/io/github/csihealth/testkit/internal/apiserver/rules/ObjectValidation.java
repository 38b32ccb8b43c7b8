package io.github.csihealth.testkit.internal.apiserver.rules;

import static io.github.csihealth.testkit.internal.JsonTrees.properties;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * What a kube-apiserver requires of the objects that health tools write, apart from health: of
 * metadata, claims, volumes, leases and Events.
 */
public final class ObjectValidation {
  /** What all annotations of an object may have together, names included. */
  private static final int MAX_ANNOTATION_BYTES = 256 << 10;

  private final JsonNode object;
  private final JsonNode old;
  private final List<StatusCause> causes = new ArrayList<>();

  private ObjectValidation(JsonNode object, JsonNode old) {
    this.object = object;
    this.old = old;
  }

  /** Returns what is wrong with an object, whoever stores it. */
  public static List<StatusCause> always(ResourceType type, JsonNode object) {
    ObjectValidation validation = new ObjectValidation(object, Json.object());
    validation.nameAndSize(type);
    return validation.causes;
  }

  /** Returns what is wrong with an object that a client creates. */
  public static List<StatusCause> created(ResourceType type, JsonNode object) {
    ObjectValidation validation = new ObjectValidation(object, Json.object());
    validation.metadata(type);
    switch (type.fullName()) {
      case "persistentvolumeclaims" -> validation.newClaim();
      case "persistentvolumes" -> validation.newVolume();
      default -> validation.content(type);
    }
    return validation.causes;
  }

  /** Returns what is wrong with an object that a client puts in the place of {@code old}. */
  public static List<StatusCause> updated(ResourceType type, JsonNode object, JsonNode old) {
    ObjectValidation validation = new ObjectValidation(object, old);
    validation.metadata(type);
    validation.content(type);
    validation.causes.addAll(ImmutableFields.causes(type, object, old));
    return validation.causes;
  }

  /** Returns a cause if a write adds a finalizer to an object that is being deleted. */
  public static List<StatusCause> lateFinalizers(JsonNode object, JsonNode old) {
    if (!old.path("metadata").has("deletionTimestamp")
        || finalizers(old).containsAll(finalizers(object))) {
      return List.of();
    }
    return List.of(
        StatusCause.forbidden(
            "metadata.finalizers",
            "no new finalizers can be added if the object is being deleted"));
  }

  private static List<JsonNode> finalizers(JsonNode object) {
    return Json.elements(object.at("/metadata/finalizers")).toList();
  }

  private void nameAndSize(ResourceType type) {
    String name = Json.metadata(object, "name");
    if (name.isEmpty()) {
      causes.add(StatusCause.required("metadata.name"));
    } else if (NameValidation.allowsAnyPathSegment(type)) {
      if (!NameValidation.isPathSegment(name)) {
        invalid("metadata.name", name, "may not be . or .., and may not contain / or %");
      }
    } else if (!NameValidation.isSubdomain(name)) {
      causes.add(StatusCause.invalid("metadata.name", name, "must be a DNS subdomain"));
    }
    int annotationBytes =
        properties(object.path("metadata").path("annotations")).stream()
            .map(annotation -> annotation.getKey() + annotation.getValue().asText())
            .mapToInt(text -> text.getBytes(StandardCharsets.UTF_8).length)
            .sum();
    if (annotationBytes > MAX_ANNOTATION_BYTES) {
      causes.add(StatusCause.tooLong("metadata.annotations", MAX_ANNOTATION_BYTES));
    }
  }

  private void metadata(ResourceType type) {
    nameAndSize(type);
    String prefix = Json.metadata(object, "generateName");
    // One hyphen at the end is fine, since more follows.
    if (!prefix.isEmpty()
        && !NameValidation.allowsAnyPathSegment(type)
        && !NameValidation.isSubdomain(prefix.replaceFirst("(?<=.)-$", "a"))) {
      causes.add(
          StatusCause.invalid("metadata.generateName", prefix, "must begin a DNS subdomain"));
    }
    for (String field : List.of("labels", "annotations")) {
      changed(field)
          .fieldNames()
          .forEachRemaining(
              key -> {
                if (!NameValidation.isQualified(key)) {
                  invalid("metadata." + field, key, "must be a qualified name");
                }
              });
    }
    for (JsonNode value : changed("labels")) {
      if (!NameValidation.isLabelValue(value.asText())) {
        invalid("metadata.labels", value.asText(), "must be at most 63 letters, digits, -, _ or .");
      }
    }
  }

  /** A part of the metadata; empty if it is as it was. */
  private JsonNode changed(String field) {
    JsonNode value = object.path("metadata").path(field);
    return value.equals(old.path("metadata").path(field)) ? Json.object() : value;
  }

  private void newClaim() {
    JsonNode spec = object.path("spec");
    requireSome(spec.path("accessModes"), "spec.accessModes");
    requireSome(spec.path("resources").path("requests").path("storage"), "spec.resources[storage]");
  }

  private void newVolume() {
    JsonNode spec = object.path("spec");
    requireSome(spec.path("accessModes"), "spec.accessModes");
    requireSome(spec.path("capacity"), "spec.capacity");
  }

  private void requireSome(JsonNode value, String field) {
    if (value.isContainerNode() ? value.isEmpty() : value.asText().isEmpty()) {
      causes.add(StatusCause.required(field));
    }
  }

  private void content(ResourceType type) {
    switch (type.fullName()) {
      case "events", "events.events.k8s.io" ->
          causes.addAll(EventValidation.causes(type, object, old));
      case "leases.coordination.k8s.io" -> {
        atLeast(1, "leaseDurationSeconds");
        atLeast(0, "leaseTransitions");
      }
      default -> {}
    }
  }

  private void atLeast(int min, String field) {
    JsonNode value = object.path("spec").path(field);
    if (value.asInt(min) < min) {
      invalid("spec." + field, value.asText(), "must be at least " + min);
    }
  }

  private void invalid(String field, String value, String rule) {
    causes.add(StatusCause.invalid(field, value, rule));
  }
}
