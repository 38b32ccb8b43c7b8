package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.internal.claims.TrialSlot.Turn;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Detects for which PVCs the API server drops health, and limits the writes to them. Only a
 * <em>first write</em> is affected, which adds health that the PVC's status does not have yet.
 *
 * <p>While the feature gate is disabled, the API server responds with 200 to a first write and
 * drops it. But so does a mutating webhook for the PVCs that it selects. Therefore evidence is
 * collected at three levels: one dropped write pauses only its PVC, drops for two PVCs of a
 * namespace pause that namespace, and a drop in each of three namespaces pauses the cluster.
 *
 * <p>A <em>trial</em> is a first write whose outcome other PVCs wait for. A PVC whose own write was
 * dropped waits for one trial interval. Apart from that, who waits depends on two independent
 * facts: whether the PVC's namespace or the cluster is paused, and whether any write was ever
 * stored.
 *
 * <pre>
 *             no write was stored yet         a write was stored
 * not paused  PVCs send one trial at a time   no PVC waits
 * paused      all PVCs take turns             PVCs with a dropped write take turns
 * </pre>
 *
 * <p>PVCs that take turns send one trial per interval, until one is stored. After a {@linkplain
 * #recordUnsupported conclusive} rejection all PVCs take turns, even if a write was stored before.
 */
final class FeatureGate {
  private static final int PVCS_AS_EVIDENCE = 2;
  private static final int NAMESPACES_AS_EVIDENCE = 3;
  private static final Duration RECHECK_DURING_TRIAL = Duration.ofSeconds(1);

  /** The time of the last drop if there was none. It is before all others. */
  private static final Instant NO_DROP = Instant.MIN;

  private final Timeline time;
  private final Duration trialInterval;
  private final Scope cluster;

  /** The namespaces in which a write was dropped. */
  private final Map<String, Scope> namespaces = new HashMap<>();

  private boolean hasEverStored;
  private boolean seemsDisabled;

  FeatureGate(Timeline time, Duration trialInterval) {
    this.time = time;
    this.trialInterval = trialInterval;
    cluster = new Scope(NAMESPACES_AS_EVIDENCE);
  }

  /**
   * Requests permission for a first write to this PVC.
   *
   * @return how long to wait before the next request. If that is zero, the caller must send the
   *     write, because it may have become the trial that other PVCs wait for
   */
  Duration tryAcquireTrial(Claim claim) {
    if (isExemptFromPauses(claim)) {
      return Duration.ZERO;
    }
    if (!time.hasReached(endOfOwnPause(claim))) {
      return time.until(endOfOwnPause(claim));
    }
    Scope scope = scopeOf(claim);
    if (scope.isPaused()) {
      var turn = new Turn(cluster.lastDrop(claim.namespace()), lastDrop(claim));
      return scope.tryTakeTurn(claim.uid(), turn);
    }
    return hasEverStored ? Duration.ZERO : scope.tryOneAtATime(claim.uid());
  }

  /**
   * Whether the PVC need not wait even in a paused scope. Once any write was stored, the drops of
   * other PVCs may be due to a webhook that does not select this one.
   */
  private boolean isExemptFromPauses(Claim claim) {
    return hasEverStored && !cluster.isPausedConclusively() && !hasDroppedWriteTo(claim);
  }

  /** Until when the PVC must wait because its own write was dropped. */
  private Instant endOfOwnPause(Claim claim) {
    return lastDrop(claim).plus(trialInterval);
  }

  /**
   * The PVC's namespace if a write was dropped there and the cluster is not paused, or else the
   * cluster.
   */
  private Scope scopeOf(Claim claim) {
    return cluster.isPaused() ? cluster : namespaces.getOrDefault(claim.namespace(), cluster);
  }

  private Instant lastDrop(Claim claim) {
    Scope namespace = namespaces.get(claim.namespace());
    return namespace == null ? NO_DROP : namespace.lastDrop(claim.uid());
  }

  /** Whether the namespace of this PVC or the cluster is paused. */
  boolean isPaused(Claim claim) {
    return scopeOf(claim).isPaused();
  }

  boolean hasDroppedWriteTo(Claim claim) {
    return !lastDrop(claim).equals(NO_DROP);
  }

  /** Whether a first write to this PVC is expected to be dropped. */
  boolean isExpectedToDrop(Claim claim) {
    return isPaused(claim) || hasDroppedWriteTo(claim);
  }

  /** Whether a first write to this PVC is expected to be dropped, and no trial is due. */
  boolean isWaitingForTrial(Claim claim) {
    if (!time.hasReached(endOfOwnPause(claim))) {
      return true;
    }
    return scopeOf(claim).isBetweenTrials() && !isExemptFromPauses(claim);
  }

  /**
   * Whether the feature gate seems to be disabled. That begins when a write is dropped before any
   * was stored, or while the cluster is paused. It ends only when a write is stored.
   */
  boolean seemsDisabled() {
    return seemsDisabled;
  }

  /** Whether at least one first write was dropped, and none was stored. */
  boolean hasDroppedEveryWrite() {
    return seemsDisabled && !hasEverStored;
  }

  /**
   * Records that a first write was stored. That ends the pause of the cluster and the namespace.
   */
  void recordStored(Claim claim) {
    hasEverStored = true;
    seemsDisabled = false;
    cluster.resume();
    Scope namespace = namespaces.get(claim.namespace());
    if (namespace != null) {
      namespace.resume();
    }
    forget(claim);
  }

  /**
   * Records that the API server itself rejected a value as unsupported. That is conclusive, so the
   * whole cluster is paused at once.
   */
  void recordUnsupported(Claim claim) {
    cluster.pauseConclusively();
    recordDropped(claim);
  }

  /** Records that a write to this PVC was not stored, which may be the work of a webhook. */
  void recordDropped(Claim claim) {
    namespaces
        .computeIfAbsent(claim.namespace(), name -> new Scope(PVCS_AS_EVIDENCE))
        .recordDropped(claim.uid());
    cluster.recordDropped(claim.namespace());
    if (!hasEverStored || cluster.isPaused()) {
      seemsDisabled = true;
    }
  }

  /**
   * Ends the trial of a PVC whose write has failed. A failure proves nothing about the feature
   * gate, so the next write becomes the trial.
   */
  void endTrial(Claim claim) {
    cluster.endTrial(claim.uid());
    scopeOf(claim).endTrial(claim.uid());
  }

  /** Removes the evidence about a PVC that is gone, or no longer needs a first write. */
  void forget(Claim claim) {
    Scope namespace = namespaces.get(claim.namespace());
    if (namespace == null) {
      return;
    }
    namespace.forget(claim.uid());
    if (!namespace.hasDrops()) {
      namespaces.remove(claim.namespace());
      cluster.forget(claim.namespace());
    }
  }

  /** A namespace, whose members are PVC UIDs, or the cluster, whose members are namespaces. */
  private final class Scope {
    /** How many members must be in the evidence to pause this scope. */
    private final int quorum;

    private final Map<String, Instant> lastDropByMember = new HashMap<>();

    /**
     * The members whose first dropped write came after the last stored write. Members that were
     * dropped earlier have a cause of their own, such as a webhook.
     */
    private final Set<String> evidence = new HashSet<>();

    private final TrialSlot slot = new TrialSlot(time);

    /** Whether the API server itself has rejected a value, which pauses without a quorum. */
    private boolean isPausedConclusively;

    private Instant nextTrial = Instant.MIN;

    Scope(int quorum) {
      this.quorum = quorum;
    }

    boolean isPaused() {
      return isPausedConclusively || evidence.size() >= quorum;
    }

    boolean isPausedConclusively() {
      return isPausedConclusively;
    }

    /** Whether this scope is paused, and its next trial is not due yet. */
    boolean isBetweenTrials() {
      return isPaused() && !time.hasReached(nextTrial);
    }

    boolean hasDrops() {
      return !lastDropByMember.isEmpty();
    }

    Instant lastDrop(String member) {
      return lastDropByMember.getOrDefault(member, NO_DROP);
    }

    /** Starts a trial in this paused scope and returns zero, or else returns how long to wait. */
    Duration tryTakeTurn(String uid, Turn turn) {
      slot.joinLine(turn);
      if (isBetweenTrials()) {
        return time.until(nextTrial);
      }
      return slot.tryStartInTurn(uid, turn) ? Duration.ZERO : RECHECK_DURING_TRIAL;
    }

    /** Returns zero if the PVC may write in this unpaused scope, or else how long to wait. */
    Duration tryOneAtATime(String uid) {
      if (slot.hasHung()) {
        // All PVCs may write. If trials hung one after the other, a PVC whose write would work
        // could wait behind thousands of them.
        return Duration.ZERO;
      }
      return slot.tryStart(uid) ? Duration.ZERO : RECHECK_DURING_TRIAL;
    }

    void endTrial(String uid) {
      slot.releaseIfHeldBy(uid);
    }

    void pauseConclusively() {
      isPausedConclusively = true;
    }

    void resume() {
      evidence.clear();
      isPausedConclusively = false;
      slot.release();
    }

    void recordDropped(String member) {
      if (!lastDropByMember.containsKey(member)) {
        evidence.add(member);
      }
      lastDropByMember.put(member, time.now());
      nextTrial = time.after(trialInterval);
      slot.release();
      slot.clearLine();
    }

    void forget(String member) {
      lastDropByMember.remove(member);
      evidence.remove(member);
    }
  }
}
