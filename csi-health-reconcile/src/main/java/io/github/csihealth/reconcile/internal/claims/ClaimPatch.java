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
 * A merge patch for one of the places in which a PVC stores health. {@link HealthPlace#NONE} makes
 * it a read that every client can send, also one that cannot parse the health itself.
 *
 * @param stored the health that the PVC has
 * @param health the health that it gets
 * @param value what this place gets: the health, or none if that belongs in the other place
 */
public record ClaimPatch(
    Claim claim,
    VolumeHealthStatus stored,
    VolumeHealthStatus health,
    HealthPlace place,
    VolumeHealthStatus value)
    implements Write {

  /** What all annotations of an object may have together, names included. */
  private static final int MAX_ANNOTATION_BYTES = 256 << 10;

  static ClaimPatch toStatus(Claim claim, VolumeHealthStatus stored, VolumeHealthStatus health) {
    return new ClaimPatch(claim, stored, health, HealthPlace.STATUS, health);
  }

  /** A patch with this health for the annotation, without messages if they do not fit. */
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
   * Whether the status has no health yet. Only then does a disabled feature gate drop the patch.
   */
  boolean isFirst() {
    return place == HealthPlace.STATUS && !isRemoval() && !ClaimStorage.hasStatus(claim);
  }

  /** Whether this only stores Healthy or Unknown. */
  public boolean isExplicit() {
    return place == HealthPlace.STATUS
        && !value.equals(stored)
        && (value.isReportedHealthy() || value.state() == HealthState.UNKNOWN);
  }

  boolean changesSomething() {
    VolumeHealthStatus before = claim.healthIn(place);
    return (place == HealthPlace.ANNOTATION && isRemoval())
        ? claim.annotations().containsKey(HealthAnnotation.HEALTH) // That of another PVC, too.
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
