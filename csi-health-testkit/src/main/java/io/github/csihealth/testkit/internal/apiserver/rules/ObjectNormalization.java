package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.MalformedContentException;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Normalizes objects for storage: adds their kind and apiVersion, removes nulls, and applies {@link
 * HealthNormalization}. All other content is stored as it was sent.
 */
public final class ObjectNormalization {
  private static final List<String> IDENTITY_FIELDS =
      List.of("name", "namespace", "uid", "resourceVersion");

  /** The fields of Events and Leases of the type MicroTime, which needs six fractional digits. */
  private static final List<String> MICRO_TIME_PATHS =
      List.of("/eventTime", "/series/lastObservedTime", "/spec/acquireTime", "/spec/renewTime");

  private static final Pattern MICRO_TIME =
      Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}(Z|[+-]\\d\\d:\\d\\d)");

  private ObjectNormalization() {}

  /**
   * Returns a normalized copy of an object.
   *
   * @throws MalformedContentException if the JSON is not an object of the type
   */
  public static ObjectNode normalize(ResourceType type, JsonNode given, KubernetesVersion version) {
    ObjectNode object = Json.object().put("kind", type.kind()).put("apiVersion", type.apiVersion());
    requireObjectOrMissing(given, "an object of the kind " + type.kind());
    requireTypeMeta(given, object);
    for (Map.Entry<String, JsonNode> member : given.properties()) {
      object.set(member.getKey(), member.getValue().deepCopy());
    }
    Json.removeNulls(object);
    for (String part : List.of("metadata", "spec", "status")) {
      requireObjectOrMissing(object.path(part), part);
    }
    if (type.hasStatus() && !type.isCustom()) {
      object.withObject("/status"); // Adds an empty status if there is none.
    }
    normalizeMetadata(object);
    HealthNormalization.normalize(type, object, version);
    return object;
  }

  /**
   * Returns a normalized copy of an object that a client sent, and also checks its times.
   *
   * @throws MalformedContentException if the JSON is not an object of the type, or has a time in a
   *     format that a real server rejects
   */
  public static ObjectNode normalizeAndCheckTimes(
      ResourceType type, JsonNode given, KubernetesVersion version) {
    ObjectNode object = normalize(type, given, version);
    if (isEventOrLease(type)) {
      requireMicroTimes(object);
    }
    return object;
  }

  /**
   * Rejects a {@code kind} or {@code apiVersion} that differs from its value in {@code typeMeta}.
   */
  private static void requireTypeMeta(JsonNode given, ObjectNode typeMeta) {
    for (Map.Entry<String, JsonNode> member : given.properties()) {
      String name = member.getKey();
      if (typeMeta.has(name) && !typeMeta.path(name).equals(member.getValue())) {
        throw new MalformedContentException(
            "%s must be %s: %s".formatted(name, typeMeta.path(name), member.getValue()));
      }
    }
  }

  private static void requireMicroTimes(ObjectNode object) {
    for (String path : MICRO_TIME_PATHS) {
      JsonNode time = object.at(path);
      if (time.isTextual() && !MICRO_TIME.matcher(time.asText()).matches()) {
        throw new MalformedContentException(
            path
                + " must be a time with microseconds, such as 2026-01-01T00:00:00.000000Z: "
                + time);
      }
    }
  }

  private static boolean isEventOrLease(ResourceType type) {
    return type.kind().equals("Event") || type.kind().equals("Lease");
  }

  private static void requireObjectOrMissing(JsonNode node, String what) {
    if (!node.isObject() && !node.isMissingNode()) {
      throw new MalformedContentException("expected " + what + ", got " + node);
    }
  }

  private static void normalizeMetadata(ObjectNode object) {
    ObjectNode metadata = object.withObject("/metadata");
    metadata
        .properties()
        .removeIf(member -> member.getValue().isEmpty() && member.getValue().isContainerNode());
    for (String field : IDENTITY_FIELDS) {
      if (metadata.has(field) && !metadata.path(field).isTextual()) {
        throw new MalformedContentException("metadata." + field + " must be a string");
      }
    }
  }
}
