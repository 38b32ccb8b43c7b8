package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The scale subresource of a resource: converts between a workload, such as a StatefulSet, and the
 * {@code Scale} object that clients read and write.
 *
 * @param specReplicas where the workload has its desired number of replicas
 * @param statusReplicas where the workload has its current number of replicas
 */
public record Scale(JsonPointer specReplicas, JsonPointer statusReplicas) {
  public static final String NAME = "scale";

  static final Scale DEFAULT =
      new Scale(JsonPointer.compile("/spec/replicas"), JsonPointer.compile("/status/replicas"));

  private static final int DEFAULT_REPLICAS = 1;
  private static final List<String> COPIED_METADATA =
      List.of("name", "namespace", "uid", "resourceVersion", "creationTimestamp");

  /**
   * Parses the scale subresource of a CustomResourceDefinition, which has paths such as {@code
   * .spec.replicas}.
   */
  public static Scale of(JsonNode subresource) {
    return new Scale(
        pointer(subresource, "specReplicasPath", DEFAULT.specReplicas),
        pointer(subresource, "statusReplicasPath", DEFAULT.statusReplicas));
  }

  private static JsonPointer pointer(JsonNode subresource, String field, JsonPointer fallback) {
    String path = subresource.path(field).asText();
    return path.isEmpty() ? fallback : JsonPointer.compile(path.replace('.', '/'));
  }

  /** Returns the {@code Scale} object of a workload. */
  public ObjectNode toScale(JsonNode workload) {
    ObjectNode scale = Json.object().put("kind", "Scale").put("apiVersion", "autoscaling/v1");
    ObjectNode metadata = scale.putObject("metadata");
    metadata.setAll((ObjectNode) workload.path("metadata"));
    metadata.retain(COPIED_METADATA);
    scale.putObject("spec").put("replicas", workload.at(specReplicas).asInt(DEFAULT_REPLICAS));
    ObjectNode status =
        scale.putObject("status").put("replicas", workload.at(statusReplicas).asInt());
    String selector =
        workload.at("/spec/selector/matchLabels").properties().stream()
            .map(label -> label.getKey() + "=" + label.getValue().asText())
            .collect(Collectors.joining(","));
    if (!selector.isEmpty()) {
      status.put("selector", selector);
    }
    return scale;
  }

  /**
   * Returns a copy of a workload with the replicas that a client has set in a {@code Scale}.
   *
   * @param scale an object as {@link #toScale} returns it
   * @throws ApiException if the number of replicas is invalid
   */
  public ObjectNode withReplicas(ObjectKey key, JsonNode workload, JsonNode scale) {
    JsonNode replicas = scale.path("spec").path("replicas");
    boolean isValid = replicas.isMissingNode() || (replicas.isInt() && replicas.intValue() >= 0);
    if (!isValid) {
      throw ApiException.invalid(
          key,
          List.of(
              StatusCause.invalid(
                  "spec.replicas", replicas.asText(), "must be greater than or equal to 0")));
    }
    ObjectNode changed = workload.deepCopy();
    changed
        .withObject(specReplicas.head())
        .put(specReplicas.last().getMatchingProperty(), replicas.asInt());
    // Copy the client's UID and resource version, so that the write checks them.
    for (String precondition : List.of("uid", "resourceVersion")) {
      String given = Json.metadata(scale, precondition);
      if (!given.isEmpty()) {
        changed.withObject("/metadata").put(precondition, given);
      }
    }
    return changed;
  }
}
