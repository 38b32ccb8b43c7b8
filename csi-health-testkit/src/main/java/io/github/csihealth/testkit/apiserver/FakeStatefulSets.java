package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.PODS;
import static io.github.csihealth.testkit.internal.JsonTrees.arrayAt;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.LinkedHashSet;

/** The StatefulSet controller of a {@link FakeCluster}. */
record FakeStatefulSets(InMemoryApiServer server) {

  /** One round, in which no request comes in between. */
  void sync() {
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
      boolean isOrdered = set.at("/spec/podManagementPolicy").asText().equals("OrderedReady");
      for (String name : wanted) {
        createReplica(set, name);
        if (isOrdered && !isReady(Json.metadata(set, "namespace"), name)) {
          break;
        }
      }
    }
  }

  private boolean isReady(String namespace, String name) {
    JsonNode pod = Json.parse(server.get(PODS, namespace, name).orElseThrow());
    for (JsonNode condition : pod.at("/status/conditions")) {
      if (condition.path("type").asText().equals("Ready")) {
        return condition.path("status").asText().equals("True")
            && !pod.path("metadata").has("deletionTimestamp");
      }
    }
    return false;
  }

  private void createReplica(ObjectNode set, String name) {
    String namespace = Json.metadata(set, "namespace");
    ObjectNode pod = instance(set.at("/spec/template"), "Pod", namespace, name);
    objectAt(pod, "/metadata/labels").put("statefulset.kubernetes.io/pod-name", name);
    arrayAt(pod, "/metadata/ownerReferences")
        .addObject()
        .put("apiVersion", "apps/v1")
        .put("kind", "StatefulSet")
        .put("name", Json.metadata(set, "name"))
        .put("uid", Json.metadata(set, "uid"))
        .put("controller", true);
    for (JsonNode template : set.at("/spec/volumeClaimTemplates")) {
      String claim = Json.metadata(template, "name") + "-" + name;
      arrayAt(pod, "/spec/volumes")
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
    object.put("kind", kind);
    objectAt(object, "/metadata").put("namespace", namespace).put("name", name);
    return object;
  }
}
