package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** How the controllers of a {@link FakeCluster} read and change PVCs, PVs and pods. */
record FakeObjects(InMemoryApiServer server) {
  static final String CLAIMS = "persistentvolumeclaims";
  static final String VOLUMES = "persistentvolumes";
  static final String PODS = "pods";

  static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  Optional<JsonNode> get(String resource, String namespace, String name) {
    return server.get(resource, namespace, name).map(Json::parse);
  }

  List<Pod> podsUsing(JsonNode claim) {
    return server.trees(PODS).stream()
        .map(Pod::fromTree)
        .filter(pod -> pod.namespace().equals(Json.metadata(claim, "namespace")))
        .filter(pod -> claimsOf(pod).contains(Json.metadata(claim, "name")))
        .toList();
  }

  static List<String> claimsOf(Pod pod) {
    return pod.volumes().stream()
        .map(Pod.Volume::claimName)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  void setFinalizer(String resource, ObjectNode object, String finalizer, boolean isPresent) {
    List<String> finalizers =
        Json.elements(object.at("/metadata/finalizers"))
            .map(JsonNode::asText)
            .collect(Collectors.toList());
    if (finalizers.contains(finalizer) == isPresent) {
      return;
    }
    if (isPresent) {
      finalizers.add(finalizer);
    } else {
      finalizers.remove(finalizer);
    }
    patch(resource, object, "metadata", Map.of("finalizers", finalizers));
  }

  /** Merges fields into the {@code metadata}, the {@code spec} or the {@code status}. */
  void patch(String resource, ObjectNode object, String part, Map<String, ?> fields) {
    String namespace = Json.metadata(object, "namespace");
    String path =
        "/api/v1/%s%s/%s%s"
            .formatted(
                namespace.isEmpty() ? "" : "namespaces/" + namespace + "/",
                resource,
                Json.metadata(object, "name"),
                part.equals("status") ? "/status" : "");
    Reply.Answer answer =
        server.sendDirectly(
            "PATCH",
            path,
            "application/merge-patch+json",
            Json.write(Json.tree(Map.of(part, fields))));
    checkState(answer.code() == 200, "%s: %s", path, answer.text());
  }

  void delete(String resource, JsonNode object) {
    server.delete(resource, Json.metadata(object, "namespace"), Json.metadata(object, "name"));
  }
}
