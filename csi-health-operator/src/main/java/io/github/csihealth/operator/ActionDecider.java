package io.github.csihealth.operator;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;
import static java.util.Objects.requireNonNull;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.Delivery;
import io.github.csihealth.operator.internal.safety.Findings;
import io.github.csihealth.operator.internal.safety.UnusableClaims;
import io.github.csihealth.operator.internal.view.ClaimFreshness;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import io.github.csihealth.operator.internal.view.ObservedPods;
import io.github.csihealth.operator.internal.view.ViewOptions;
import io.github.csihealth.reconcile.internal.objects.Usability;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the storage of a pod or a PVC has been unusable for long enough to act on, from
 * the state of a {@link ClusterView}. Call it only while holding the view's lock.
 */
final class ActionDecider {
  /** The delay of a wait whose end cannot be predicted, and that rarely ends within seconds. */
  private static final Duration LONG_WAIT = Duration.ofSeconds(30);

  private static final Decision WATCH_DOWN =
      Decisions.soon(Reason.INCOMPLETE_VIEW, "The API server cannot be watched");

  private static final Decision NOT_FAILED =
      Decisions.of(Reason.NOT_FAILED, "No source reports that the storage is unusable");

  private final ViewOptions options;
  private final ObservedClaims claims;
  private final ObservedPods pods;
  private final ClaimFreshness freshness;
  private final UnusableClaims unusableClaims = new UnusableClaims();
  private final FailureConfirmation confirmation = new FailureConfirmation();

  ActionDecider(
      ViewOptions options, ObservedClaims claims, ObservedPods pods, ClaimFreshness freshness) {
    this.options = options;
    this.claims = claims;
    this.pods = pods;
    this.freshness = freshness;
  }

  /** Records a version of a PVC. Call this before {@link ObservedClaims} gets that version. */
  void observe(Claim claim, Instant now, Delivery delivery) {
    Optional<Claim> previous = claims.get(key(claim));
    if (previous.isPresent() && !previous.get().uid().equals(claim.uid())) {
      forget(previous.get());
    } else if (previous.isPresent() && !previous.get().health().equals(claim.health())) {
      confirmation.forget(key(claim));
    }
    unusableClaims.observe(claim, now, delivery);
  }

  /** Forgets a PVC that is gone. */
  void forget(Claim claim) {
    unusableClaims.forget(claim);
    confirmation.forget(key(claim));
  }

  /** Implements {@link ClusterView#checkPod}. */
  Decision checkPod(String namespace, String name, Duration minAge, Instant now) {
    if (!freshness.areWatchesWorking()) {
      return WATCH_DOWN;
    }
    Pod pod = pods.get(namespace, name).orElse(null);
    if (pod == null) {
      return Decisions.of(
          Reason.NO_POD,
          "There is no pod %s with a volume. Check its namespace and name, and that the watcher's podSelector matches it"
              .formatted(key(namespace, name)));
    }
    PodStorageHealth health = pods.refreshHealth(pod, now);
    var decisions = new ArrayList<>(checkClaims(namespace, health, minAge, now));
    for (Finding fault : pods.unusableOnNode(pod)) {
      decisions.add(checkFaultOnNode(pod, fault, minAge, now));
    }
    return decisions.isEmpty() ? withoutFault(health) : mostUrgent(decisions);
  }

  /** Implements {@link ClusterView#checkClaim}. */
  Decision checkClaim(String namespace, String name, Duration minAge, Instant now) {
    if (!freshness.areWatchesWorking()) {
      return WATCH_DOWN;
    }
    Claim claim = claims.get(key(namespace, name)).orElse(null);
    if (claim == null) {
      return Decisions.of(
          Reason.NO_CLAIM,
          "There is no PVC " + key(namespace, name) + ". Check its namespace and name");
    }
    PodStorageHealth health = pods.refreshHealth(claim, now);
    List<Decision> decisions = checkClaims(namespace, health, minAge, now);
    return decisions.isEmpty() ? withoutFault(health).about(claim) : decisions.getFirst();
  }

  /** Returns a decision for each fault on a PVC that makes its volume unusable, worst first. */
  private List<Decision> checkClaims(
      String namespace, PodStorageHealth health, Duration minAge, Instant now) {
    var decisions = new ArrayList<Decision>();
    for (Finding finding : health.findings()) {
      boolean isUnusable =
          finding.source() == Source.CONTROLLER && Usability.UNUSABLE.contains(finding.severity());
      if (isUnusable) {
        Claim claim = claims.get(key(namespace, finding.claimName())).orElseThrow();
        decisions.add(checkFaultOnClaim(claim, finding, minAge, now));
      }
    }
    return decisions;
  }

  private Decision checkFaultOnClaim(Claim claim, Finding stored, Duration minAge, Instant now) {
    Optional<Instant> since = unusableClaims.since(claim);
    var heartbeats = HeartbeatEvidence.forAction(freshness.heartbeats(), options, claims, now);
    Decision decision =
        unusableClaims
            .objectionToAge(claim, minAge, now)
            .or(() -> objectionToUnknownDriver(claim))
            .or(() -> heartbeats.objectionToHealth(claim))
            .or(() -> confirmation.objection(claim, since.orElseThrow().plus(minAge), heartbeats))
            .or(() -> heartbeats.objectionToWatchedAge(claim, minAge))
            .orElseGet(() -> safe(minAge));
    confirmation.recordDecision(claim, decision, heartbeats);
    Finding fault = Findings.withSince(stored, since.orElse(null));
    return explain(decision.about(claim), fault, "PVC " + claim.name());
  }

  private Optional<Decision> objectionToUnknownDriver(Claim claim) {
    if (claims.volumeOrSubstitute(claim).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.soon(
            Reason.INCOMPLETE_VIEW,
            "The driver is not known. Check that the PVC's PersistentVolume exists, and that RBAC allows watching it"));
  }

  private static Decision checkFaultOnNode(Pod pod, Finding fault, Duration minAge, Instant now) {
    Duration age = Duration.between(requireNonNull(fault.since()), now);
    Decision decision = Decisions.objectionToAge(age, minAge).orElseGet(() -> safe(minAge));
    boolean isOnCsiNode = fault.source() == Source.NODE_STORAGE;
    return explain(
        decision, fault, isOnCsiNode ? "CSINode " + pod.nodeName() : "Pod " + pod.name());
  }

  private static Decision safe(Duration minAge) {
    return Decisions.of(Reason.SAFE, "The failure has lasted at least " + minAge.toSeconds() + "s");
  }

  /** Adds the fault and the object that stores it to a decision, and gives each wait a delay. */
  private static Decision explain(Decision decision, Finding fault, String object) {
    String message =
        "%s reports %s/%s for volume %s. %s"
            .formatted(
                object,
                fault.condition().statusText(),
                fault.condition().reason(),
                fault.volume(),
                decision.message());
    Decision explained = decision.about(fault).withMessage(message);
    if (explained.isSafe() || explained.checkAgain().isPresent()) {
      return explained;
    }
    return explained.checkingAgainAfter(LONG_WAIT);
  }

  /**
   * Returns a safe decision if there is one. Otherwise returns the wait that needs attention, or
   * else the shortest. That wait gets the shortest delay of all, so that no other ends unnoticed.
   */
  private static Decision mostUrgent(List<Decision> decisions) {
    Optional<Decision> safe = decisions.stream().filter(Decision::isSafe).findFirst();
    if (safe.isPresent()) {
      return safe.get();
    }
    Decision shortest =
        Collections.min(decisions, Comparator.comparing(wait -> wait.checkAgain().orElseThrow()));
    Decision shown =
        decisions.stream().filter(Decision::needsAttention).findFirst().orElse(shortest);
    return shown.checkingAgainAfter(shortest.checkAgain().orElseThrow());
  }

  /**
   * Returns the decision for storage without a stored fault. Unknown health may hide a fault, so
   * the decision is {@code NOT_FAILED} only if all health is known.
   */
  private static Decision withoutFault(PodStorageHealth health) {
    for (Finding finding : health.findings()) {
      if (finding.severity() == VolumeHealthStatusType.UNKNOWN) {
        return Decisions.waitFor(
            LONG_WAIT,
            ClaimFreshness.reasonOf(finding.condition()),
            "The health of volume %s is not known: %s"
                .formatted(finding.volume(), finding.condition()));
      }
    }
    return NOT_FAILED;
  }
}
