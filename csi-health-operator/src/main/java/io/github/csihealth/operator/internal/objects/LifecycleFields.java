package io.github.csihealth.operator.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.time.Instant;
import java.util.Set;

/** Reads who owns a Kubernetes object, and how far it is between its creation and its deletion. */
public final class LifecycleFields {
  private static final Set<String> FINAL_POD_PHASES = Set.of("Succeeded", "Failed");

  private LifecycleFields() {}

  /** Returns {@code metadata.uid}, or the fallback if it is missing or null. */
  public static String uidOr(JsonNode object, String fallback) {
    return object.path("metadata").path("uid").asText(fallback);
  }

  /**
   * The owner reference with {@code controller: true}, or else the first one; a missing node if the
   * object has no owner. {@link io.github.csihealth.model.Claim#ownerPodUid}, in contrast, accepts
   * only the controller, as Kubernetes does for a generic ephemeral volume.
   */
  public static JsonNode controllerOrFirstOwner(JsonNode object) {
    JsonNode owners = object.at("/metadata/ownerReferences");
    for (JsonNode owner : owners) {
      if (owner.path("controller").asBoolean()) {
        return owner;
      }
    }
    return owners.path(0);
  }

  /** When the object was created; {@link Instant#MAX} if that is missing or unreadable. */
  public static Instant creationTime(JsonNode object) {
    return ObjectFields.time(object.at("/metadata/creationTimestamp"));
  }

  /**
   * When the grace period of a Terminating object ends; {@link Instant#MAX} if the object is not
   * Terminating, or the time is unreadable.
   */
  public static Instant deletionTime(JsonNode object) {
    return ObjectFields.time(object.at("/metadata/deletionTimestamp"));
  }

  /** Whether a pod, PVC or PersistentVolume is in this phase. */
  public static boolean hasPhase(JsonNode object, String phase) {
    return phase(object).equals(phase);
  }

  /** Whether a pod has succeeded or failed, which includes an eviction by the kubelet. */
  public static boolean hasEnded(JsonNode pod) {
    return FINAL_POD_PHASES.contains(phase(pod));
  }

  private static String phase(JsonNode object) {
    return object.at("/status/phase").asText();
  }

  /** Whether the pod has the label that a StatefulSet gives its pods. */
  public static boolean hasStatefulSetLabel(JsonNode pod) {
    return ObjectFields.labels(pod).has("statefulset.kubernetes.io/pod-name");
  }
}
