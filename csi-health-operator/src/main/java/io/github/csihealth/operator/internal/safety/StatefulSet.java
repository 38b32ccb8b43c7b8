package io.github.csihealth.operator.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.internal.objects.TemplateFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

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

  /** The ordinal of a name that this StatefulSet would not give to a pod or a PVC. */
  private static final long NO_ORDINAL = -1;

  /** A hyphen and an ordinal. Up to 18 digits always fit in a {@code long}. */
  private static final String ORDINAL_SUFFIX = "-\\d{1,18}";

  private static final long DEFAULT_REPLICAS = 1;

  static StatefulSet read(JsonNode json) {
    return new StatefulSet(
        ObjectFields.name(json),
        ObjectFields.uid(json),
        json.at("/spec/ordinals/start").asLong(0),
        ObjectFields.isTerminating(json) ? 0 : json.at("/spec/replicas").asLong(DEFAULT_REPLICAS),
        TemplateFields.volumeClaimTemplates(json).stream().map(ObjectFields::name).toList(),
        !json.at("/spec/podManagementPolicy").asText().equals("Parallel"));
  }

  boolean isOwnerOf(WorkloadPod pod) {
    return pod.owner().uid().equals(uid);
  }

  /** Whether the pod is a replica of this StatefulSet that no scale-down is about to remove. */
  boolean wants(WorkloadPod pod) {
    long ordinal = ordinalOf(pod);
    return isOwnerOf(pod) && ordinal >= firstOrdinal && ordinal < endOrdinal();
  }

  /**
   * Whether the replicas without a pod have never started: their ordinals follow those of all
   * existing pods, and they have no PVC.
   */
  boolean isScalingUp(List<WorkloadPod> wantedPods, List<String> claims) {
    long firstMissing = firstOrdinal + wantedPods.size();
    if (wantedPods.stream().anyMatch(pod -> ordinalOf(pod) >= firstMissing)) {
      return false;
    }
    return claims.stream()
        .flatMap(this::ordinalsOfClaim)
        .noneMatch(ordinal -> ordinal >= firstMissing && ordinal < endOrdinal());
  }

  /** Returns the pods that remain if the StatefulSet is scaled down until none is missing. */
  List<WorkloadPod> podsBeforeFirstMissing(List<WorkloadPod> wantedPods) {
    List<WorkloadPod> sorted =
        wantedPods.stream().sorted(Comparator.comparingLong(this::ordinalOf)).toList();
    int count = 0;
    while (count < sorted.size() && ordinalOf(sorted.get(count)) == firstOrdinal + count) {
      count++;
    }
    return sorted.subList(0, count);
  }

  /** Whether the PVC has a name that this StatefulSet gives to its PVCs. */
  boolean mayHaveCreated(String claim) {
    return ordinalsOfClaim(claim).anyMatch(ordinal -> ordinal != NO_ORDINAL);
  }

  /** The ordinal after that of the last desired replica. */
  private long endOrdinal() {
    return firstOrdinal + replicas;
  }

  private long ordinalOf(WorkloadPod pod) {
    return ordinalAfter(name, pod.name());
  }

  /** The PVC's ordinal for each template. PVCs are named {@code template-statefulset-ordinal}. */
  private Stream<Long> ordinalsOfClaim(String claim) {
    return claimTemplates.stream().map(template -> ordinalAfter(template + "-" + name, claim));
  }

  /** The number in a name of the form {@code prefix-number}; otherwise {@link #NO_ORDINAL}. */
  private static long ordinalAfter(String prefix, String objectName) {
    if (!objectName.matches(Pattern.quote(prefix) + ORDINAL_SUFFIX)) {
      return NO_ORDINAL;
    }
    return Long.parseLong(objectName.substring(prefix.length() + 1));
  }
}
