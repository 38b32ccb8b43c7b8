package io.github.csihealth.testkit.apiserver;

import com.fasterxml.jackson.databind.JsonNode;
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
 * Deletes the objects of a {@link FakeCluster} that have lost all their owners, and the contents of
 * a deleted Namespace. An owner is lost if it has been deleted, or if Kubernetes would look for it
 * in the wrong place. Fixtures often name an owner that never existed, so unlike in Kubernetes,
 * such an owner counts as present. The server's lock guards this class.
 */
final class FakeGarbageCollector {
  private final ObjectStore store;
  private final InMemoryApiServer server;

  private final SetMultimap<String, ObjectKey> dependentsByOwnerUid = TreeMultimap.create();
  private final Map<String, ObjectKey> deletedByUid = new HashMap<>();

  /** The objects that exist. A fixture can give several objects the same UID. */
  private final SetMultimap<String, ObjectKey> existingByUid = TreeMultimap.create();

  /**
   * The dependents that have changed, or whose owners have come or gone, since the last {@link
   * #sync}.
   */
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
      existingByUid.remove(uid, key);
      withoutNamespace.remove(key);
      candidates.addAll(dependentsByOwnerUid.get(uid));
    } else {
      deletedByUid.remove(uid); // A fixture can create an object again with the same UID.
      if (existingByUid.put(uid, key)) {
        candidates.addAll(dependentsByOwnerUid.get(uid));
      }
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
    List<JsonNode> owners = Owners.of(object);
    return !owners.isEmpty() && owners.stream().allMatch(owner -> isLostBy(dependent, owner));
  }

  private boolean isLostBy(ObjectKey dependent, JsonNode reference) {
    String uid = reference.path("uid").asText();
    ObjectKey deleted = deletedByUid.get(uid);
    if (deleted != null) {
      return canOwn(deleted, dependent);
    }
    List<ObjectKey> owners =
        existingByUid.get(uid).stream()
            .filter(owner -> owner.type().kind().equals(reference.path("kind").asText()))
            .filter(owner -> canOwn(owner, dependent))
            .toList();
    return !owners.isEmpty()
        && owners.stream().noneMatch(owner -> isFoundBy(dependent, reference, owner));
  }

  /** Kubernetes never collects a cluster-scoped object, such as a PV, for a namespaced owner. */
  private static boolean canOwn(ObjectKey owner, ObjectKey dependent) {
    return dependent.type().namespaced() || !owner.type().namespaced();
  }

  /** Kubernetes looks up an owner by the reference's name, in the namespace of the dependent. */
  private static boolean isFoundBy(ObjectKey dependent, JsonNode reference, ObjectKey owner) {
    boolean isInScope =
        !owner.type().namespaced() || owner.namespace().equals(dependent.namespace());
    return isInScope && owner.name().equals(reference.path("name").asText());
  }
}
