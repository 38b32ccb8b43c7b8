package io.github.csihealth.testkit.apiserver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.Owners;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Deletes the objects of a {@link FakeCluster} whose owners have all been deleted, and the contents
 * of a deleted Namespace. Fixtures often name an owner that never existed, so unlike Kubernetes, it
 * acts only on a deletion that it has observed. The server's lock guards this class.
 */
final class FakeGarbageCollector {
  private final ObjectStore store;
  private final InMemoryApiServer server;

  private final SetMultimap<String, ObjectKey> dependentsByOwnerUid = TreeMultimap.create();
  private final Map<String, ObjectKey> deletedByUid = new HashMap<>();

  /** The dependents that have changed, or have lost an owner, since the last {@link #sync}. */
  private final NavigableSet<ObjectKey> candidates = new TreeSet<>();

  /** The objects that were in a Namespace when it was deleted, and that still exist. */
  private final NavigableSet<ObjectKey> withoutNamespace = new TreeSet<>();

  FakeGarbageCollector(InMemoryApiServer server) {
    this.server = server;
    store = server.store();
  }

  void observe(ObjectStore.Change change) {
    ObjectKey key = change.key();
    ObjectNode before = change.before();
    if (before != null) {
      Owners.uidsOf(before).forEach(owner -> dependentsByOwnerUid.remove(owner, key));
    }
    String uid = Json.metadata(change.after(), "uid");
    if (change.isDeletion()) {
      deletedByUid.put(uid, key);
      withoutNamespace.remove(key);
      candidates.addAll(dependentsByOwnerUid.get(uid));
    } else {
      deletedByUid.remove(uid); // A fixture can create an object again with the same UID.
      Owners.uidsOf(change.after()).forEach(owner -> dependentsByOwnerUid.put(owner, key));
      if (hasLostAllOwners(key, change.after())) {
        candidates.add(key);
      }
    }
    if (change.isDeletion() && key.type().fullName().equals("namespaces")) {
      withoutNamespace.addAll(
          store.find(object -> Json.metadata(object, "namespace").equals(key.name())).keySet());
    }
  }

  /** Whether {@link #sync} may have something to delete. */
  boolean hasWork() {
    return !candidates.isEmpty() || !withoutNamespace.isEmpty();
  }

  void sync() {
    while (!withoutNamespace.isEmpty()) {
      server.deleteAsController(withoutNamespace.removeFirst());
    }
    while (!candidates.isEmpty()) {
      ObjectKey key = candidates.removeFirst();
      if (store.get(key).filter(object -> hasLostAllOwners(key, object)).isPresent()) {
        server.deleteAsController(key);
      }
    }
  }

  private boolean hasLostAllOwners(ObjectKey dependent, ObjectNode object) {
    List<String> owners = Owners.uidsOf(object);
    return !owners.isEmpty() && owners.stream().allMatch(uid -> isLostBy(dependent, uid));
  }

  /** Kubernetes never collects a cluster-scoped object, such as a PV, for a namespaced owner. */
  private boolean isLostBy(ObjectKey dependent, String ownerUid) {
    ObjectKey owner = deletedByUid.get(ownerUid);
    return owner != null && (dependent.type().namespaced() || !owner.type().namespaced());
  }
}
