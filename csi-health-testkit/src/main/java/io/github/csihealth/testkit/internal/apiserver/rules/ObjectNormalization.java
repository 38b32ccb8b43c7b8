package io.github.csihealth.testkit.internal.apiserver.rules;

import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;
import static io.github.csihealth.testkit.internal.JsonTrees.properties;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.MalformedContentException;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The form in which objects are stored: with their kind, without nulls, and with health as in
 * {@link HealthNormalization}. All other content is stored as it was sent.
 */
public final class ObjectNormalization {
  private static final List<String> IDENTITY =
      List.of("name", "namespace", "uid", "resourceVersion");

  private static final List<String> MICRO_TIMES =
      List.of("/eventTime", "/series/lastObservedTime", "/spec/acquireTime", "/spec/renewTime");
  private static final Pattern MICRO_TIME =
      Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}(Z|[+-]\\d\\d:\\d\\d)");

  private ObjectNormalization() {}

  /**
   * Returns a copy in this form.
   *
   * @throws MalformedContentException if it is not an object of the type
   */
  public static ObjectNode of(ResourceType type, JsonNode given, KubernetesVersion version) {
    ObjectNode object = Json.object().put("kind", type.kind()).put("apiVersion", type.apiVersion());
    requireObject(given, "an object of the kind " + type.kind());
    properties(given)
        .forEach(
            member -> {
              JsonNode kindOrVersion = object.get(member.getKey());
              if (kindOrVersion != null && !kindOrVersion.equals(member.getValue())) {
                throw new MalformedContentException(
                    "%s must be %s: %s"
                        .formatted(member.getKey(), kindOrVersion, member.getValue()));
              }
              object.set(member.getKey(), member.getValue().deepCopy());
            });
    Json.removeNulls(object);
    for (String part : List.of("metadata", "spec", "status")) {
      requireObject(object.path(part), part);
    }
    if (type.hasStatus() && !type.isCustom()) {
      objectAt(object, "/status");
    }
    metadata(object);
    HealthNormalization.normalize(type, object, version);
    return object;
  }

  /**
   * Returns a copy in this form of what a client sent.
   *
   * @throws MalformedContentException if it is not an object of the type, or has a time in another
   *     form than a real server reads
   */
  public static ObjectNode ofClient(ResourceType type, JsonNode given, KubernetesVersion version) {
    ObjectNode object = of(type, given, version);
    for (String path : MICRO_TIMES) {
      JsonNode time = object.at(path);
      if (isEventOrLease(type)
          && time.isTextual()
          && !MICRO_TIME.matcher(time.asText()).matches()) {
        throw new MalformedContentException(
            path
                + " must be a time with microseconds, such as 2026-01-01T00:00:00.000000Z: "
                + time);
      }
    }
    return object;
  }

  private static boolean isEventOrLease(ResourceType type) {
    return type.kind().equals("Event") || type.kind().equals("Lease");
  }

  private static void requireObject(JsonNode node, String what) {
    if (!node.isObject() && !node.isMissingNode()) {
      throw new MalformedContentException("expected " + what + ", got " + node);
    }
  }

  private static void metadata(ObjectNode object) {
    ObjectNode metadata = objectAt(object, "/metadata");
    properties(metadata)
        .removeIf(member -> member.getValue().isEmpty() && member.getValue().isContainerNode());
    for (String field : IDENTITY) {
      if (metadata.has(field) && !metadata.path(field).isTextual()) {
        throw new MalformedContentException("metadata." + field + " must be a string");
      }
    }
  }
}
