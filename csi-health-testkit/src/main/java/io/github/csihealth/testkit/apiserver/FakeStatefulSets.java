package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Streams;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** One round each of the controllers of a {@link FakeCluster}. No request comes in between. */
record FakeWorkloads(InMemoryApiServer server) {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String PODS = "pods";
  private static final String PROTECTION = "kubernetes.io/pvc-protection";

  void bindClaims() {
    for (ObjectNode claim : server.trees(CLAIMS)) {
      List<String> finalizers =
          Streams.stream(claim.at("/metadata/finalizers"))
              .map(JsonNode::asText)
              .collect(Collectors.toList());
      if (isTerminating(claim)) {
        if (!isUsed(claim) && finalizers.remove(PROTECTION)) {
          patch(CLAIMS, claim, "", Map.of("metadata", Map.of("finalizers", finalizers)));
        }
      } else if (claim.at("/spec/volumeName").asText().isEmpty()) {
        finalizers.remove(PROTECTION);
        finalizers.add(PROTECTION);
        patch(
            CLAIMS,
            claim,
            "",
            Map.of(
                "metadata",
                Map.of("finalizers", finalizers),
                "spec",
                Map.of("volumeName", provision(claim))));
        patch(CLAIMS, claim, "/status", Map.of("status", Map.of("phase", "Bound")));
      }
    }
  }

  private String provision(ObjectNode claim) {
    String name = "pvc-" + Json.metadata(claim, "uid");
    ObjectNode volume =
        new VolumeObjects(
                Json.metadata(claim, "namespace"),
                Json.metadata(claim, "name"),
                Json.metadata(claim, "uid"))
            .volume(name, FakeCluster.DRIVER, name, "Bound");
    ObjectNode spec = volume.withObject("/spec").put("persistentVolumeReclaimPolicy", "Delete");
    spec.set("accessModes", claim.path("spec").get("accessModes"));
    spec.set("capacity", claim.at("/spec/resources").get("requests"));
    server.create(Json.write(volume));
    return name;
  }

  private boolean isUsed(ObjectNode claim) {
    return server.trees(PODS).stream()
        .map(Pod::fromTree)
        .filter(
            pod ->
                pod.namespace().equals(Json.metadata(claim, "namespace"))
                    && !pod.nodeName().isEmpty())
        .flatMap(pod -> pod.volumes().stream())
        .anyMatch(volume -> volume.claimName().equals(Json.metadata(claim, "name")));
  }

  void startPods() {
    for (ObjectNode json : server.trees(PODS)) {
      Pod pod = Pod.fromTree(json);
      String phase = json.at("/status/phase").asText();
      if ((phase.isEmpty() || phase.equals("Pending"))
          && !isTerminating(json)
          && pod.volumes().stream()
              .allMatch(volume -> isUsable(pod.namespace(), volume.claimName()))) {
        if (pod.nodeName().isEmpty()) {
          patch(
              PODS,
              json,
              "",
              Map.of(
                  "spec", Map.of("nodeName", "node-" + Math.floorMod(pod.name().hashCode(), 10))));
        }
        var ready = List.of(Map.of("type", "Ready", "status", "True"));
        patch(
            PODS,
            json,
            "/status",
            Map.of("status", Map.of("phase", "Running", "conditions", ready)));
      }
    }
  }

  private boolean isUsable(String namespace, String claim) {
    return claim.isEmpty()
        || server
            .get(CLAIMS, namespace, claim)
            .map(Json::parse)
            .filter(
                json -> json.at("/status/phase").asText().equals("Bound") && !isTerminating(json))
            .isPresent();
  }

  void runStatefulSets() {
    for (ObjectNode set : server.trees("statefulsets")) {
      long first = set.at("/spec/ordinals/start").asLong(0);
      var wanted = new LinkedHashSet<String>();
      for (long i = 0; i < set.at("/spec/replicas").asLong(1); i++) {
        wanted.add(Json.metadata(set, "name") + "-" + (first + i));
      }
      for (ObjectNode pod : server.trees(PODS)) {
        if (pod.at("/metadata/ownerReferences")
                .findValuesAsText("uid")
                .contains(Json.metadata(set, "uid"))
            && !wanted.contains(Json.metadata(pod, "name"))) {
          server.delete(PODS, Json.metadata(pod, "namespace"), Json.metadata(pod, "name"));
        }
      }
      wanted.forEach(name -> createReplica(set, name));
    }
  }

  private void createReplica(ObjectNode set, String name) {
    String namespace = Json.metadata(set, "namespace");
    ObjectNode pod = instance(set.at("/spec/template"), "Pod", namespace, name);
    pod.withArray("/metadata/ownerReferences")
        .addObject()
        .put("apiVersion", "apps/v1")
        .put("kind", "StatefulSet")
        .put("name", Json.metadata(set, "name"))
        .put("uid", Json.metadata(set, "uid"))
        .put("controller", true);
    for (JsonNode template : set.at("/spec/volumeClaimTemplates")) {
      String claim = Json.metadata(template, "name") + "-" + name;
      pod.withArray("/spec/volumes")
          .addObject()
          .put("name", Json.metadata(template, "name"))
          .putObject("persistentVolumeClaim")
          .put("claimName", claim);
      if (server.get(CLAIMS, namespace, claim).isEmpty()) {
        server.create(Json.write(instance(template, "PersistentVolumeClaim", namespace, claim)));
      }
    }
    if (server.get(PODS, namespace, name).isEmpty()) {
      server.create(Json.write(pod));
    }
  }

  private static ObjectNode instance(
      JsonNode template, String kind, String namespace, String name) {
    ObjectNode object = template.isObject() ? template.deepCopy() : Json.object();
    object.put("kind", kind).withObject("/metadata").put("namespace", namespace).put("name", name);
    return object;
  }

  private static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  private void patch(String resource, ObjectNode object, String subresource, Map<String, ?> patch) {
    String path =
        "/api/v1/namespaces/%s/%s/%s%s"
            .formatted(
                Json.metadata(object, "namespace"),
                resource,
                Json.metadata(object, "name"),
                subresource);
    Reply.Answer answer =
        server.sendDirectly(
            "PATCH", path, "application/merge-patch+json", Json.write(Json.tree(patch)));
    checkState(answer.code() == 200, "%s: %s", path, answer.text());
  }
}
