package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.HealthWatcher;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Runs the checks before a replacement, and emits an Event for the one that fails. */
record Preflight(
    KubernetesClient client, HealthWatcher health, Events events, boolean requiresHeartbeat) {

  /** Whether the PVC has opted in, and is unhealthy or its annotations are invalid. From memory. */
  static boolean deservesALook(Claim claim) {
    try {
      return Consent.of(claim.annotations()).isPresent()
          && !(claim.health().isHealthy() && claim.nodeHealth().isEmpty());
    } catch (IllegalArgumentException e) {
      return true;
    }
  }

  /**
   * Whether waiting is likely to help, so that a replacement in progress should not be abandoned.
   */
  static boolean isMomentary(Decision decision) {
    return Set.of(Reason.INCOMPLETE_VIEW, Reason.STALE, Reason.NO_HEARTBEAT, Reason.SETTLING)
        .contains(decision.reason());
  }

  /** The decision about this version of the PVC. */
  Decision check(PersistentVolumeClaim claim) {
    Optional<Consent> consent = consent(claim);
    if (consent.isEmpty()) {
      return new Decision(Reason.NOT_FAILED, "The PVC has not opted in", Optional.empty());
    }
    Decision decision = mayReplace(claim.getMetadata(), consent.get());
    if (!decision.claimVersion().equals(claim.getMetadata().getResourceVersion())) {
      return new Decision(
          Reason.INCOMPLETE_VIEW, "The PVC has changed", Optional.of(Duration.ofSeconds(1)));
    }
    if (decision.isSafe()) {
      decision =
          obstacle(claim)
              .map(message -> new Decision(Reason.REPLICA_UNAVAILABLE, message, Optional.empty()))
              .orElse(decision);
    }
    if (!Set.of(Reason.SAFE, Reason.NOT_FAILED, Reason.TOO_EARLY).contains(decision.reason())) {
      String hint = decision.reason() == Reason.NO_HEARTBEAT ? "; --require-heartbeat is set" : "";
      events.publish(claim, claim, "NotReplacingVolume", decision.message() + hint);
    }
    return decision;
  }

  private Optional<Consent> consent(PersistentVolumeClaim claim) {
    try {
      return Consent.of(claim.getMetadata().getAnnotations());
    } catch (IllegalArgumentException e) {
      events.publish(claim, claim, "InvalidAnnotation", String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  private Decision mayReplace(ObjectMeta claim, Consent consent) {
    var policy =
        ReplacementPolicy.after(consent.minAge(), consent.statuses()).allowingForbiddenCsiNodes();
    policy = requiresHeartbeat ? policy : policy.allowingMissingHeartbeat();
    Decision decision =
        health.mayReplace(
            claim.getNamespace(), claim.getName(), policy.withReplicaOwners(kind -> true));
    // An unknown owner may have replicas that are only stopped, so its last pod is no single
    // replica.
    return decision.reason() == Reason.ONLY_COPY || decision.reason() == Reason.UNKNOWN_WORKLOAD
        ? health.mayReplace(claim.getNamespace(), claim.getName(), policy.allowingOnlyCopy())
        : decision;
  }

  /** What would keep a replacement from finishing. */
  private Optional<String> obstacle(PersistentVolumeClaim claim) {
    try {
      var pods = new ClaimPods(client, claim);
      return new Replacements(client)
          .blocking(claim, pods)
          .or(
              () ->
                  pods.canEvict()
                      ? Optional.empty()
                      : Optional.of(
                          "The API server would reject the eviction of a pod that uses the PVC"));
    } catch (KubernetesClientException e) {
      if (e.getStatus() == null) {
        throw e;
      }
      String hint = e.getCode() == 403 ? "; see rbac.yaml" : "";
      return Optional.of("A safety check failed: " + e.getStatus().getMessage() + hint);
    }
  }
}
