package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.PODS;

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
 * The nodes of a {@link FakeCluster}: schedules and starts pods, and evicts the pods of lost nodes.
 * Any thread may mark a node as lost or removed. The other methods run under the server's lock.
 */
final class FakeNodes {
  private static final int NODE_COUNT = 10;
  private static final String HOSTNAME_LABEL = "kubernetes.io/hostname";

  /** How long a pod stays on an unreachable node before Kubernetes deletes it, by default. */
  private static final Duration UNREACHABLE_TOLERATION = Duration.ofMinutes(5);

  /**
   * Keeps a deleted pod of a lost node Terminating. A real pod waits for its kubelet to confirm the
   * deletion, but the in-memory server has no graceful deletion.
   */
  private static final String KUBELET_FINALIZER = "testkit.csihealth.github.io/kubelet";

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

  /** Gives a PV node affinity for a single node. */
  static void pin(ObjectNode volume, String node) {
    ObjectNode term = volume.withArray("/spec/nodeAffinity/required/nodeSelectorTerms").addObject();
    ObjectNode expression = term.putArray("matchExpressions").addObject();
    expression.put("key", HOSTNAME_LABEL).put("operator", "In").putArray("values").add(node);
  }

  /**
   * Returns the node that the affinity of a PV names, if it has the form that {@link #pin} writes.
   */
  private static Optional<String> pinnedNode(JsonNode volume) {
    JsonNode expression =
        volume.at("/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0");
    if (!expression.path("key").asText().equals(HOSTNAME_LABEL)) {
      return Optional.empty();
    }
    return Optional.of(expression.at("/values/0").asText());
  }

  /** Returns how many nodes are lost. A lost node never comes back. */
  int lostCount() {
    return lostSince.size();
  }

  boolean isOnALostNode(JsonNode volume) {
    return pinnedNode(volume).filter(lostSince::containsKey).isPresent();
  }

  /**
   * Returns the node that the pod runs on or would be scheduled to, or empty if that node is lost.
   */
  Optional<String> nodeFor(Pod pod) {
    String node = pod.nodeName();
    if (node.isEmpty()) {
      node = nodeOfVolumes(pod).orElse(defaultNodeFor(pod));
    }
    return lostSince.containsKey(node) ? Optional.empty() : Optional.of(node);
  }

  /**
   * Spreads pods over the nodes by their names. A new node replaces each lost node: node-13
   * replaces node-3, and node-23 replaces node-13.
   */
  private String defaultNodeFor(Pod pod) {
    int number = Math.floorMod(pod.name().hashCode(), NODE_COUNT);
    while (lostSince.containsKey("node-" + number)) {
      number += NODE_COUNT;
    }
    return "node-" + number;
  }

  /** Returns the node of the pod's first local volume. */
  private Optional<String> nodeOfVolumes(Pod pod) {
    return FakeObjects.claimsOf(pod).stream()
        .flatMap(claim -> objects.get(CLAIMS, pod.namespace(), claim).stream())
        .flatMap(claim -> objects.volumeOf(claim).stream())
        .flatMap(volume -> pinnedNode(volume).stream())
        .findFirst();
  }

  /** Starts each pending pod whose PVCs are usable, unless its node is lost. */
  void startPods() {
    for (ObjectNode json : server.storedObjects(PODS)) {
      if (!isPending(json) || FakeObjects.isTerminating(json)) {
        continue;
      }
      Pod pod = Pod.fromTree(json);
      if (FakeObjects.claimsOf(pod).stream().allMatch(claim -> isUsable(pod.namespace(), claim))) {
        nodeFor(pod).ifPresent(node -> start(json, node));
      }
    }
  }

  private static boolean isPending(JsonNode pod) {
    String phase = pod.at("/status/phase").asText();
    return phase.isEmpty() || phase.equals("Pending");
  }

  private boolean isUsable(String namespace, String claimName) {
    Optional<JsonNode> claim = objects.get(CLAIMS, namespace, claimName);
    return claim.isPresent()
        && claim.get().at("/status/phase").asText().equals("Bound")
        && !FakeObjects.isTerminating(claim.get());
  }

  private void start(ObjectNode pod, String node) {
    objects.patch(PODS, pod, "spec", Map.of("nodeName", node));
    var ready = List.of(Map.of("type", "Ready", "status", "True"));
    objects.patch(PODS, pod, "status", Map.of("phase", "Running", "conditions", ready));
  }

  void disruptPodsOfLostNodes() {
    for (ObjectNode pod : server.storedObjects(PODS)) {
      String node = pod.at("/spec/nodeName").asText();
      Instant since = lostSince.get(node);
      if (removed.contains(node)) {
        objects.removeFinalizer(PODS, pod, KUBELET_FINALIZER);
        objects.delete(PODS, pod);
      } else if (since != null && !FakeObjects.isTerminating(pod)) {
        disrupt(pod, since);
      }
    }
  }

  /** Marks a pod of a lost node as unready, and deletes the pod once its toleration has expired. */
  private void disrupt(ObjectNode pod, Instant since) {
    objects.addFinalizer(PODS, pod, KUBELET_FINALIZER);
    var unready =
        Map.of("type", "Ready", "status", "False", "lastTransitionTime", since.toString());
    if (server.clock().instant().isBefore(since.plus(UNREACHABLE_TOLERATION))) {
      objects.patch(PODS, pod, "status", Map.of("conditions", List.of(unready)));
      return;
    }
    var disruptionTarget =
        Map.of("type", "DisruptionTarget", "status", "True", "reason", "DeletionByTaintManager");
    objects.patch(PODS, pod, "status", Map.of("conditions", List.of(unready, disruptionTarget)));
    objects.delete(PODS, pod);
  }
}
