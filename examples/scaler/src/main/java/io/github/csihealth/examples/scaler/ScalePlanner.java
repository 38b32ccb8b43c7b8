package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ActionGuard;
import io.github.csihealth.reconcile.Decision;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Decides what to do about one StatefulSet. It does no I/O. */
record ScalePlanner(StatefulSet set, SetClaims.Index allClaims) {

  /** Annotation on a stopped StatefulSet: its replica count before it was stopped. */
  static final String REPLICAS = "scaler.example.com/replicas";

  /** Annotation on a stopped StatefulSet: the last generation at which no user had scaled it. */
  private static final String GENERATION = "scaler.example.com/generation";

  /**
   * Annotation on a stopped StatefulSet: its PVCs that were unbound, and so had no data to lose.
   */
  private static final String UNBOUND = "scaler.example.com/unbound-claims";

  /**
   * Annotation on a stopped StatefulSet that lacked a PVC: the PVCs that existed. Without the
   * annotation, all of them existed.
   */
  private static final String EXISTING = "scaler.example.com/existing-claims";

  /**
   * Annotation on a StatefulSet that a user started during a failure, until its PVCs are
   * accessible.
   */
  private static final String OVERRIDDEN = "scaler.example.com/overridden";

  private static final Duration MIN_AGE = Duration.ofMinutes(10);

  /** A decision: the Event to emit, and the StatefulSet to store, if it changes. */
  record Step(String reason, String message, Optional<StatefulSet> update) {}

  /**
   * The next step; empty if there is nothing to decide.
   *
   * @param wasAtZero whether the StatefulSet had no replicas at the last poll
   */
  Optional<Step> plan(ActionGuard guard, boolean wasAtZero, Instant now) {
    int replicas = replicas(set);
    boolean wasStopped = !annotation(REPLICAS).isEmpty();
    if (replicas == 0) {
      return wasStopped ? planStart() : Optional.empty();
    }
    var claims = SetClaims.of(set, replicas, allClaims);
    if (wasStopped || (wasAtZero && !claims.areAccessible())) {
      return update(
          "ScalingOverridden",
          "A user started the StatefulSet; it is left alone until its PVCs are accessible",
          replicas,
          Map.of(OVERRIDDEN, "true"));
    }
    if (!annotation(OVERRIDDEN).isEmpty()) {
      return claims.areAccessible()
          ? update(
              "ScalingResumed",
              "All PVCs are accessible; the next failure stops the StatefulSet again",
              replicas,
              Map.of())
          : Optional.empty();
    }
    Optional<Step> unproven = Optional.empty();
    for (Claim claim : claims.claims().toList()) {
      Decision decision = guard.checkAge(claim, Set.of(INACCESSIBLE), MIN_AGE, now);
      if (decision.isSafe()) {
        return planStop(claims, "PVC " + claim.name() + " stays inaccessible");
      }
      if (decision.reason() == Decision.Reason.UNPROVEN) {
        unproven = block("NotScalingDown", "PVC " + claim.name() + ": " + decision.message());
      }
    }
    return unproven;
  }

  private Optional<Step> planStop(SetClaims claims, String cause) {
    Optional<String> loss = whyScalingDeletes(claims);
    return loss.isPresent()
        ? block("NotScalingDown", cause + ", but scaling down would delete PVCs: " + loss.get())
        : update(
            "ScaledDown",
            "%s: scale from %s to 0".formatted(cause, replicas(set)),
            0,
            stopped(
                replicas(set),
                generation() + 1,
                String.join(",", claims.unbound()),
                claims.missing() > 0 ? String.join(",", claims.names()) : ""));
  }

  private Optional<String> whyScalingDeletes(SetClaims claims) {
    var retention = set.getSpec().getPersistentVolumeClaimRetentionPolicy();
    if (retention != null && "Delete".equals(retention.getWhenScaled())) {
      return Optional.of("persistentVolumeClaimRetentionPolicy.whenScaled is Delete");
    }
    return set.getSpec().getTemplate().getSpec().getVolumes().stream()
        .filter(volume -> volume.getEphemeral() != null)
        .map(volume -> "volume " + volume.getName() + " is ephemeral")
        .findFirst()
        .or(() -> allClaims.ownedByPodOf(set).map(name -> name + " is owned by a pod"))
        .or(
            () ->
                claims
                    .terminating()
                    .or(() -> allClaims.terminatingInPodOf(set))
                    .map(name -> name + " is Terminating, and only its pod keeps it"));
  }

  private Optional<Step> planStart() {
    Integer replicas = Ints.tryParse(annotation(REPLICAS));
    if (replicas == null || replicas <= 0) {
      return block("NotScalingUp", "The annotation " + REPLICAS + " must be a positive number");
    }
    // Scaling up and back to zero takes two spec changes, so a single change was not scaling.
    long changes =
        generation()
            - Objects.requireNonNullElse(Longs.tryParse(annotation(GENERATION)), generation());
    if (changes < 0 || changes > 1) {
      return update(
          "ScalingOverridden",
          "A user may have scaled the StatefulSet to 0; it stays there. It had %s replicas"
              .formatted(replicas),
          0,
          Map.of());
    }
    if (changes == 1) {
      return update(
          "SpecChanged",
          "The spec changed, but not its replicas; the StatefulSet is still restarted on recovery",
          0,
          stopped(replicas, generation(), annotation(UNBOUND), annotation(EXISTING)));
    }
    var claims = SetClaims.of(set, replicas, allClaims);
    Optional<String> loss = whyDataIsMissing(claims);
    if (loss.isPresent()) {
      return block(
          "NotScalingUp",
          "%s, so a replica would start on an empty volume. Restore the PVC, or scale to %s yourself"
              .formatted(loss.get(), replicas));
    }
    return claims.areAccessible()
        ? update(
            "ScaledUp", "All PVCs are accessible: scale from 0 to " + replicas, replicas, Map.of())
        : Optional.empty();
  }

  private Optional<String> whyDataIsMissing(SetClaims claims) {
    List<String> existed = Splitter.on(',').omitEmptyStrings().splitToList(annotation(EXISTING));
    long lost =
        existed.isEmpty()
            ? claims.missing()
            : Sets.difference(Set.copyOf(existed), Set.copyOf(claims.names())).size();
    if (lost > 0) {
      return Optional.of("The StatefulSet is missing " + lost + " of its PVCs");
    }
    List<String> neverBound = Splitter.on(',').splitToList(annotation(UNBOUND));
    return claims
        .terminating()
        .map(name -> "PVC " + name + " is Terminating")
        .or(
            () ->
                claims.unbound().stream()
                    .filter(name -> !neverBound.contains(name))
                    .filter(name -> existed.isEmpty() || existed.contains(name))
                    .map(name -> "PVC " + name + " is no longer Bound")
                    .findFirst());
  }

  private static Map<String, String> stopped(
      int replicas, long generation, String unbound, String existing) {
    var state =
        new HashMap<>(
            Map.of(
                REPLICAS,
                Integer.toString(replicas),
                GENERATION,
                Long.toString(generation),
                UNBOUND,
                unbound));
    if (!existing.isEmpty()) {
      state.put(EXISTING, existing);
    }
    return state;
  }

  static int replicas(StatefulSet set) {
    return Objects.requireNonNullElse(set.getSpec().getReplicas(), 1);
  }

  private long generation() {
    return set.getMetadata().getGeneration();
  }

  private String annotation(String name) {
    return set.getMetadata().getAnnotations().getOrDefault(name, "");
  }

  private static Optional<Step> block(String reason, String message) {
    return Optional.of(new Step(reason, message, Optional.empty()));
  }

  private Optional<Step> update(
      String reason, String message, int replicas, Map<String, String> state) {
    var metadata = new StatefulSetBuilder(set).editMetadata();
    List.of(REPLICAS, GENERATION, UNBOUND, EXISTING, OVERRIDDEN)
        .forEach(metadata::removeFromAnnotations);
    StatefulSet next =
        metadata
            .addToAnnotations(state)
            .endMetadata()
            .editSpec()
            .withReplicas(replicas)
            .endSpec()
            .build();
    return Optional.of(new Step(reason, message, Optional.of(next)));
  }
}
