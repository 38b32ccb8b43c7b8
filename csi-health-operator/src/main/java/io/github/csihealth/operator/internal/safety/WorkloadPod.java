package io.github.csihealth.operator.internal.safety;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.PodFields;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** A pod with its owner and its JSON, for the fields that {@link Pod} omits. */
public record WorkloadPod(Pod pod, Owner owner, JsonNode json) {
  /** How long a kubelet may need after the grace period, to kill containers and unmount volumes. */
  private static final Duration CLEANUP_TIME = Duration.ofMinutes(2);

  public static List<WorkloadPod> allOf(List<JsonNode> pods) {
    return pods.stream()
        .map(json -> new WorkloadPod(Pod.fromTree(json), Owner.controllerOrFirst(json), json))
        .toList();
  }

  boolean hasEnded() {
    return LifecycleFields.hasEnded(json);
  }

  boolean hasPhase(String phase) {
    return LifecycleFields.hasPhase(json, phase);
  }

  public String name() {
    return pod.name();
  }

  Instant created() {
    return LifecycleFields.creationTime(json);
  }

  public boolean isReady() {
    return PodFields.hasCondition(json, "Ready") && !isTerminating() && !hasEnded();
  }

  public boolean isTerminating() {
    return ObjectFields.isTerminating(json);
  }

  /** Whether the pod is Terminating, and a working node would have removed it by now. */
  public boolean isOverdue(Instant now) {
    return LifecycleFields.deletionTime(json).isBefore(now.minus(CLEANUP_TIME));
  }

  /**
   * Whether the pod is a replica that has stopped although its owner wants it, as after an eviction
   * or the loss of its node.
   */
  boolean isDisruptedReplica() {
    return owner.mayHaveReplicas()
        && (hasPhase("Failed") || PodFields.hasCondition(json, "DisruptionTarget"));
  }

  /** Whether the pod's StatefulSet was deleted with {@code --cascade=orphan}. */
  boolean isOrphanOfStatefulSet() {
    return owner.isAbsent() && LifecycleFields.hasStatefulSetLabel(json);
  }

  /**
   * The pods that use the PVC and have not ended. If there are none, it returns the {@linkplain
   * #isDisruptedReplica disrupted replicas} that used it.
   */
  public static List<WorkloadPod> usersOf(String claim, List<WorkloadPod> pods) {
    List<WorkloadPod> all = pods.stream().filter(pod -> pod.uses(claim)).toList();
    List<WorkloadPod> live = all.stream().filter(pod -> !pod.hasEnded()).toList();
    if (!live.isEmpty()) {
      return live;
    }
    return all.stream().filter(WorkloadPod::isDisruptedReplica).toList();
  }

  /**
   * Since when the pod has been unready, or its node has reported a fault of this PVC; {@link
   * Instant#MAX} if neither.
   */
  public Instant troubleSince(String claim) {
    Instant since = Instant.MAX;
    if (!PodFields.hasCondition(json, "Ready")) {
      since = PodFields.lastTransitionTime(json, "Ready");
    }
    for (String volume : volumesOf(claim)) {
      for (var reports : List.of(pod.volumeHealth(), pod.annotatedHealth())) {
        VolumeHealthStatus health = reports.getOrDefault(volume, VolumeHealthStatus.ABSENT);
        Instant transition = health.lastTransitionTime();
        if (!health.isHealthy() && transition != null) {
          since = Comparators.min(since, transition);
        }
      }
    }
    return since;
  }

  /** The names of the pod's volumes that use this PVC. */
  Set<String> volumesOf(String claim) {
    return pod.volumes().stream()
        .filter(volume -> volume.claimName().equals(claim))
        .map(Pod.Volume::name)
        .collect(toSet());
  }

  public boolean uses(String claim) {
    return claims().contains(claim);
  }

  /** The names of all PVCs of the pod. */
  public List<String> claims() {
    return pod.volumes().stream()
        .map(Pod.Volume::claimName)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  /** Whether the pod has a PVC in one of the volumes with these names. */
  boolean hasClaimIn(Set<String> volumes) {
    return pod.volumes().stream()
        .anyMatch(volume -> volumes.contains(volume.name()) && !volume.claimName().isEmpty());
  }
}
