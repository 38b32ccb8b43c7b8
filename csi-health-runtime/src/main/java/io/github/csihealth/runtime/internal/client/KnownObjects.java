package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the UID and resource version of each object that a {@link ListWatcher} has seen, and
 * reports each real change or deletion to a listener. Only the thread that lists or watches changes
 * it, but any thread may compare it. A change shows in a comparison only after the listener has
 * returned.
 */
final class KnownObjects {

  interface Listener {
    void onChange(Key key, JsonNode object);

    void onDelete(Key key, ObjectId id);
  }

  /** The name of an object. The namespace is empty for a cluster-scoped object. */
  record Key(String namespace, String name) {
    static Key of(JsonNode object) {
      JsonNode metadata = object.path("metadata");
      return new Key(metadata.path("namespace").asText(), metadata.path("name").asText());
    }

    @Override
    public String toString() {
      return namespace.isEmpty() ? name : namespace + "/" + name;
    }
  }

  private record Revision(String uid, String resourceVersion) {
    static Revision of(JsonNode object) {
      JsonNode metadata = object.path("metadata");
      return new Revision(metadata.path("uid").asText(), metadata.path("resourceVersion").asText());
    }
  }

  private final Listener listener;
  private final Map<Key, Revision> revisions = new ConcurrentHashMap<>();

  KnownObjects(Listener listener) {
    this.listener = listener;
  }

  /** Returns a mutable copy of the keys. */
  Set<Key> copyOfKeys() {
    return new HashSet<>(revisions.keySet());
  }

  /**
   * Records the current state of an object. An object that was recreated under the same name is
   * reported as deleted, and then as changed.
   *
   * @return whether the object is new or has changed
   */
  boolean put(JsonNode object) {
    Key key = Key.of(object);
    Revision current = Revision.of(object);
    Revision previous = revisions.get(key);
    if (previous != null && !previous.uid().equals(current.uid())) {
      remove(key);
    }
    if (current.equals(previous)) {
      return false;
    }
    listener.onChange(key, object);
    revisions.put(key, current);
    return true;
  }

  void remove(Key key) {
    Revision last = revisions.get(key);
    if (last != null) {
      listener.onDelete(key, new ObjectId(key.namespace(), key.name(), last.uid()));
      revisions.remove(key);
    }
  }

  /** Whether both have the same revisions of the same objects. */
  boolean matches(KnownObjects other) {
    return revisions.equals(other.revisions);
  }

  /** Whether both have the same revision of this object, or both lack the object. */
  boolean matches(KnownObjects other, Key key) {
    return Objects.equals(revisions.get(key), other.revisions.get(key));
  }
}
