package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.PODS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.VOLUMES;
import static io.github.csihealth.testkit.internal.JsonTrees.arrayAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Pod;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The scheduler and the kubelets of a {@link FakeCluster}, and what happens when a node is lost.
 */
final class FakeNodes {
  private static final int NODES = 10;
  private static final Duration UNREACHABLE_TOLERATION = Duration.ofMinutes(5);

  /** The in-memory server has no graceful deletion, so this stands for the missing kubelet. */
  private static final String KUBELET = "testkit.csihealth.github.io/kubelet";

  private final InMemoryApiServer server;
  private final FakeObjects objects;
  private final Map<String, Instant> lostSince = new ConcurrentHashMap<>();
  private final Set<String> removed = ConcurrentHashMap.newKeySet();

  FakeNodes(InMemoryApiServer server) {
    this.server = server;
    objects = new FakeObjects(server);
  }

  void lose(String node) {
    lostSince.putIfAbsent(node, server.clock().instant().truncatedTo(ChronoUnit.SECONDS));
  }

  void remove(String node) {
    lose(node);
    removed.add(node);
  }

  static void pin(ObjectNode volume, String node) {
    ObjectNode term = arrayAt(volume, "/spec/nodeAffinity/required/nodeSelectorTerms").addObject();
    ObjectNode expression = term.putArray("matchExpressions").addObject();
    expression
        .put("key", "kubernetes.io/hostname")
        .put("operator", "In")
        .putArray("values")
        .add(node);
  }

  private static Optional<String> pinnedNode(JsonNode volume) {
    JsonNode expression =
        volume.at("/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0");
    return Optional.of(expression.at("/values/0").asText())
        .filter(node -> expression.path("key").asText().equals("kubernetes.io/hostname"));
  }

  boolean isOnALostNode(JsonNode volume) {
    return pinnedNode(volume).filter(lostSince::containsKey).isPresent();
  }

  /** The node that the pod runs on, or can. Each lost node has a successor with a higher number. */
  Optional<String> nodeFor(Pod pod) {
    int number = Math.floorMod(pod.name().hashCode(), NODES);
    while (lostSince.containsKey("node-" + number)) {
      number += NODES;
    }
    String node =
        pod.nodeName().isEmpty() ? nodeOfVolumes(pod).orElse("node-" + number) : pod.nodeName();
    return lostSince.containsKey(node) ? Optional.empty() : Optional.of(node);
  }

  private Optional<String> nodeOfVolumes(Pod pod) {
    return FakeObjects.claimsOf(pod).stream()
        .flatMap(claim -> objects.get(CLAIMS, pod.namespace(), claim).stream())
        .flatMap(claim -> objects.get(VOLUMES, "", claim.at("/spec/volumeName").asText()).stream())
        .flatMap(volume -> pinnedNode(volume).stream())
        .findFirst();
  }

  void startPods() {
    for (ObjectNode json : server.trees(PODS)) {
      String phase = json.at("/status/phase").asText();
      if ((phase.isEmpty() || phase.equals("Pending")) && !FakeObjects.isTerminating(json)) {
        Pod pod = Pod.fromTree(json);
        if (FakeObjects.claimsOf(pod).stream()
            .allMatch(claim -> isUsable(pod.namespace(), claim))) {
          nodeFor(pod).ifPresent(node -> start(json, node));
        }
      }
    }
  }

  private boolean isUsable(String namespace, String claim) {
    return objects
        .get(CLAIMS, namespace, claim)
        .filter(
            json ->
                json.at("/status/phase").asText().equals("Bound")
                    && !FakeObjects.isTerminating(json))
        .isPresent();
  }

  private void start(ObjectNode pod, String node) {
    objects.patch(PODS, pod, "spec", Map.of("nodeName", node));
    var ready = List.of(Map.of("type", "Ready", "status", "True"));
    objects.patch(PODS, pod, "status", Map.of("phase", "Running", "conditions", ready));
  }

  void disruptPodsOfLostNodes() {
    for (ObjectNode pod : server.trees(PODS)) {
      String node = pod.at("/spec/nodeName").asText();
      Instant since = lostSince.get(node);
      if (removed.contains(node)) {
        objects.setFinalizer(PODS, pod, KUBELET, false);
        objects.delete(PODS, pod);
      } else if (since != null && !FakeObjects.isTerminating(pod)) {
        disrupt(pod, since);
      }
    }
  }

  private void disrupt(ObjectNode pod, Instant since) {
    objects.setFinalizer(PODS, pod, KUBELET, true);
    var unready =
        Map.of("type", "Ready", "status", "False", "lastTransitionTime", since.toString());
    if (server.clock().instant().isBefore(since.plus(UNREACHABLE_TOLERATION))) {
      objects.patch(PODS, pod, "status", Map.of("conditions", List.of(unready)));
      return;
    }
    var target =
        Map.of("type", "DisruptionTarget", "status", "True", "reason", "DeletionByTaintManager");
    objects.patch(PODS, pod, "status", Map.of("conditions", List.of(unready, target)));
    objects.delete(PODS, pod);
  }
}
