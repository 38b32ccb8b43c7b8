package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.PODS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.STATEFUL_SETS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.Owners;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The StatefulSet controller of a {@link FakeCluster}. */
final class FakeStatefulSets {
  private static final long DEFAULT_REPLICAS = 1;

  private final InMemoryApiServer server;
  private final FakeObjects objects;
  private final ClaimRetention retention;

  FakeStatefulSets(InMemoryApiServer server) {
    this.server = server;
    objects = new FakeObjects(server);
    retention = new ClaimRetention(server);
  }

  /** Reconciles each StatefulSet once. The caller holds the server's lock. */
  void sync() {
    for (ObjectNode set : server.storedObjects(STATEFUL_SETS)) {
      if (!FakeObjects.isTerminating(set)) {
        Set<String> podNames = desiredPodNames(set);
        adoptOrphans(set, podNames);
        createReplicas(set, podNames);
        syncExistingPods(set, podNames);
      }
    }
  }

  static Set<String> desiredPodNames(ObjectNode set) {
    long firstOrdinal = set.at("/spec/ordinals/start").asLong();
    var names = new LinkedHashSet<String>();
    for (long i = 0; i < set.at("/spec/replicas").asLong(DEFAULT_REPLICAS); i++) {
      names.add(Json.metadata(set, "name") + "-" + (firstOrdinal + i));
    }
    return names;
  }

  /** Becomes the owner of each replica that has none, if the selector's labels match it. */
  private void adoptOrphans(ObjectNode set, Set<String> podNames) {
    JsonNode selector = set.at("/spec/selector/matchLabels");
    for (String name : podNames) {
      server
          .storedObject(PODS, Json.metadata(set, "namespace"), name)
          .filter(pod -> Owners.of(pod).isEmpty() && hasLabels(pod, selector))
          .ifPresent(pod ->
              objects.patch(
                  PODS,
                  pod,
                  "metadata",
                  Map.of("ownerReferences", List.of(Owners.referenceTo(set)))));
    }
  }

  private static boolean hasLabels(ObjectNode pod, JsonNode labels) {
    return !labels.isEmpty()
        && labels.properties().stream()
            .allMatch(
                label -> pod.at("/metadata/labels").path(label.getKey()).equals(label.getValue()));
  }

  /** Applies the retention policy to the PVCs of each pod, and deletes the surplus pods. */
  private void syncExistingPods(ObjectNode set, Set<String> desiredNames) {
    for (ObjectNode pod : server.storedObjects(PODS)) {
      if (Owners.isOwnedBy(pod, set)) {
        boolean isSurplus = !desiredNames.contains(Json.metadata(pod, "name"));
        retention.updateOwners(set, pod, isSurplus);
        if (isSurplus) {
          objects.delete(PODS, pod);
        }
      }
    }
  }

  private void createReplicas(ObjectNode set, Set<String> podNames) {
    boolean isOrdered = set.at("/spec/podManagementPolicy").asText().equals("OrderedReady");
    for (String name : podNames) {
      createReplicaIfMissing(set, name);
      if (isOrdered && !isReady(Json.metadata(set, "namespace"), name)) {
        break;
      }
    }
  }

  private boolean isReady(String namespace, String name) {
    JsonNode pod = objects.get(PODS, namespace, name).orElse(MissingNode.getInstance());
    for (JsonNode condition : pod.at("/status/conditions")) {
      if (condition.path("type").asText().equals("Ready")) {
        return condition.path("status").asText().equals("True") && !FakeObjects.isTerminating(pod);
      }
    }
    return false;
  }

  /**
   * Creates the pod of a replica and its PVCs, each only if it does not exist. As in Kubernetes,
   * the pod is not created while one of its PVCs is Terminating.
   */
  private void createReplicaIfMissing(ObjectNode set, String name) {
    String namespace = Json.metadata(set, "namespace");
    ObjectNode pod = fromTemplate(set.at("/spec/template"), "Pod", namespace, name);
    pod.withObject("/metadata/labels").put("statefulset.kubernetes.io/pod-name", name);
    pod.withArray("/metadata/ownerReferences").add(Owners.referenceTo(set));
    boolean hasTerminatingClaim = false;
    for (JsonNode template : set.at("/spec/volumeClaimTemplates")) {
      String claim = Json.metadata(template, "name") + "-" + name;
      pod.withArray("/spec/volumes")
          .addObject()
          .put("name", Json.metadata(template, "name"))
          .putObject("persistentVolumeClaim")
          .put("claimName", claim);
      Optional<JsonNode> existing = objects.get(CLAIMS, namespace, claim);
      if (existing.isEmpty()) {
        server.create(
            Json.write(fromTemplate(template, "PersistentVolumeClaim", namespace, claim)));
      } else if (FakeObjects.isTerminating(existing.get())) {
        hasTerminatingClaim = true;
      }
    }
    if (!hasTerminatingClaim && server.get(PODS, namespace, name).isEmpty()) {
      server.create(Json.write(pod));
    }
  }

  private static ObjectNode fromTemplate(
      JsonNode template, String kind, String namespace, String name) {
    ObjectNode object = template.isObject() ? template.deepCopy() : Json.object();
    object.put("kind", kind);
    object.withObject("/metadata").put("namespace", namespace).put("name", name);
    return object;
  }
}
