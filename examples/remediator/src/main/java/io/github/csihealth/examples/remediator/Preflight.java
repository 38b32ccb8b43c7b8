package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.reconcile.Decision;
import java.util.Optional;

/** Runs the checks before a replacement, and emits an Event for the one that fails. */
record Preflight(KubernetesClient client, Claims claims, Events events) {

  /** The guard's decision, from the caches; empty if the PVC has not opted in. */
  Optional<Decision> checkHealth(PersistentVolumeClaim claim) {
    Optional<Decision> decision = consent(claim).map(consent -> claims.check(claim, consent));
    decision.ifPresent(made -> report(claim, made));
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

  /** Whether every check passes on what the API server has now. */
  boolean passes(PersistentVolumeClaim claim) {
    try {
      return checkAll(claim);
    } catch (KubernetesClientException e) {
      if (e.getStatus() == null) {
        throw e;
      }
      String hint = e.getCode() == 403 ? "; see rbac.yaml" : "";
      return block(claim, "A safety check failed: " + e.getStatus().getMessage() + hint);
    }
  }

  private boolean checkAll(PersistentVolumeClaim claim) {
    var workload = new Workload(client, claim);
    if (!report(claim, workload.disruption(claims).check())) {
      return false;
    }
    Optional<String> incomplete = workload.incompleteStatefulSet();
    if (incomplete.isPresent()) {
      return block(
          claim,
          "StatefulSet " + incomplete.get() + " has no pod for this PVC or for another replica");
    }
    Optional<String> blocking = new Replacements(client).blocking(claim, workload);
    if (blocking.isPresent()) {
      return block(claim, blocking.get());
    }
    if (!workload.canEvict()) {
      return block(claim, "The API server would reject the eviction of a pod that uses the PVC");
    }
    return claims.isUpToDate() && checkHealth(claim).filter(Decision::isSafe).isPresent();
  }

  private boolean report(PersistentVolumeClaim claim, Decision decision) {
    return switch (decision.reason()) {
      case SAFE -> true;
      case NOT_FAILED, TOO_EARLY -> false;
      default -> block(claim, decision.message());
    };
  }

  private boolean block(PersistentVolumeClaim claim, String message) {
    events.publish(claim, claim, "NotReplacingVolume", message);
    return false;
  }
}
