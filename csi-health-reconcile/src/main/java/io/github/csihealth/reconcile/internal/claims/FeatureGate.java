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
 * Finds out where the API server drops health. While its feature gate is disabled, it responds with
 * 200 to a PVC's first health and drops it, but so does a mutating webhook for the PVCs that it
 * selects. So a dropped write pauses only its PVC, a few pause their namespace, and a few
 * namespaces pause the cluster. While a scope is paused, its PVCs take turns to send one trial per
 * interval. Once any write was stored, a webhook is the likelier cause, and a PVC waits only if it
 * was dropped itself.
 */
final class FeatureGate {
  private static final int PVCS_AS_EVIDENCE = 2;
  private static final int NAMESPACES_AS_EVIDENCE = 3;

  /** How long others wait for the response to a trial, and for the PVC whose turn it is. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private static final Duration DURING_TRIAL = Duration.ofSeconds(1);

  /** When writes to a PVC's namespace and to itself were last dropped. The earliest goes first. */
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

  /** Only those with a dropped write. */
  private final Map<String, Scope> namespaces = new HashMap<>();

  private boolean hasStored;
  private boolean isDisabled;

  FeatureGate(Timeline time, Duration interval) {
    this.time = time;
    this.interval = interval;
  }

  /** How long a first write must wait. If the time is zero, the caller must send it. */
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

  /** Whether the cluster is paused, or has only ever dropped health. This holds nothing back. */
  boolean isDisabled() {
    return isDisabled;
  }

  /** Whether every first write so far was dropped, and there was one. */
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
   * Records that the API server rejected a value as unsupported. No webhook explains that, so the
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

  /** A trial that failed proves nothing, so the next write is the trial. */
  void failed(Claim claim) {
    Stream.of(cluster, scopeOf(claim))
        .filter(scope -> scope.onTrial.equals(claim.uid()))
        .forEach(scope -> scope.onTrial = "");
  }

  /** Call this when a PVC is gone, or needs no first write any more. */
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

    /** Members first dropped since a write was last stored. The others have their own trouble. */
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
      Turn first = firstInLine == null || turn.isBefore(firstInLine) ? turn : firstInLine;
      firstInLine = first;
      if (isPaused() && !time.hasReached(nextTrial)) {
        return time.until(nextTrial);
      } else if ((!onTrial.isEmpty() && !time.hasReached(trialEnds))
          || (isPaused() && first.isBefore(turn) && isReserved())) {
        return DURING_TRIAL;
      }
      onTrial = uid;
      trialEnds = time.after(PATIENCE);
      firstInLine = null;
      reservedUntil = null;
      return Duration.ZERO;
    }

    private boolean isReserved() {
      reservedUntil = Objects.requireNonNullElse(reservedUntil, time.after(PATIENCE));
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

    /** Returns whether no member is left. */
    boolean forget(String member) {
      droppedAt.remove(member);
      evidence.remove(member);
      return droppedAt.isEmpty();
    }
  }
}
