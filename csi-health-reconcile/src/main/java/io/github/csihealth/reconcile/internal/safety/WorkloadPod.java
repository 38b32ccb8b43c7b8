package io.github.csihealth.reconcile.internal.safety;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import io.github.csihealth.model.Pod;
import java.util.List;
import java.util.Set;

/** A pod that has not ended, with what the health model omits. */
public record WorkloadPod(Pod pod, boolean isReady, boolean isTerminating, Owner owner) {

  public static List<WorkloadPod> allOf(List<JsonNode> pods) {
    return pods.stream().filter(json -> !hasEnded(json)).map(WorkloadPod::read).toList();
  }

  public static boolean hasEnded(JsonNode pod) {
    return Set.of("Succeeded", "Failed").contains(pod.at("/status/phase").asText());
  }

  private static WorkloadPod read(JsonNode json) {
    boolean isTerminating = json.path("metadata").hasNonNull("deletionTimestamp");
    boolean isReady =
        Streams.stream(json.at("/status/conditions"))
            .anyMatch(
                condition ->
                    condition.path("type").asText().equals("Ready")
                        && condition.path("status").asText().equals("True"));
    return new WorkloadPod(
        Pod.fromTree(json), isReady && !isTerminating, isTerminating, Owner.of(json));
  }

  /** The names of its volumes that use this PVC. */
  Set<String> volumesOf(String claim) {
    return pod.volumes().stream()
        .filter(volume -> volume.claimName().equals(claim))
        .map(Pod.Volume::name)
        .collect(toSet());
  }

  boolean uses(String claim) {
    return !volumesOf(claim).isEmpty();
  }

  /** Whether it has a PVC in one of the volumes with these names. */
  boolean hasClaimIn(Set<String> volumes) {
    return pod.volumes().stream()
        .anyMatch(volume -> volumes.contains(volume.name()) && !volume.claimName().isEmpty());
  }
}
