package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.TemplateFields;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Which pods and PVCs a StatefulSet has.
 *
 * @param replicas the desired number of replicas; 0 while the StatefulSet is being deleted
 * @param claimTemplates the names of the volumeClaimTemplates
 * @param isOrdered whether the StatefulSet creates a pod only while those with lower ordinals are
 *     Ready
 */
record StatefulSet(
    String name,
    String uid,
    long firstOrdinal,
    long replicas,
    List<String> claimTemplates,
    boolean isOrdered) {

  static StatefulSet read(JsonNode json) {
    return new StatefulSet(
        ObjectFields.name(json),
        ObjectFields.uid(json),
        json.at("/spec/ordinals/start").asLong(0),
        ObjectFields.isTerminating(json) ? 0 : json.at("/spec/replicas").asLong(1),
        TemplateFields.volumeClaimTemplates(json).stream().map(ObjectFields::name).toList(),
        !json.at("/spec/podManagementPolicy").asText().equals("Parallel"));
  }

  boolean isOwnerOf(WorkloadPod pod) {
    return pod.owner().uid().equals(uid);
  }

  /** Whether the pod is a replica of this StatefulSet that no scale-down is about to remove. */
  boolean wants(WorkloadPod pod) {
    long ordinal = ordinal(pod.name(), name);
    return isOwnerOf(pod) && ordinal >= firstOrdinal && ordinal < firstOrdinal + replicas;
  }

  /**
   * Whether the replicas without a pod have never started: their ordinals follow those of all
   * existing pods, and they have no PVC.
   */
  boolean isScalingUp(List<WorkloadPod> wantedPods, List<String> claims) {
    long firstMissing = firstOrdinal + wantedPods.size();
    return wantedPods.stream().allMatch(pod -> ordinal(pod.name(), name) < firstMissing)
        && claims.stream()
            .flatMap(
                claim ->
                    claimTemplates.stream().map(template -> ordinal(claim, template + "-" + name)))
            .noneMatch(ordinal -> ordinal >= firstMissing && ordinal < firstOrdinal + replicas);
  }

  /** Returns the pods that remain if the StatefulSet is scaled down until none is missing. */
  List<WorkloadPod> podsBeforeFirstMissing(List<WorkloadPod> wantedPods) {
    List<WorkloadPod> sorted =
        wantedPods.stream()
            .sorted(Comparator.comparingLong(pod -> ordinal(pod.name(), name)))
            .toList();
    int count = 0;
    while (count < sorted.size()
        && ordinal(sorted.get(count).name(), name) == firstOrdinal + count) {
      count++;
    }
    return sorted.subList(0, count);
  }

  boolean mayHaveCreated(String claim) {
    return claimTemplates.stream().anyMatch(template -> ordinal(claim, template + "-" + name) >= 0);
  }

  /** The number after the prefix and a hyphen, or -1. */
  private static long ordinal(String name, String prefix) {
    return name.matches(Pattern.quote(prefix) + "-\\d{1,18}")
        ? Long.parseLong(name.substring(prefix.length() + 1))
        : -1;
  }
}
