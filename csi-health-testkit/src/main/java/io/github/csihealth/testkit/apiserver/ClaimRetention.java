package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.STATEFUL_SETS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.Owners;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Follows the {@code persistentVolumeClaimRetentionPolicy} of a StatefulSet as Kubernetes does: it
 * makes the StatefulSet or a surplus pod the owner of a PVC, and leaves the deletion to the garbage
 * collector. The caller holds the server's lock.
 */
record ClaimRetention(InMemoryApiServer server) {

  /** Whether the change scales down or deletes a StatefulSet whose policy then deletes PVCs. */
  static boolean deletesClaims(ObjectStore.Change change) {
    ObjectNode before = change.before();
    if (before == null || !change.key().type().fullName().equals(STATEFUL_SETS)) {
      return false;
    }
    ObjectNode set = change.after();
    if (change.isDeletion()) {
      return isDelete(set, "whenDeleted");
    }
    return isDelete(set, "whenScaled")
        && !FakeStatefulSets.desiredPodNames(set)
            .containsAll(FakeStatefulSets.desiredPodNames(before));
  }

  private static boolean isDelete(JsonNode set, String when) {
    return set.at("/spec/persistentVolumeClaimRetentionPolicy/" + when).asText().equals("Delete");
  }

  /** Updates the owners of the PVCs that the StatefulSet's templates define for a pod. */
  void updateOwners(ObjectNode set, ObjectNode pod, boolean isSurplus) {
    Optional<JsonNode> owner = ownerFor(set, pod, isSurplus);
    for (JsonNode template : set.at("/spec/volumeClaimTemplates")) {
      String name = Json.metadata(template, "name") + "-" + Json.metadata(pod, "name");
      server
          .storedObject(CLAIMS, Json.metadata(set, "namespace"), name)
          .ifPresent(claim -> setOwner(claim, set, pod, owner));
    }
  }

  private static Optional<JsonNode> ownerFor(ObjectNode set, ObjectNode pod, boolean isSurplus) {
    if (isSurplus && isDelete(set, "whenScaled")) {
      return Optional.of(pod);
    }
    return isDelete(set, "whenDeleted") ? Optional.of(set) : Optional.empty();
  }

  /** A PVC that has another controller keeps that one, and gets no second. */
  private void setOwner(
      ObjectNode claim, ObjectNode set, ObjectNode pod, Optional<JsonNode> owner) {
    List<JsonNode> references = new ArrayList<>(Owners.except(claim, set));
    references.retainAll(Owners.except(claim, pod));
    if (references.stream().noneMatch(other -> other.path("controller").asBoolean())) {
      owner.map(Owners::referenceTo).ifPresent(references::add);
    }
    if (!references.equals(Owners.of(claim))) {
      new FakeObjects(server)
          .patch(CLAIMS, claim, "metadata", Map.of("ownerReferences", references));
    }
  }
}
