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
 * <p>A <em>scope</em> is a namespace or the cluster. A <em>trial</em> is a first write whose
 * outcome the other PVCs of its scope wait for. Each scope has a {@link TrialSlot}, which admits
 * one trial at a time. A PVC uses the slot of its namespace if a write was dropped there and the
 * cluster is not paused. Otherwise it uses the slot of the cluster.
 *
 * <p>A PVC whose own write was dropped always waits for one trial interval. Apart from that, who
 * waits depends on two independent facts: whether the PVC's scope is paused, and whether any first
 * write was ever stored.
 *
 * <pre>
 *             no write was stored yet          a write was stored
 * not paused  one trial at a time per scope    no PVC waits
 * paused      all PVCs take turns              only PVCs with a dropped write take turns
 * </pre>
 *
 * <p>PVCs that <em>take turns</em> send one trial per interval between them, until one is stored.
 * If the API server itself has {@linkplain #recordUnsupported rejected} the health as unsupported,
 * the cluster is paused <em>conclusively</em>: all PVCs take turns, even if a write was stored
 * before.
 */
final class FeatureGate {
  private static final int PVCS_TO_PAUSE_NAMESPACE = 2;
  private static final int NAMESPACES_TO_PAUSE_CLUSTER = 3;

  /** How soon a PVC tries again while the slot is held by, or reserved for, another PVC. */
  private static final Duration RECHECK_DURING_TRIAL = Duration.ofSeconds(1);

  /** Stands for "never dropped". It is earlier than any real time, so it imposes no wait. */
  private static final Instant NO_DROP = Instant.MIN;

  private final Timeline time;

  /** The time from a dropped write to the next trial. */
  private final Duration trialInterval;

  private final Scope cluster;

  /** The namespaces in which a write was dropped. */
  private final Map<String, Scope> namespaces = new HashMap<>();

  /** Whether the API server has stored a first write to any PVC. This is never reset. */
  private boolean hasEverStored;

  private boolean seemsDisabled;

  FeatureGate(Timeline time, Duration trialInterval) {
    this.time = time;
    this.trialInterval = trialInterval;
    cluster = new Scope(NAMESPACES_TO_PAUSE_CLUSTER);
  }

  /**
   * Admits a first write to this PVC, or says how long it must wait. An admitted write may take the
   * slot of its scope. So send it, and report the outcome with {@link #recordStored}, {@link
   * #recordDropped}, {@link #recordUnsupported} or {@link #endTrial}.
   *
   * @return zero if the write is admitted, or else the time after which to call this method again
   */
  Duration admitOrDelay(Claim claim) {
    if (isExemptFromPauses(claim)) {
      return Duration.ZERO;
    }
    if (!time.hasReached(endOfOwnPause(claim))) {
      return time.until(endOfOwnPause(claim));
    }
    Scope scope = scopeOf(claim);
    if (scope.isPaused()) {
      // The PVC whose namespace has gone longest without a dropped write is first in line.
      Instant lastDropInNamespace = cluster.lastDrop(claim.namespace());
      var turn = new Turn(lastDropInNamespace, lastDrop(claim));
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

  /** Returns the scope whose pause and slot apply to this PVC. */
  private Scope scopeOf(Claim claim) {
    return cluster.isPaused() ? cluster : namespaces.getOrDefault(claim.namespace(), cluster);
  }

  private Instant lastDrop(Claim claim) {
    Scope namespace = namespaces.get(claim.namespace());
    return namespace == null ? NO_DROP : namespace.lastDrop(claim.uid());
  }

  /**
   * Whether a dropped write to this very PVC is on record. While it is, the PVC's writer is kept,
   * so that it can {@link #forget} the PVC later.
   */
  boolean hasDroppedWriteTo(Claim claim) {
    return !lastDrop(claim).equals(NO_DROP);
  }

  /**
   * Whether a first write to this PVC would probably be dropped, because its scope is paused or its
   * own write was dropped. This decides whether its health goes to the annotation.
   */
  boolean isExpectedToDrop(Claim claim) {
    return scopeOf(claim).isPaused() || hasDroppedWriteTo(claim);
  }

  /**
   * Whether a first write to this PVC must wait for the end of a trial interval. This decides
   * whether it is worth polling a volume only to mark its PVC as Healthy.
   */
  boolean isWaitingForTrial(Claim claim) {
    if (!time.hasReached(endOfOwnPause(claim))) {
      return true;
    }
    return scopeOf(claim).isBetweenTrials() && !isExemptFromPauses(claim);
  }

  /**
   * Whether the feature gate seems to be disabled for the whole cluster. It becomes true when a
   * write is dropped before any was stored, or while the cluster is paused. It becomes false when a
   * write is stored.
   */
  boolean seemsDisabled() {
    return seemsDisabled;
  }

  /**
   * Whether at least one first write was dropped, and none was ever stored. The cluster then cannot
   * store health, so a missing status does not count as a pending or failing write.
   */
  boolean hasDroppedEveryWrite() {
    // Until a write is stored, any dropped write sets seemsDisabled.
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
        .computeIfAbsent(claim.namespace(), name -> new Scope(PVCS_TO_PAUSE_NAMESPACE))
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
    // The PVC's scope can change while its write is in flight. For example, it may have taken the
    // cluster's slot before another PVC's drop gave its namespace a scope. So try the cluster as
    // well as the current scope. Each call does nothing unless this PVC holds that slot.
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
    /** How many members must be in {@link #newlyDropped} to pause this scope. */
    private final int quorum;

    private final Map<String, Instant> lastDropByMember = new HashMap<>();

    /**
     * The members whose writes began to be dropped after the last stored write. Only they count
     * toward a pause. A member whose writes were dropped even before that has a cause of its own,
     * such as a webhook.
     */
    private final Set<String> newlyDropped = new HashSet<>();

    private final TrialSlot slot = new TrialSlot(time);

    /** Whether the API server itself has rejected a value, which pauses without a quorum. */
    private boolean isPausedConclusively;

    /** The earliest time for the next trial. It applies only while this scope is paused. */
    private Instant nextTrial = Instant.MIN;

    Scope(int quorum) {
      this.quorum = quorum;
    }

    boolean isPaused() {
      return isPausedConclusively || newlyDropped.size() >= quorum;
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
        // The response to the current trial is overdue, so stop waiting and admit all PVCs. If each
        // trial timed out in turn, a PVC whose write would work could wait behind thousands.
        return Duration.ZERO;
      }
      return slot.tryStart(uid) ? Duration.ZERO : RECHECK_DURING_TRIAL;
    }

    /** Frees the slot only if this PVC holds it. Its failure says nothing about another's trial. */
    void endTrial(String uid) {
      slot.releaseIfHeldBy(uid);
    }

    void pauseConclusively() {
      isPausedConclusively = true;
    }

    /**
     * Ends the pause after a stored write. This frees the slot whoever holds it, because any stored
     * write answers the question that the current trial was sent for.
     */
    void resume() {
      newlyDropped.clear();
      isPausedConclusively = false;
      slot.release();
    }

    /**
     * Records a dropped write, and starts a new trial interval. This frees the slot whoever holds
     * it, because the drop is the outcome that the other PVCs were waiting for. It also clears the
     * line of waiting PVCs, because that is ordered by the times of the last drops, which have just
     * changed.
     */
    void recordDropped(String member) {
      if (!lastDropByMember.containsKey(member)) {
        newlyDropped.add(member);
      }
      lastDropByMember.put(member, time.now());
      nextTrial = time.after(trialInterval);
      slot.release();
      slot.clearLine();
    }

    void forget(String member) {
      lastDropByMember.remove(member);
      newlyDropped.remove(member);
    }
  }
}
