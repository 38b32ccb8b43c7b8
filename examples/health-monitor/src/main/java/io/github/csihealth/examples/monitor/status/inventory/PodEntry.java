package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.examples.monitor.base.JsonFields;
import io.github.csihealth.examples.monitor.base.PodSandbox;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The part of a pod that {@code status} keeps.
 *
 * @param workload such as {@code Deployment/web}; empty for a bare pod
 * @param isFinished whether it has completed and is not terminating, so that nothing maintains its
 *     health
 * @param hasMounts whether the kubelet has mounted its volumes
 * @param isWaiting whether it is on a node that has yet to mount its volumes
 * @param waitingSince present if it is waiting, and its status says since when
 * @param sandboxChangeTime when it got its sandbox, or began to wait for one; the epoch if that is
 *     unknown
 * @param unusedVolumes the volumes that no container mounts, which the kubelet does not mount
 *     either
 * @param gracePeriodEnd present while it is terminating, until the kubelet has released it
 * @param isNodeAgent whether it is a node agent that is Ready
 * @param runsUpstreamSidecar whether it is running, and has a container with
 *     csi-external-health-monitor-controller
 */
public record PodEntry(
    Pod pod,
    String workload,
    boolean isFinished,
    boolean hasMounts,
    boolean isWaiting,
    Optional<Instant> waitingSince,
    Instant sandboxChangeTime,
    Set<String> unusedVolumes,
    Optional<Instant> gracePeriodEnd,
    boolean isNodeAgent,
    boolean runsUpstreamSidecar) {

  public static final String NODE_AGENT_SELECTOR = "app.kubernetes.io/name=csi-health-node";
  private static final LabelSelector IS_NODE_AGENT = LabelSelector.parse(NODE_AGENT_SELECTOR);

  static PodEntry of(JsonNode json) {
    Pod pod = Pod.fromTree(json);
    boolean hasMounts = Pod.hasMountedVolumes(json);
    boolean isScheduled = !pod.nodeName().isEmpty();
    boolean isDeleted = json.path("metadata").hasNonNull("deletionTimestamp");
    boolean isWaiting = isScheduled && !isDeleted && !hasMounts;
    boolean hasCompleted =
        Set.of("Succeeded", "Failed").contains(json.at("/status/phase").asText());
    Optional<Instant> gracePeriodEnd = isScheduled ? gracePeriodEndOf(json) : Optional.empty();
    Optional<Instant> sandboxChange = PodSandbox.lastChange(json);
    boolean isFinished = hasCompleted && gracePeriodEnd.isEmpty();
    Optional<Instant> waitingSince =
        isWaiting && PodSandbox.isReported(json) ? sandboxChange : Optional.empty();
    Instant sandboxChangeTime = sandboxChange.orElseGet(() -> creationOf(json));
    boolean isNodeAgent = IS_NODE_AGENT.matches(pod.labels()) && pod.isRunning() && isReady(json);
    boolean runsUpstreamSidecar = pod.isRunning() && UpstreamSidecar.runsIn(json);
    return new PodEntry(
        pod,
        workloadOf(json, pod).intern(),
        isFinished,
        hasMounts,
        isWaiting,
        waitingSince,
        sandboxChangeTime,
        unusedVolumesOf(json, pod),
        gracePeriodEnd,
        isNodeAgent,
        runsUpstreamSidecar);
  }

  /**
   * Returns the controller of a pod. For a ReplicaSet that is named {@code
   * <name>-<pod-template-hash>}, returns the Deployment {@code <name>} instead.
   */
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
   * Returns when the grace period of a pod ends; empty unless the kubelet is still terminating it.
   */
  private static Optional<Instant> gracePeriodEndOf(JsonNode json) {
    JsonNode metadata = json.path("metadata");
    if (!metadata.hasNonNull("deletionTimestamp") || isReleasedByKubelet(metadata)) {
      return Optional.empty();
    }
    return JsonFields.parseTime(metadata.path("deletionTimestamp").asText());
  }

  /** The kubelet sets the grace period to 0 when it is done. Then only finalizers hold the pod. */
  private static boolean isReleasedByKubelet(JsonNode metadata) {
    return metadata.path("deletionGracePeriodSeconds").asLong(/* defaultValue= */ 1) == 0;
  }

  private static Instant creationOf(JsonNode json) {
    return JsonFields.parseTime(json.at("/metadata/creationTimestamp").asText())
        .orElse(Instant.EPOCH);
  }

  private static Set<String> unusedVolumesOf(JsonNode json, Pod pod) {
    var unused =
        pod.volumes().stream().map(Pod.Volume::name).collect(Collectors.toCollection(HashSet::new));
    for (String field : List.of("volumeMounts", "volumeDevices")) {
      for (JsonNode uses : json.path("spec").findValues(field)) {
        uses.forEach(use -> unused.remove(use.path("name").asText()));
      }
    }
    return Set.copyOf(unused);
  }

  private static boolean isReady(JsonNode json) {
    return JsonFields.conditionOf(json, "Ready").path("status").asText().equals("True");
  }
}
