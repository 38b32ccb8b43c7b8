package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps a deleted PVC of a {@link FakeCluster} Terminating while a scheduled pod uses it. The
 * server's lock guards this class.
 */
final class ClaimProtection {
  private final FakeObjects objects;

  /** The PVCs that are new or Terminating. {@link #sync} has nothing to do for the others. */
  private final Map<ObjectKey, ObjectNode> pendingClaims = new TreeMap<>();

  ClaimProtection(InMemoryApiServer server) {
    objects = new FakeObjects(server);
  }

  void observe(ObjectStore.Change change) {
    if (!change.key().type().fullName().equals(CLAIMS)) {
      return;
    }
    boolean isNew = change.before() == null || pendingClaims.containsKey(change.key());
    if (change.isDeletion()) {
      pendingClaims.remove(change.key());
    } else if (isNew || FakeObjects.isTerminating(change.after())) {
      pendingClaims.put(change.key(), change.after());
    }
  }

  /** Adds the finalizer to each new PVC, and removes it from each unused Terminating PVC. */
  void sync() {
    for (Map.Entry<ObjectKey, ObjectNode> entry : new TreeMap<>(pendingClaims).entrySet()) {
      ObjectNode claim = entry.getValue();
      if (!FakeObjects.isTerminating(claim)) {
        objects.addFinalizer(CLAIMS, claim, VolumeObjects.PROTECTION_FINALIZER);
        pendingClaims.remove(entry.getKey());
      } else if (!isUsedByScheduledPod(claim)) {
        objects.removeFinalizer(CLAIMS, claim, VolumeObjects.PROTECTION_FINALIZER);
      }
    }
  }

  private boolean isUsedByScheduledPod(ObjectNode claim) {
    return objects.podsUsing(claim).stream().anyMatch(pod -> !pod.nodeName().isEmpty());
  }
}
