package io.github.csihealth.operator.internal.view;

import static java.util.stream.Collectors.toSet;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.operator.internal.safety.Findings;
import io.github.csihealth.operator.internal.safety.ObservedFailures;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the pods and PVCs of one workload, by their labels, and collects their health. Use an
 * instance for one query. A query also {@linkplain ObservedPods#refreshHealth refreshes} the pods
 * that it finds.
 */
public final class WorkloadSelection {
  private final ObservedClaims claims;
  private final ObservedPods pods;
  private final ObservedFailures failures;
  private final String namespace;
  private final LabelSelector selector;
  private final Instant now;
  private final Map<String, PodStorageHealth> healthByPod = new HashMap<>();
  private final Map<String, PodStorageHealth> healthByUnusedClaim = new HashMap<>();

  public WorkloadSelection(
      ObservedClaims claims,
      ObservedPods pods,
      ObservedFailures failures,
      String namespace,
      LabelSelector selector,
      Instant now) {
    this.claims = claims;
    this.pods = pods;
    this.failures = failures;
    this.namespace = namespace;
    this.selector = selector;
    this.now = now;
  }

  /**
   * Returns the health of the matching pods, and of the workload's unhealthy PVCs that none of them
   * uses.
   */
  public WorkloadHealth byPodLabels() {
    var usedClaims = new HashSet<String>();
    for (Pod pod : pods.inNamespace(namespace)) {
      if (selector.matches(pod.labels())) {
        addIfReported(healthByPod, pod.name(), pods.refreshHealth(pod, now));
        pod.volumes().forEach(volume -> usedClaims.add(volume.claimName()));
      }
    }
    for (Claim claim : claims.inNamespace(namespace)) {
      if (claim.isBound()
          && !claim.health().isHealthy()
          && !usedClaims.contains(claim.name())
          && belongsToWorkload(claim)) {
        addIfReported(healthByUnusedClaim, claim.name(), reportedOn(claim));
      }
    }
    return new WorkloadHealth(healthByPod, healthByUnusedClaim, now);
  }

  /** Whether a PVC that no matching pod uses belongs to the workload all the same. */
  private boolean belongsToWorkload(Claim claim) {
    if (pods.formerUsersOf(claim).stream().anyMatch(pod -> selector.matches(pod.labels()))) {
      return true;
    }
    // A selector such as "!canary" also matches the unlabeled PVCs of the pods that it excludes.
    // With such a selector, a PVC that another pod uses does not count.
    boolean matchesUnlabeled = selector.matches(Map.of());
    boolean isOfOtherPod = matchesUnlabeled && !pods.usersOf(claim).isEmpty();
    boolean isEphemeral = !claim.ownerPodUid().isEmpty();
    return !isOfOtherPod && !isEphemeral && selector.matches(claims.labels(claim));
  }

  /** The matching PVCs, each with what the pods that use it and their nodes report about it. */
  public WorkloadHealth byClaimLabels() {
    List<Claim> selected =
        claims.inNamespace(namespace).stream()
            .filter(claim -> selector.matches(claims.labels(claim)))
            .toList();
    Set<String> names = selected.stream().map(Claim::name).collect(toSet());
    var visitedPods = new HashSet<String>();
    for (Claim claim : selected) {
      List<Pod> users = pods.usersOf(claim);
      for (Pod pod : users) {
        if (visitedPods.add(pod.name())) {
          PodStorageHealth health = pods.refreshHealth(pod, now);
          addIfReported(
              healthByPod, pod.name(), pods.restrictToClaims(pod, health, names::contains));
        }
      }
      if (users.isEmpty()) {
        Pod standIn = standIn(claim);
        pods.updateGracePeriods(standIn, now);
        addIfReported(
            healthByUnusedClaim, claim.name(), pods.withFreshness(standIn, reportedOn(claim), now));
      }
    }
    return new WorkloadHealth(healthByPod, healthByUnusedClaim, now);
  }

  private static void addIfReported(
      Map<String, PodStorageHealth> healthByName, String name, PodStorageHealth health) {
    if (health.state() != HealthState.NOT_REPORTED) {
      healthByName.put(name, health);
    }
  }

  /** The findings on the PVC itself, with the ages that its watch has shown. */
  private PodStorageHealth reportedOn(Claim claim) {
    PodStorageHealth stored = claims.storageOf(standIn(claim), /* node= */ null);
    List<Finding> findings =
        stored.findings().stream().map(each -> withObservedStart(each, claim)).toList();
    return new PodStorageHealth(
        /* podUid= */ "", findings, stored.isReportedHealthy(), stored.healthySince());
  }

  private Finding withObservedStart(Finding stored, Claim claim) {
    if (!failures.hasObserved(claim)) {
      return stored;
    }
    Optional<Instant> start = failures.failedSince(claim, Set.of(stored.severity()), now);
    return Findings.withSince(stored, start.orElse(stored.since()));
  }

  /** Returns a placeholder pod with only this PVC, and no node. */
  static Pod standIn(Claim claim) {
    var volume =
        new Pod.Volume(
            claim.name(), claim.name(), /* isEphemeral= */ false, /* inlineDriver= */ "");
    return new Pod(
        claim.namespace(),
        /* name= */ "",
        /* uid= */ "",
        /* volumeHealth= */ Map.of(),
        /* problems= */ List.of(),
        /* nodeName= */ "",
        List.of(volume),
        /* annotatedHealth= */ Map.of(),
        /* labels= */ Map.of(),
        /* isRunning= */ false);
  }
}
