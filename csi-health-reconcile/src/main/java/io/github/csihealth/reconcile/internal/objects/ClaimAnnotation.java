package io.github.csihealth.reconcile.internal.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The rules for writing the {@link HealthAnnotation} of a PVC. */
public final class ClaimAnnotation {
  /** Kubernetes' limit for the total size of an object's annotations, including their names. */
  private static final int MAX_ANNOTATION_BYTES = 256 * 1024;

  /** Any health fits beside annotations with this many characters, at three bytes each. */
  private static final int HARMLESS_ANNOTATION_LENGTH = 48 * 1024;

  private ClaimAnnotation() {}

  /** Whether the PVC has the annotation, even if it was copied from another PVC. */
  public static boolean isPresent(Claim claim) {
    return claim.annotations().containsKey(HealthAnnotation.HEALTH);
  }

  /** Whether the annotation names another PVC, as after a restore. Readers then ignore it. */
  public static boolean isCopied(Claim claim) {
    return isPresent(claim) && !claim.healthByPlace().containsKey(HealthPlace.ANNOTATION);
  }

  /**
   * Whether a patch of the health annotation may depend on {@link Claim#annotations}: the PVC has
   * that annotation, or the others are so long that the health's messages may not fit beside them.
   */
  public static boolean dependsOnAnnotationsOf(Claim claim) {
    int length = 0;
    for (Map.Entry<String, String> annotation : claim.annotations().entrySet()) {
      length += annotation.getKey().length() + annotation.getValue().length();
    }
    return length > HARMLESS_ANNOTATION_LENGTH || isPresent(claim);
  }

  /** Returns the health, without its messages if they do not fit beside the other annotations. */
  public static VolumeHealthStatus shortenedToFit(Claim claim, VolumeHealthStatus health) {
    return fits(claim, health) ? health : health.withoutMessages();
  }

  /** Whether the other annotations leave room for the health, at least without its messages. */
  public static boolean hasRoomFor(Claim claim, VolumeHealthStatus health) {
    return health.isHealthy() || fits(claim, health.withoutMessages());
  }

  private static boolean fits(Claim claim, VolumeHealthStatus health) {
    var annotations = new HashMap<String, @Nullable String>(claim.annotations());
    annotations.putAll(HealthAnnotation.of(health, claim.uid()));
    // Without conditions, the new values are null, which removes the annotations. The sum counts
    // each as the text "null". That does no harm, because there are then no messages to omit.
    int totalBytes =
        annotations.entrySet().stream()
            .mapToInt(entry -> (entry.getKey() + entry.getValue()).getBytes(UTF_8).length)
            .sum();
    return totalBytes <= MAX_ANNOTATION_BYTES;
  }

  /** Whether the annotation has exactly this health. Without conditions, it must be absent. */
  public static boolean has(Claim claim, VolumeHealthStatus health) {
    if (health.isHealthy()) {
      return !isPresent(claim);
    }
    return claim.healthIn(HealthPlace.ANNOTATION).equals(health);
  }

  /** Returns the patch that gives the annotation this health; empty if it has that already. */
  public static Optional<HealthPatch> patchIfNeeded(Claim claim, VolumeHealthStatus health) {
    VolumeHealthStatus toWrite = shortenedToFit(claim, health);
    return has(claim, toWrite) ? Optional.empty() : Optional.of(patch(claim, toWrite));
  }

  /**
   * Returns the patch that writes the annotation, or removes it if there are no conditions. It goes
   * to the status subresource, which accepts metadata too. That needs no further permission, and
   * the rules for other updates of a PVC, such as a LimitRange, do not apply there.
   */
  public static HealthPatch patch(Claim claim, VolumeHealthStatus health) {
    var patch = JsonNodeFactory.instance.objectNode();
    // The UID makes the API server reject the patch if the PVC was recreated.
    var metadata = patch.putObject("metadata").put("uid", claim.uid());
    if (!claim.resourceVersion().isEmpty()) {
      metadata.put("resourceVersion", claim.resourceVersion());
    }
    HealthAnnotation.of(health, claim.uid()).forEach(metadata.putObject("annotations")::put);
    return new HealthPatch(ObjectKeys.statusPath(claim), patch.toString());
  }
}
