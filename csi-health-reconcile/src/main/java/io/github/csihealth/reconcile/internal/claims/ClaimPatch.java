package io.github.csihealth.reconcile.internal.claims;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.write.Write;
import java.util.HashMap;
import org.jspecify.annotations.Nullable;

/**
 * A merge patch for one of the places in which a PVC stores health. With {@link HealthPlace#NONE},
 * the patch is empty and serves as a read, which works even with a client that cannot parse the
 * health.
 *
 * @param stored the health that the PVC has
 * @param health the health that the PVC should have
 * @param value the value to write to this place: the health, or none if the health belongs in the
 *     other place
 */
public record ClaimPatch(
    Claim claim,
    VolumeHealthStatus stored,
    VolumeHealthStatus health,
    HealthPlace place,
    VolumeHealthStatus value)
    implements Write {

  /** Kubernetes' limit for the total size of an object's annotations, including their names. */
  private static final int MAX_ANNOTATION_BYTES = 256 << 10;

  static ClaimPatch toStatus(Claim claim, VolumeHealthStatus stored, VolumeHealthStatus health) {
    return new ClaimPatch(claim, stored, health, HealthPlace.STATUS, health);
  }

  /**
   * Returns a patch that writes this health to the annotation, without messages if they do not fit.
   */
  ClaimPatch toAnnotation() {
    var annotations = new HashMap<String, @Nullable String>(claim.annotations());
    annotations.putAll(HealthAnnotation.of(health, claim.uid()));
    int bytes =
        annotations.entrySet().stream()
            .mapToInt(entry -> (entry.getKey() + entry.getValue()).getBytes(UTF_8).length)
            .sum();
    var fitting = bytes <= MAX_ANNOTATION_BYTES ? health : health.withoutMessages();
    return new ClaimPatch(claim, stored, health, HealthPlace.ANNOTATION, fitting);
  }

  ClaimPatch clearing(HealthPlace other) {
    return new ClaimPatch(claim, stored, health, other, VolumeHealthStatus.ABSENT);
  }

  boolean isRemoval() {
    return value.conditions().isEmpty();
  }

  /**
   * Whether this patch adds health to a status that has none yet. A disabled feature gate drops
   * only such a patch.
   */
  boolean isFirst() {
    return place == HealthPlace.STATUS && !isRemoval() && !ClaimStorage.hasStatus(claim);
  }

  /** Whether this patch only stores Healthy or Unknown. */
  public boolean isExplicit() {
    return place == HealthPlace.STATUS
        && !value.equals(stored)
        && (value.isReportedHealthy() || value.state() == HealthState.UNKNOWN);
  }

  boolean changesSomething() {
    VolumeHealthStatus before = claim.healthIn(place);
    // A removal also applies to an annotation that was copied from another PVC.
    return (place == HealthPlace.ANNOTATION && isRemoval())
        ? claim.annotations().containsKey(HealthAnnotation.HEALTH)
        : before.state() != value.state() || (!isRemoval() && !before.equals(value));
  }

  @Override
  public String part() {
    return isExplicit() ? "explicit" : place.name();
  }

  @Override
  public Object content() {
    return value.conditions();
  }

  @Override
  public HealthChange change() {
    return HealthChange.between(stored, health);
  }

  @Override
  public Priority priority() {
    return isExplicit() ? Priority.OPTIONAL : Priority.of(health);
  }

  @Override
  public boolean isRead() {
    return place == HealthPlace.NONE;
  }

  @Override
  public HealthPatch patch() {
    if (place == HealthPlace.STATUS) {
      return HealthPatch.ofClaim(claim, value, KubernetesVersion.V1_38);
    }
    var patch = JsonNodeFactory.instance.objectNode();
    var metadata = patch.putObject("metadata").put("uid", claim.uid());
    if (!isRead()) {
      HealthAnnotation.of(value, claim.uid()).forEach(metadata.putObject("annotations")::put);
    }
    String path =
        "/api/v1/namespaces/" + claim.namespace() + "/persistentvolumeclaims/" + claim.name();
    return new HealthPatch(isRead() ? path + "/status" : path, patch.toString());
  }
}
