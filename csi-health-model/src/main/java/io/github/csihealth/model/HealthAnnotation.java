package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The annotations that store the health of a PersistentVolumeClaim (PVC) on clusters whose API
 * server drops {@code status.healthStatus}, as it does while the {@code CSIVolumeHealth} feature
 * gate is disabled. {@link Claim#parse} reads both places, so readers do not need this class.
 */
public final class HealthAnnotation {

  /**
   * The key of the annotation that holds the health, in the JSON of {@code status.healthStatus}.
   */
  public static final String HEALTH = "csihealth.github.io/health";

  /**
   * The key of the annotation that holds the UID of the PVC that the health describes. A PVC that
   * is copied, or restored from a backup, keeps its annotations but gets a new UID, so that its
   * health is ignored.
   */
  public static final String CLAIM_UID = "csihealth.github.io/health-claim-uid";

  private HealthAnnotation() {}

  /**
   * Returns the annotations that store this health on a PVC, for use in a JSON merge patch.
   *
   * @param claimUid the {@code metadata.uid} of the PVC
   * @return the values of {@link #HEALTH} and {@link #CLAIM_UID}. If the health has no conditions,
   *     both are null, which makes a merge patch remove them
   */
  public static Map<String, @Nullable String> of(VolumeHealthStatus health, String claimUid) {
    requireNonNull(health, "health");
    requireNonNull(claimUid, "claimUid");
    boolean isHealthy = health.conditions().isEmpty();
    var annotations = new HashMap<String, @Nullable String>();
    annotations.put(HEALTH, isHealthy ? null : health.toJson());
    annotations.put(CLAIM_UID, isHealthy ? null : claimUid);
    return annotations;
  }

  /**
   * Reads the annotated health from the metadata of a PVC. The result is empty if there is none, or
   * if it was copied from another PVC. It is unknown if either UID is unreadable.
   */
  static Optional<VolumeHealthStatus> read(JsonPart metadata) {
    JsonPart annotations = metadata.object("annotations");
    if (!annotations.part(HEALTH).isPresent()) {
      return Optional.empty();
    }
    if (metadata.hasUnreadableText("uid") || annotations.hasUnreadableText(CLAIM_UID)) {
      return Optional.of(VolumeHealthStatus.UNREADABLE);
    }
    if (!annotations.text(CLAIM_UID).equals(metadata.text("uid"))) {
      annotations.part(HEALTH).addProblem("belongs to another PVC, of which this one is a copy");
      return Optional.empty();
    }
    return Optional.of(VolumeHealthStatus.read(annotations.embeddedObject(HEALTH)));
  }
}
