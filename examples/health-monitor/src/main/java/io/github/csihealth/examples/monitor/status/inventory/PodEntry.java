package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * The part of a pod that {@code status} keeps.
 *
 * @param workload such as {@code Deployment/web}; empty for a bare pod
 * @param isFinished whether it has completed and is not terminating, so that nothing maintains its
 *     health
 * @param waitingSince present while it is on a node that has yet to mount its volumes; the far
 *     future if the time is not known
 * @param gracePeriodEnd present while it is terminating, until the kubelet has released it
 * @param isNodeAgent whether it is a node agent that is Ready
 * @param runsUpstreamSidecar whether it is running, and has a container with the upstream sidecar
 */
public record PodEntry(
    Pod pod,
    String workload,
    boolean isFinished,
    boolean hasMounts,
    Optional<Instant> waitingSince,
    Optional<Instant> gracePeriodEnd,
    boolean isNodeAgent,
    boolean runsUpstreamSidecar) {

  public static final String NODE_AGENTS = "app.kubernetes.io/name=csi-health-node";
  private static final LabelSelector IS_NODE_AGENT = LabelSelector.parse(NODE_AGENTS);

  static PodEntry of(JsonNode json) {
    Pod pod = Pod.fromTree(json);
    boolean hasMounts = Pod.hasMountedVolumes(json);
    boolean isWaiting =
        !hasMounts
            && !pod.nodeName().isEmpty()
            && !json.path("metadata").hasNonNull("deletionTimestamp");
    Optional<Instant> gracePeriodEnd =
        gracePeriodEndOf(json).filter(end -> !pod.nodeName().isEmpty());
    return new PodEntry(
        pod,
        workloadOf(json, pod).intern(),
        Set.of("Succeeded", "Failed").contains(json.at("/status/phase").asText())
            && gracePeriodEnd.isEmpty(),
        hasMounts,
        isWaiting ? Optional.of(withoutSandboxSince(json)) : Optional.empty(),
        gracePeriodEnd,
        IS_NODE_AGENT.matches(pod.labels())
            && pod.isRunning()
            && conditionOf(json, "Ready").path("status").asText().equals("True"),
        pod.isRunning() && UpstreamSidecar.runsIn(json));
  }

  /** A Deployment names its ReplicaSets after itself and the hash of the pod template. */
  private static String workloadOf(JsonNode json, Pod pod) {
    for (JsonNode owner : json.at("/metadata/ownerReferences")) {
      if (owner.path("controller").asBoolean()) {
        String kind = owner.path("kind").asText();
        String name = owner.path("name").asText();
        String suffix = "-" + pod.labels().getOrDefault("pod-template-hash", "");
        return kind.equals("ReplicaSet") && name.endsWith(suffix)
            ? "Deployment/" + name.substring(0, name.length() - suffix.length())
            : kind + "/" + name;
      }
    }
    return "";
  }

  /**
   * Returns when the grace period of a terminating pod ends. The kubelet sets the period to 0 when
   * it is done; then only finalizers hold the pod.
   */
  private static Optional<Instant> gracePeriodEndOf(JsonNode json) {
    JsonNode metadata = json.path("metadata");
    if (!metadata.hasNonNull("deletionTimestamp")
        || metadata.path("deletionGracePeriodSeconds").asLong(1) == 0) {
      return Optional.empty();
    }
    try {
      return Optional.of(Instant.parse(metadata.path("deletionTimestamp").asText()));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  private static Instant withoutSandboxSince(JsonNode json) {
    JsonNode sandbox = conditionOf(json, "PodReadyToStartContainers");
    try {
      return sandbox.isMissingNode()
          ? Instant.MAX
          : Instant.parse(
              sandbox.path("lastTransitionTime").asText(json.at("/status/startTime").asText()));
    } catch (DateTimeException e) {
      return Instant.MAX;
    }
  }

  private static JsonNode conditionOf(JsonNode json, String type) {
    return Streams.stream(json.at("/status/conditions"))
        .filter(condition -> condition.path("type").asText().equals(type))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }
}
