package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.PODS;
import static io.github.csihealth.testkit.internal.VolumeObjects.PROTECTION_FINALIZER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps a deleted PVC of a {@link FakeCluster} Terminating while a scheduled pod uses it. The
 * server's lock guards this class.
 */
final class ClaimProtection {
  private final InMemoryApiServer server;
  private final FakeObjects objects;

  private final Map<ObjectKey, ObjectNode> newClaims = new TreeMap<>();
  private final Map<ObjectKey, ObjectNode> terminatingClaims = new TreeMap<>();

  /** Whether a PVC has become Terminating since the unused ones were last released. */
  private boolean hasNewDeletion;

  ClaimProtection(InMemoryApiServer server) {
    this.server = server;
    objects = new FakeObjects(server);
  }

  void observe(ObjectStore.Change change) {
    ObjectKey key = change.key();
    if (!key.type().fullName().equals(CLAIMS)) {
      return;
    }
    boolean isNew = newClaims.remove(key) != null || change.before() == null;
    if (change.isDeletion()) {
      terminatingClaims.remove(key);
    } else if (FakeObjects.isTerminating(change.after())) {
      hasNewDeletion |= terminatingClaims.put(key, change.after()) == null;
    } else if (isNew) {
      newClaims.put(key, change.after());
    }
  }

  /** Adds the finalizer to each new PVC, and removes it from each unused Terminating PVC. */
  void sync() {
    protectNewClaims();
    releaseUnusedClaims();
  }

  /** Does what {@link #sync} does, but visits the pods only if a PVC has just been deleted. */
  void syncChangedClaims() {
    protectNewClaims();
    if (hasNewDeletion) {
      releaseUnusedClaims();
    }
  }

  private void protectNewClaims() {
    List<ObjectNode> claims = List.copyOf(newClaims.values());
    newClaims.clear();
    claims.forEach(claim -> objects.addFinalizer(CLAIMS, claim, PROTECTION_FINALIZER));
  }

  private void releaseUnusedClaims() {
    hasNewDeletion = false;
    if (terminatingClaims.isEmpty()) {
      return;
    }
    SetMultimap<String, String> usedByNamespace = HashMultimap.create();
    for (ObjectNode json : server.storedObjects(PODS)) {
      Pod pod = Pod.fromTree(json);
      if (!pod.nodeName().isEmpty()) {
        usedByNamespace.putAll(pod.namespace(), FakeObjects.claimsOf(pod));
      }
    }
    new TreeMap<>(terminatingClaims)
        .forEach((key, claim) -> {
          if (!usedByNamespace.containsEntry(key.namespace(), key.name())) {
            objects.removeFinalizer(CLAIMS, claim, PROTECTION_FINALIZER);
          }
        });
  }
}
