package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetStatus;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.github.csihealth.reconcile.Disruption;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The pods around a PVC, read from the API server rather than a cache. */
final class Workload {

  private final KubernetesClient client;
  private final String namespace;
  private final String claim;
  private final List<Pod> pods;
  private final List<Pod> users;

  Workload(KubernetesClient client, PersistentVolumeClaim claim) {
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

  /**
   * The StatefulSet of the PVC, if this replica or another has no pod whose readiness could be
   * checked.
   */
  Optional<String> incompleteStatefulSet() {
    long running = 1 + pods.stream().filter(this::isOtherReplica).count();
    return client.apps().statefulSets().inNamespace(namespace).list().getItems().stream()
        .filter(this::createdClaim)
        .filter(
            set ->
                users.isEmpty()
                    || running < Objects.requireNonNullElse(set.getSpec().getReplicas(), 1))
        .map(set -> set.getMetadata().getName())
        .findFirst();
  }

  private boolean createdClaim(StatefulSet set) {
    return set.getSpec().getVolumeClaimTemplates().stream()
        .map(template -> template.getMetadata().getName() + "-" + set.getMetadata().getName())
        .anyMatch(prefix -> claim.matches(Pattern.quote(prefix) + "-\\d+"));
  }

  /** Whether this PVC belongs to the same replica. */
  boolean isSameReplica(String otherClaim) {
    return otherClaim.equals(claim)
        || users.stream().flatMap(Workload::claims).anyMatch(otherClaim::equals);
  }

  Disruption disruption(Claims claims) {
    return new Disruption(
        pods.stream()
            .filter(this::isOtherReplica)
            .map(
                pod ->
                    new Disruption.Replica(
                        pod.getMetadata().getName(),
                        isReady(pod),
                        claims(pod)
                            .flatMap(name -> claims.named(namespace, name).stream())
                            .toList()))
            .toList(),
        client.policy().v1().podDisruptionBudget().inNamespace(namespace).list().getItems().stream()
            .filter(budget -> budget.getSpec().getSelector() != null)
            .flatMap(budget -> affected(budget).stream())
            .toList());
  }

  private Optional<Disruption.Budget> affected(PodDisruptionBudget budget) {
    List<Pod> selected =
        client
            .pods()
            .inNamespace(namespace)
            .withLabelSelector(budget.getSpec().getSelector())
            .list()
            .getItems()
            .stream()
            .filter(this::usesClaim)
            .toList();
    var status = Objects.requireNonNullElseGet(budget.getStatus(), PodDisruptionBudgetStatus::new);
    return selected.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Disruption.Budget(
                budget.getMetadata().getName(),
                Objects.requireNonNullElse(status.getCurrentHealthy(), 0),
                Objects.requireNonNullElse(status.getDesiredHealthy(), 0),
                Objects.requireNonNullElse(status.getDisruptionsAllowed(), 0),
                (int) selected.stream().filter(Workload::isReady).count()));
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

  private boolean isOtherReplica(Pod pod) {
    String phase = pod.getStatus() == null ? null : pod.getStatus().getPhase();
    boolean hasEnded = "Succeeded".equals(phase) || "Failed".equals(phase);
    return !hasEnded
        && !usesClaim(pod)
        && users.stream().anyMatch(user -> !Collections.disjoint(owners(user), owners(pod)));
  }

  private static List<String> owners(Pod pod) {
    return pod.getMetadata().getOwnerReferences().stream().map(OwnerReference::getUid).toList();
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
