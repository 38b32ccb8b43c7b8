package io.github.csihealth.examples.scaler;

import com.google.common.base.Splitter;
import com.google.common.collect.Sets;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * What the scaler must know to restart a StatefulSet that it has stopped. It is stored in the
 * StatefulSet's annotations, so that it outlasts a restart of the scaler.
 *
 * @param replicas the replica count before the stop
 * @param generation the last generation at which no user had scaled the StatefulSet
 * @param unboundClaims the comma-separated names of the PVCs that were unbound at the stop, and so
 *     had no data to lose
 * @param existingClaims the comma-separated names of the PVCs that existed at the stop, or {@link
 *     #ALL_EXISTED}
 */
record StoppedState(int replicas, long generation, String unboundClaims, String existingClaims) {

  static final String REPLICAS = "scaler.example.com/replicas";
  private static final String GENERATION = "scaler.example.com/generation";
  private static final String UNBOUND = "scaler.example.com/unbound-claims";
  private static final String EXISTING = "scaler.example.com/existing-claims";

  static final List<String> ANNOTATIONS = List.of(REPLICAS, GENERATION, UNBOUND, EXISTING);

  /**
   * No PVC was missing at the stop. The PVCs are then not listed, and the annotation is omitted.
   */
  private static final String ALL_EXISTED = "";

  private static final Splitter NAMES = Splitter.on(',').omitEmptyStrings();

  /** Returns the state to store in the update that scales this StatefulSet to zero. */
  static StoppedState forStopOf(StatefulSet set, int replicas, SetClaims claims) {
    long generationAfterUpdate = set.getMetadata().getGeneration() + 1;
    return new StoppedState(
        replicas,
        generationAfterUpdate,
        String.join(",", claims.unboundNames()),
        claims.missingCount() > 0 ? String.join(",", claims.names()) : ALL_EXISTED);
  }

  /** Whether the StatefulSet is annotated as stopped by the scaler, even with an invalid value. */
  static boolean isStoredIn(StatefulSet set) {
    return !set.getMetadata().getAnnotations().getOrDefault(REPLICAS, "").isEmpty();
  }

  /**
   * Reads the annotations; empty unless the replica count is a positive number. Without a readable
   * generation, the spec counts as unchanged since the stop.
   */
  static Optional<StoppedState> read(StatefulSet set) {
    Map<String, String> annotations = set.getMetadata().getAnnotations();
    Integer replicas = Ints.tryParse(annotations.getOrDefault(REPLICAS, ""));
    if (replicas == null || replicas <= 0) {
      return Optional.empty();
    }
    Long generation = Longs.tryParse(annotations.getOrDefault(GENERATION, ""));
    return Optional.of(
        new StoppedState(
            replicas,
            Objects.requireNonNullElse(generation, set.getMetadata().getGeneration()),
            annotations.getOrDefault(UNBOUND, ""),
            annotations.getOrDefault(EXISTING, ALL_EXISTED)));
  }

  Map<String, String> toAnnotations() {
    var annotations =
        new HashMap<>(
            Map.of(
                REPLICAS, Integer.toString(replicas),
                GENERATION, Long.toString(generation),
                UNBOUND, unboundClaims));
    if (!existingClaims.equals(ALL_EXISTED)) {
      annotations.put(EXISTING, existingClaims);
    }
    return annotations;
  }

  StoppedState withGeneration(long newGeneration) {
    return new StoppedState(replicas, newGeneration, unboundClaims, existingClaims);
  }

  /** Returns how many of the PVCs that existed at the stop no longer exist. */
  long countLost(SetClaims current) {
    if (allExisted()) {
      return current.missingCount();
    }
    return Sets.difference(Set.copyOf(existingNames()), Set.copyOf(current.names())).size();
  }

  /** Whether the PVC existed and was Bound at the stop, so that it may have held data. */
  boolean wasBound(String claimName) {
    boolean existed = allExisted() || existingNames().contains(claimName);
    return existed && !NAMES.splitToList(unboundClaims).contains(claimName);
  }

  private boolean allExisted() {
    return existingNames().isEmpty();
  }

  private List<String> existingNames() {
    return NAMES.splitToList(existingClaims);
  }
}
