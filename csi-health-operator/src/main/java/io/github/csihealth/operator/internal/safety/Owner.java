package io.github.csihealth.operator.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import java.util.Set;

/**
 * The controller of an object, or else its first owner. All strings are empty if it has no owner.
 *
 * @param isCustom whether the owner is a custom resource, which can have the kind of a built-in one
 */
public record Owner(String kind, String name, String uid, boolean isCustom) {

  /** The kind of the owner of an object that has none. */
  private static final String NO_OWNER = "";

  /** The kinds of owner whose pods do not replicate each other's data. */
  private static final Set<String> WITHOUT_REPLICAS =
      Set.of(NO_OWNER, "ReplicaSet", "ReplicationController", "DaemonSet", "Job");

  /** The kinds of owner of the pods that an administrator starts to rescue or copy data. */
  private static final Set<String> ONE_OFF = Set.of(NO_OWNER, "Job");

  public static Owner controllerOrFirst(JsonNode object) {
    JsonNode owner = LifecycleFields.controllerOrFirstOwner(object);
    // The API group of a CRD must have a dot, and those of the built-in workloads have none.
    boolean isCustom = owner.path("apiVersion").asText().contains(".");
    return new Owner(
        owner.path("kind").asText(),
        owner.path("name").asText(),
        owner.path("uid").asText(),
        isCustom);
  }

  /** Whether the object has no owner. */
  public boolean isAbsent() {
    return kind.equals(NO_OWNER);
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
