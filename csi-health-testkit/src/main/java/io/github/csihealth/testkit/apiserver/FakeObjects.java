package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.internal.apiserver.base.ObjectKey.NO_NAMESPACE;
import static java.net.HttpURLConnection.HTTP_OK;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reads and changes PVCs, PVs and pods for the controllers of a {@link FakeCluster}. */
record FakeObjects(InMemoryApiServer server) {
  static final String CLAIMS = "persistentvolumeclaims";
  static final String VOLUMES = "persistentvolumes";
  static final String PODS = "pods";
  static final String STATEFUL_SETS = "statefulsets.apps";

  static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  /** Returns the stored tree of an object, which the caller must not modify. */
  Optional<JsonNode> get(String resource, String namespace, String name) {
    return server.storedObject(resource, namespace, name).map(JsonNode.class::cast);
  }

  static String volumeNameOf(JsonNode claim) {
    return claim.at("/spec/volumeName").asText();
  }

  /** Returns the stored tree of the PV that a PVC names, which the caller must not modify. */
  Optional<ObjectNode> volumeOf(JsonNode claim) {
    return server.storedObject(VOLUMES, NO_NAMESPACE, volumeNameOf(claim));
  }

  List<Pod> podsUsing(JsonNode claim) {
    return server.storedObjects(PODS).stream()
        .map(Pod::fromTree)
        .filter(pod -> pod.namespace().equals(Json.metadata(claim, "namespace")))
        .filter(pod -> claimsOf(pod).contains(Json.metadata(claim, "name")))
        .toList();
  }

  /** Returns the names of the pod's PVCs. */
  static List<String> claimsOf(Pod pod) {
    return pod.volumes().stream()
        .map(Pod.Volume::claimName)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  void addFinalizer(String resource, ObjectNode object, String finalizer) {
    List<String> finalizers = copyFinalizers(object);
    if (!finalizers.contains(finalizer)) {
      finalizers.add(finalizer);
      patch(resource, object, "metadata", Map.of("finalizers", finalizers));
    }
  }

  void removeFinalizer(String resource, ObjectNode object, String finalizer) {
    List<String> finalizers = copyFinalizers(object);
    if (finalizers.remove(finalizer)) {
      patch(resource, object, "metadata", Map.of("finalizers", finalizers));
    }
  }

  private static List<String> copyFinalizers(ObjectNode object) {
    return Json.elements(object.at("/metadata/finalizers"))
        .map(JsonNode::asText)
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /** Merges fields into the {@code metadata}, the {@code spec} or the {@code status}. */
  void patch(String resource, ObjectNode object, String part, Map<String, ?> fields) {
    String path = pathOf(resource, object);
    if (part.equals("status")) {
      path += "/status";
    }
    Reply.Answer answer =
        server.sendDirectly(
            "PATCH",
            path,
            "application/merge-patch+json",
            Json.write(Json.tree(Map.of(part, fields))));
    checkState(answer.code() == HTTP_OK, "%s: %s", path, answer.text());
  }

  private static String pathOf(String resource, ObjectNode object) {
    String namespace = Json.metadata(object, "namespace");
    String scope = namespace.isEmpty() ? "" : "namespaces/" + namespace + "/";
    return "/api/v1/" + scope + resource + "/" + Json.metadata(object, "name");
  }

  void delete(String resource, JsonNode object) {
    server.delete(resource, Json.metadata(object, "namespace"), Json.metadata(object, "name"));
  }
}
