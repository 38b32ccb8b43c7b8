package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects for which PVCs the API server drops health. While the feature gate is disabled, the API
 * server responds with 200 to the first health of a PVC and drops it, but so does a mutating
 * webhook for the PVCs that it selects. Therefore one dropped write pauses only its PVC, two PVCs
 * pause their namespace, and three namespaces pause the cluster. While a scope is paused, its PVCs
 * take turns to send one trial write per interval. Once any write was stored, a webhook is the
 * likelier cause, and a PVC waits only if its own write was dropped.
 */
final class FeatureGate {
  private static final int PVCS_AS_EVIDENCE = 2;
  private static final int NAMESPACES_AS_EVIDENCE = 3;

  /**
   * How long other PVCs wait for the response to a trial write, and for the PVC whose turn it is.
   */
  private static final Duration TRIAL_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration DURING_TRIAL = Duration.ofSeconds(1);

  /**
   * A PVC's position in the order of trials: when a write was last dropped in its namespace, and
   * for the PVC itself. The earliest goes first.
   */
  private record Turn(Instant ofNamespace, Instant ofClaim) {
    boolean isBefore(Turn other) {
      return ofNamespace.equals(other.ofNamespace)
          ? ofClaim.isBefore(other.ofClaim)
          : ofNamespace.isBefore(other.ofNamespace);
    }
  }

  private final Timeline time;
  private final Duration interval;
  private final Scope cluster = new Scope(NAMESPACES_AS_EVIDENCE);

  /** The namespaces in which a write was dropped. */
  private final Map<String, Scope> namespaces = new HashMap<>();

  private boolean hasStored;
  private boolean isDisabled;

  FeatureGate(Timeline time, Duration interval) {
    this.time = time;
    this.interval = interval;
  }

  /**
   * Returns how long the first write of health to a PVC must wait. If the result is zero, the
   * caller must send the write, because it may be the trial that other PVCs wait for.
   */
  Duration delay(Claim claim) {
    if (deservesOwnTrial(claim)) {
      return Duration.ZERO;
    }
    Instant droppedAt = droppedAt(claim);
    return time.hasReached(droppedAt.plus(interval))
        ? scopeOf(claim)
            .delay(claim.uid(), new Turn(cluster.droppedAt(claim.namespace()), droppedAt))
        : time.until(droppedAt.plus(interval));
  }

  private boolean deservesOwnTrial(Claim claim) {
    return hasStored && !cluster.isConclusive && !hasDropped(claim);
  }

  private Scope scopeOf(Claim claim) {
    return cluster.isPaused() ? cluster : namespaces.getOrDefault(claim.namespace(), cluster);
  }

  private Instant droppedAt(Claim claim) {
    Scope namespace = namespaces.get(claim.namespace());
    return namespace == null ? Instant.MIN : namespace.droppedAt(claim.uid());
  }

  /** Whether the namespace of this PVC or the cluster is paused. */
  boolean isPaused(Claim claim) {
    return scopeOf(claim).isPaused();
  }

  /** Whether a first write to this PVC is expected to be dropped. */
  boolean drops(Claim claim) {
    return isPaused(claim) || hasDropped(claim);
  }

  boolean hasDropped(Claim claim) {
    return !droppedAt(claim).equals(Instant.MIN);
  }

  /** Whether a first write to this PVC is expected to be dropped, and no trial is due. */
  boolean holdsBack(Claim claim) {
    return !time.hasReached(droppedAt(claim).plus(interval))
        || (isPaused(claim)
            && !deservesOwnTrial(claim)
            && !time.hasReached(scopeOf(claim).nextTrial));
  }

  /**
   * Whether the feature gate seems to be disabled. That begins when a write is dropped before any
   * was stored, or while the cluster is paused. It ends only when a write is stored.
   */
  boolean isDisabled() {
    return isDisabled;
  }

  /** Whether at least one first write was dropped, and none was stored. */
  boolean hasOnlyDropped() {
    return isDisabled && !hasStored;
  }

  void stored(Claim claim) {
    hasStored = true;
    isDisabled = false;
    cluster.stored();
    scopeOf(claim).stored();
    forget(claim);
  }

  /**
   * Records that the API server itself rejected a value as unsupported. That is conclusive, so the
   * whole cluster is paused at once.
   */
  void rejectedAsUnsupported(Claim claim) {
    cluster.isConclusive = true;
    dropped(claim);
  }

  /** Records that a write to this PVC was not stored, which may be the work of a webhook. */
  void dropped(Claim claim) {
    namespaces
        .computeIfAbsent(claim.namespace(), name -> new Scope(PVCS_AS_EVIDENCE))
        .dropped(claim.uid());
    cluster.dropped(claim.namespace());
    isDisabled |= !hasStored || cluster.isPaused();
  }

  /**
   * Ends the trial of a PVC whose write has failed. A failure proves nothing about the feature
   * gate, so the next write becomes the trial.
   */
  void failed(Claim claim) {
    Stream.of(cluster, scopeOf(claim))
        .filter(scope -> scope.onTrial.equals(claim.uid()))
        .forEach(scope -> scope.onTrial = "");
  }

  /** Removes the evidence about a PVC that is gone, or no longer needs a first write. */
  void forget(Claim claim) {
    Scope namespace = namespaces.get(claim.namespace());
    if (namespace != null && namespace.forget(claim.uid())) {
      namespaces.remove(claim.namespace());
      cluster.forget(claim.namespace());
    }
  }

  /** A namespace, whose members are PVC UIDs, or the cluster, whose members are namespaces. */
  private final class Scope {
    private final int quorum;
    private final Map<String, Instant> droppedAt = new HashMap<>();

    /**
     * The members whose first dropped write came after the last stored write. Members that were
     * dropped earlier have a cause of their own, such as a webhook.
     */
    private final Set<String> evidence = new HashSet<>();

    private boolean isConclusive;
    private String onTrial = "";
    private Instant trialEnds = Instant.MIN;
    private Instant nextTrial = Instant.MIN;
    private @Nullable Turn firstInLine;
    private @Nullable Instant reservedUntil;

    Scope(int quorum) {
      this.quorum = quorum;
    }

    boolean isPaused() {
      return isConclusive || evidence.size() >= quorum;
    }

    Instant droppedAt(String member) {
      return droppedAt.getOrDefault(member, Instant.MIN);
    }

    Duration delay(String uid, Turn turn) {
      if (hasStored && !isPaused()) {
        return Duration.ZERO;
      }
      if (!isPaused() && !onTrial.isEmpty() && time.hasReached(trialEnds)) {
        // The trial hangs. If trials went on one by one, a working PVC could wait for thousands.
        return Duration.ZERO;
      }
      Turn first = firstInLine == null || turn.isBefore(firstInLine) ? turn : firstInLine;
      firstInLine = first;
      if (isPaused() && !time.hasReached(nextTrial)) {
        return time.until(nextTrial);
      } else if ((!onTrial.isEmpty() && !time.hasReached(trialEnds))
          || (isPaused() && first.isBefore(turn) && isReserved())) {
        return DURING_TRIAL;
      }
      onTrial = uid;
      trialEnds = time.after(TRIAL_TIMEOUT);
      firstInLine = null;
      reservedUntil = null;
      return Duration.ZERO;
    }

    private boolean isReserved() {
      reservedUntil = Objects.requireNonNullElse(reservedUntil, time.after(TRIAL_TIMEOUT));
      return !time.hasReached(reservedUntil);
    }

    void stored() {
      evidence.clear();
      isConclusive = false;
      onTrial = "";
    }

    void dropped(String member) {
      if (droppedAt.put(member, time.now()) == null) {
        evidence.add(member);
      }
      onTrial = "";
      nextTrial = time.after(interval);
      firstInLine = null;
    }

    /** Removes a member, and returns whether none is left. */
    boolean forget(String member) {
      droppedAt.remove(member);
      evidence.remove(member);
      return droppedAt.isEmpty();
    }
  }
}
