package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.Set;

/**
 * The owner that controls an object, or else its first. All texts are empty if there is none.
 *
 * @param isCustom whether it is a custom resource, which can have the kind of a built-in one
 */
public record Owner(String kind, String name, String uid, boolean isCustom) {

  /** No owner, and those whose pods do not replicate each other's data. */
  private static final Set<String> WITHOUT_REPLICAS =
      Set.of("", "ReplicaSet", "ReplicationController", "DaemonSet", "Job");

  /** The owners of pods that an administrator starts to rescue or copy data. */
  private static final Set<String> ONE_OFF = Set.of("", "Job");

  public static Owner controllerOrFirst(JsonNode object) {
    JsonNode owner = ObjectFields.controllerOrFirstOwner(object);
    return new Owner(
        owner.path("kind").asText(),
        owner.path("name").asText(),
        owner.path("uid").asText(),
        owner.path("apiVersion").asText().contains(".")); // The group of a CRD must have a dot.
  }

  public boolean isStatefulSet() {
    return !isCustom && kind.equals("StatefulSet");
  }

  boolean mayHaveReplicas() {
    return isCustom || !WITHOUT_REPLICAS.contains(kind);
  }

  boolean isOneOff() {
    return !isCustom && ONE_OFF.contains(kind);
  }
}
