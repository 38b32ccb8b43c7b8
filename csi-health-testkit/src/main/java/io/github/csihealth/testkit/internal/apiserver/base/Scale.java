package io.github.csihealth.testkit.internal.apiserver.base;

import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;
import static io.github.csihealth.testkit.internal.JsonTrees.properties;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.stream.Collectors;

/**
 * How the scale subresource shows a workload, and changes it.
 *
 * @param wanted where the workload says how many replicas it is to have
 * @param actual where it says how many it has
 */
public record Scale(JsonPointer wanted, JsonPointer actual) {
  public static final String NAME = "scale";

  static final Scale USUAL =
      new Scale(JsonPointer.compile("/spec/replicas"), JsonPointer.compile("/status/replicas"));

  private static final List<String> METADATA =
      List.of("name", "namespace", "uid", "resourceVersion", "creationTimestamp");

  /** As a CustomResourceDefinition says it, with paths such as {@code .spec.replicas}. */
  public static Scale of(JsonNode subresource) {
    return new Scale(
        pointer(subresource, "specReplicasPath", USUAL.wanted),
        pointer(subresource, "statusReplicasPath", USUAL.actual));
  }

  private static JsonPointer pointer(JsonNode subresource, String field, JsonPointer usual) {
    String path = subresource.path(field).asText();
    return path.isEmpty() ? usual : JsonPointer.compile(path.replace('.', '/'));
  }

  /** The object that clients see. */
  public ObjectNode show(JsonNode workload) {
    ObjectNode scale = Json.object().put("kind", "Scale").put("apiVersion", "autoscaling/v1");
    ObjectNode metadata = scale.putObject("metadata");
    metadata.setAll((ObjectNode) workload.path("metadata"));
    metadata.retain(METADATA);
    scale.putObject("spec").put("replicas", workload.at(wanted).asInt(1));
    ObjectNode status = scale.putObject("status").put("replicas", workload.at(actual).asInt());
    String selector =
        properties(workload.at("/spec/selector/matchLabels")).stream()
            .map(label -> label.getKey() + "=" + label.getValue().asText())
            .collect(Collectors.joining(","));
    if (!selector.isEmpty()) {
      status.put("selector", selector);
    }
    return scale;
  }

  /**
   * Returns a copy of a workload with the replicas that a client wants.
   *
   * @param scale an object as {@link #show} returns it
   * @throws ApiException if their number is not valid
   */
  public ObjectNode set(ObjectKey key, JsonNode workload, JsonNode scale) {
    JsonNode replicas = scale.path("spec").path("replicas");
    if (!replicas.isMissingNode() && (!replicas.isInt() || replicas.intValue() < 0)) {
      throw ApiException.invalid(
          key,
          List.of(
              StatusCause.invalid(
                  "spec.replicas", replicas.asText(), "must be greater than or equal to 0")));
    }
    ObjectNode changed = workload.deepCopy();
    objectAt(changed, wanted.head().toString())
        .put(wanted.last().getMatchingProperty(), replicas.asInt());
    for (String precondition : List.of("uid", "resourceVersion")) {
      String given = Json.metadata(scale, precondition);
      if (!given.isEmpty()) {
        objectAt(changed, "/metadata").put(precondition, given);
      }
    }
    return changed;
  }
}
