package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Validates metadata, PVCs, PVs, Leases and Events as kube-apiserver does. {@link HealthValidation}
 * validates health.
 */
public final class ObjectValidation {
  /** The limit for the total size of an object's annotations, including their keys. */
  private static final int MAX_ANNOTATION_BYTES = 256 * 1024;

  private final JsonNode object;

  /** The stored object; an empty object for a create. */
  private final JsonNode old;

  private final List<StatusCause> causes = new ArrayList<>();

  private ObjectValidation(JsonNode object, JsonNode old) {
    this.object = object;
    this.old = old;
  }

  /** Checks only the name and the size of the annotations, for an object that a test creates. */
  public static List<StatusCause> causesForTestSetup(ResourceType type, JsonNode object) {
    ObjectValidation validation = new ObjectValidation(object, Json.object());
    validation.checkNameAndSize(type);
    return validation.causes;
  }

  /** Returns what is wrong with an object that a client creates. */
  public static List<StatusCause> causesForCreate(ResourceType type, JsonNode object) {
    ObjectValidation validation = new ObjectValidation(object, Json.object());
    validation.checkMetadata(type);
    switch (type.fullName()) {
      case "persistentvolumeclaims" -> validation.checkNewClaim();
      case "persistentvolumes" -> validation.checkNewVolume();
      default -> validation.checkEventOrLease(type);
    }
    return validation.causes;
  }

  /** Returns what is wrong with an object that a client puts in the place of {@code old}. */
  public static List<StatusCause> causesForUpdate(
      ResourceType type, JsonNode object, JsonNode old) {
    ObjectValidation validation = new ObjectValidation(object, old);
    validation.checkMetadata(type);
    validation.checkEventOrLease(type);
    validation.causes.addAll(ImmutableFields.causes(type, object, old));
    return validation.causes;
  }

  /** Returns a cause if a write adds a finalizer to an object that is being deleted. */
  public static List<StatusCause> causesForLateFinalizers(JsonNode object, JsonNode old) {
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

  private void checkNameAndSize(ResourceType type) {
    String name = Json.metadata(object, "name");
    if (name.isEmpty()) {
      causes.add(StatusCause.required("metadata.name"));
    } else if (NameValidation.allowsAnyPathSegment(type)) {
      if (!NameValidation.isPathSegment(name)) {
        addInvalid("metadata.name", name, "may not be . or .., and may not contain / or %");
      }
    } else if (!NameValidation.isSubdomain(name)) {
      causes.add(StatusCause.invalid("metadata.name", name, "must be a DNS subdomain"));
    }
    int annotationBytes =
        object.path("metadata").path("annotations").properties().stream()
            .map(annotation -> annotation.getKey() + annotation.getValue().asText())
            .mapToInt(text -> text.getBytes(StandardCharsets.UTF_8).length)
            .sum();
    if (annotationBytes > MAX_ANNOTATION_BYTES) {
      causes.add(StatusCause.tooLong("metadata.annotations", MAX_ANNOTATION_BYTES));
    }
  }

  private void checkMetadata(ResourceType type) {
    checkNameAndSize(type);
    String prefix = Json.metadata(object, "generateName");
    if (!prefix.isEmpty() && !isValidNamePrefix(type, prefix)) {
      causes.add(
          StatusCause.invalid("metadata.generateName", prefix, "must begin a DNS subdomain"));
    }
    for (String field : List.of("labels", "annotations")) {
      for (Map.Entry<String, JsonNode> entry : metadataIfChanged(field).properties()) {
        if (!NameValidation.isQualified(entry.getKey())) {
          addInvalid("metadata." + field, entry.getKey(), "must be a qualified name");
        }
      }
    }
    for (JsonNode value : metadataIfChanged("labels")) {
      if (!NameValidation.isLabelValue(value.asText())) {
        addInvalid(
            "metadata.labels", value.asText(), "must be at most 63 letters, digits, -, _ or .");
      }
    }
  }

  /** Whether a {@code generateName} gives a valid name once a random suffix is appended. */
  private static boolean isValidNamePrefix(ResourceType type, String prefix) {
    if (NameValidation.allowsAnyPathSegment(type)) {
      return true;
    }
    // Unlike a name, a prefix may end with a hyphen, so check "web-" as "weba". "-" stays invalid.
    return NameValidation.isSubdomain(prefix.replaceFirst("(?<=.)-$", "a"));
  }

  /**
   * Returns a field of the metadata, or an empty object if the write leaves the field unchanged.
   */
  private JsonNode metadataIfChanged(String field) {
    JsonNode value = object.path("metadata").path(field);
    return value.equals(old.path("metadata").path(field)) ? Json.object() : value;
  }

  private void checkNewClaim() {
    JsonNode spec = object.path("spec");
    checkNotEmpty(spec.path("accessModes"), "spec.accessModes");
    checkNotEmpty(
        spec.path("resources").path("requests").path("storage"), "spec.resources[storage]");
  }

  private void checkNewVolume() {
    JsonNode spec = object.path("spec");
    checkNotEmpty(spec.path("accessModes"), "spec.accessModes");
    checkNotEmpty(spec.path("capacity"), "spec.capacity");
  }

  private void checkNotEmpty(JsonNode value, String field) {
    boolean isEmpty = value.isContainerNode() ? value.isEmpty() : value.asText().isEmpty();
    if (isEmpty) {
      causes.add(StatusCause.required(field));
    }
  }

  private void checkEventOrLease(ResourceType type) {
    switch (type.fullName()) {
      case "events", "events.events.k8s.io" ->
          causes.addAll(EventValidation.causes(type, object, old));
      case "leases.coordination.k8s.io" -> {
        checkSpecMinimum("leaseDurationSeconds", 1);
        checkSpecMinimum("leaseTransitions", 0);
      }
      default -> {}
    }
  }

  private void checkSpecMinimum(String field, int min) {
    JsonNode value = object.path("spec").path(field);
    if (value.asInt(/* defaultValue= */ min) < min) {
      addInvalid("spec." + field, value.asText(), "must be at least " + min);
    }
  }

  private void addInvalid(String field, String value, String rule) {
    causes.add(StatusCause.invalid(field, value, rule));
  }
}
