package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.List;

/**
 * The volumes that were about to be destroyed when the test checked for destroyed volumes. Their
 * reclaim policy was Delete, and their PVCs were Terminating.
 *
 * @param claims those PVCs, as they were at the check
 */
record DoomedVolumes(InMemoryApiServer server, List<ObjectNode> claims) {

  static DoomedVolumes find(InMemoryApiServer server) {
    var objects = new FakeObjects(server);
    List<ObjectNode> claims =
        server.storedObjects(CLAIMS).stream()
            .filter(FakeObjects::isTerminating)
            .filter(
                claim -> objects.volumeOf(claim).filter(FakeVolumes::hasDeletePolicy).isPresent())
            .toList();
    return new DoomedVolumes(server, claims);
  }

  /** Throws unless each volume has been retained since, or the test has deleted its PVC itself. */
  void requireRescued() {
    var objects = new FakeObjects(server);
    List<String> lost =
        claims.stream()
            .filter(claim -> !server.fixture().hasDeleted(Json.metadata(claim, "uid")))
            .filter(claim -> objects.volumeOf(claim).map(FakeVolumes::hasDeletePolicy).orElse(true))
            .map(claim ->
                "%s of PVC %s/%s"
                    .formatted(
                        FakeObjects.volumeNameOf(claim),
                        Json.metadata(claim, "namespace"),
                        Json.metadata(claim, "name")))
            .toList();
    checkState(
        lost.isEmpty(),
        "when the test last checked for destroyed volumes, these were about to be destroyed: %s. Their PVCs were deleted and only waited for a pod or a finalizer, and their reclaim policy is Delete. Set it to Retain before deleting the PVC. If the loss is intended, check again once the PVC is gone",
        lost);
  }
}
