package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.readiness.Readiness;
import java.util.List;
import java.util.stream.Stream;

/** The pods around a PVC, read from the API server rather than a cache. */
final class ClaimPods {

  private final KubernetesClient client;
  private final String namespace;
  private final String claim;
  private final List<Pod> pods;
  private final List<Pod> users;

  ClaimPods(KubernetesClient client, PersistentVolumeClaim claim) {
    this.client = client;
    this.namespace = claim.getMetadata().getNamespace();
    this.claim = claim.getMetadata().getName();
    this.pods = client.pods().inNamespace(namespace).list().getItems();
    this.users = pods.stream().filter(this::usesClaim).toList();
  }

  /** The pods that keep the PVC from being deleted. Unscheduled ones do not. */
  List<Pod> podsToEvict() {
    return users.stream()
        .filter(pod -> !pod.isMarkedForDeletion() && pod.getSpec().getNodeName() != null)
        .toList();
  }

  boolean hasReadyPod(String claimName) {
    return pods.stream().anyMatch(pod -> isReady(pod) && claims(pod).anyMatch(claimName::equals));
  }

  /** Whether this PVC belongs to the same replica. */
  boolean isSameReplica(String otherClaim) {
    return otherClaim.equals(claim)
        || users.stream().flatMap(ClaimPods::claims).anyMatch(otherClaim::equals);
  }

  /** Tries the evictions as a server-side dry run, which includes RBAC and admission webhooks. */
  boolean canEvict() {
    return podsToEvict().stream().allMatch(pod -> evict(pod, List.of("All")));
  }

  /** Returns false if a PodDisruptionBudget rejects the eviction. */
  boolean evict(Pod pod) {
    return evict(pod, List.of());
  }

  private boolean evict(Pod pod, List<String> dryRun) {
    String name = pod.getMetadata().getName();
    return client
        .pods()
        .inNamespace(namespace)
        .withName(name)
        .evict(
            new EvictionBuilder()
                .withNewMetadata()
                .withNamespace(namespace)
                .withName(name)
                .endMetadata()
                .withDeleteOptions(
                    new DeleteOptionsBuilder()
                        .withDryRun(dryRun)
                        .withNewPreconditions()
                        .withUid(pod.getMetadata().getUid())
                        .endPreconditions()
                        .build())
                .build());
  }

  private static boolean isReady(Pod pod) {
    return !pod.isMarkedForDeletion() && Readiness.isPodReady(pod);
  }

  private boolean usesClaim(Pod pod) {
    return claims(pod).anyMatch(claim::equals);
  }

  private static Stream<String> claims(Pod pod) {
    return pod.getSpec().getVolumes().stream()
        .flatMap(
            volume ->
                volume.getEphemeral() != null
                    ? Stream.of(pod.getMetadata().getName() + "-" + volume.getName())
                    : Stream.ofNullable(volume.getPersistentVolumeClaim())
                        .map(source -> source.getClaimName()));
  }
}
