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
 * @param unboundClaims the names of the PVCs that were unbound at the stop, and so had no data to
 *     lose
 * @param existingClaims the names of the PVCs that existed at the stop; absent if no PVC was
 *     missing
 */
record StoppedState(
    int replicas,
    long generation,
    Set<String> unboundClaims,
    Optional<Set<String>> existingClaims) {

  static final String REPLICAS = "scaler.example.com/replicas";
  private static final String GENERATION = "scaler.example.com/generation";

  // These two annotations hold comma-separated PVC names.
  private static final String UNBOUND = "scaler.example.com/unbound-claims";
  private static final String EXISTING = "scaler.example.com/existing-claims";

  static final List<String> ANNOTATIONS = List.of(REPLICAS, GENERATION, UNBOUND, EXISTING);

  /** Returns the annotations for the update that scales this StatefulSet to zero. */
  static Map<String, String> annotationsForStop(StatefulSet set, int replicas, SetClaims claims) {
    long generationAfterUpdate = set.getMetadata().getGeneration() + 1;
    var annotations = new HashMap<String, String>();
    annotations.put(REPLICAS, Integer.toString(replicas));
    annotations.put(GENERATION, Long.toString(generationAfterUpdate));
    annotations.put(UNBOUND, String.join(",", claims.unboundNames()));
    if (claims.missingCount() > 0) {
      annotations.put(EXISTING, String.join(",", claims.names()));
    }
    return annotations;
  }

  /** Returns annotations that record the current generation, and keep the stored PVC names. */
  static Map<String, String> annotationsAfterSpecChange(StatefulSet set, int replicas) {
    var annotations = new HashMap<String, String>();
    annotations.put(REPLICAS, Integer.toString(replicas));
    annotations.put(GENERATION, Long.toString(set.getMetadata().getGeneration()));
    annotations.put(UNBOUND, annotation(set, UNBOUND));
    if (!annotation(set, EXISTING).isEmpty()) {
      annotations.put(EXISTING, annotation(set, EXISTING));
    }
    return annotations;
  }

  /** Whether the StatefulSet is annotated as stopped by the scaler, even with an invalid value. */
  static boolean isStoredIn(StatefulSet set) {
    return !annotation(set, REPLICAS).isEmpty();
  }

  /**
   * Reads the annotations; empty unless the replica count is a positive number. Without a readable
   * generation, the spec counts as unchanged since the stop.
   */
  static Optional<StoppedState> read(StatefulSet set) {
    Integer replicas = Ints.tryParse(annotation(set, REPLICAS));
    if (replicas == null || replicas <= 0) {
      return Optional.empty();
    }
    Long generation = Longs.tryParse(annotation(set, GENERATION));
    Set<String> existing = splitNames(annotation(set, EXISTING));
    return Optional.of(
        new StoppedState(
            replicas,
            Objects.requireNonNullElse(generation, set.getMetadata().getGeneration()),
            splitNames(annotation(set, UNBOUND)),
            existing.isEmpty() ? Optional.empty() : Optional.of(existing)));
  }

  /** Returns how many of the PVCs that existed at the stop no longer exist. */
  long countLost(SetClaims current) {
    if (existingClaims.isPresent()) {
      return Sets.difference(existingClaims.get(), Set.copyOf(current.names())).size();
    }
    return current.missingCount();
  }

  /** Whether the PVC existed and was Bound at the stop, so that it may have held data. */
  boolean wasBound(String claimName) {
    boolean wasMissing = existingClaims.isPresent() && !existingClaims.get().contains(claimName);
    return !wasMissing && !unboundClaims.contains(claimName);
  }

  /** Returns the value of an annotation, or an empty string if the StatefulSet lacks it. */
  private static String annotation(StatefulSet set, String key) {
    return set.getMetadata().getAnnotations().getOrDefault(key, "");
  }

  private static Set<String> splitNames(String commaSeparated) {
    return Set.copyOf(Splitter.on(',').omitEmptyStrings().splitToList(commaSeparated));
  }
}
