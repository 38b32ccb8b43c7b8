package io.github.csihealth.testkit.internal.apiserver.store;

import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stored objects, and their latest changes for watches. Thread-safe.
 *
 * <p>Stored trees are replaced, never changed. Callers must not change them either.
 */
public final class ObjectStore {
  private static final int KEPT_CHANGES = 50_000;

  private final NavigableMap<ObjectKey, ObjectNode> objects = new TreeMap<>();
  private final Deque<Change> changes = new ArrayDeque<>();
  private final List<Consumer<Change>> listeners = new ArrayList<>();
  // Not near 0, so that a small resourceVersion is an old one, as on any server that ran a while.
  private long revision = 1000;
  private long forgotten = revision;
  private long epoch;

  /** Whether watches send a bookmark after each change of any resource. */
  private volatile boolean hasEagerBookmarks;

  /**
   * One change.
   *
   * @param before null if the object was created
   * @param after the object as it is now; if it was deleted, its last state
   */
  public record Change(
      ObjectKey key,
      long revision,
      @Nullable ObjectNode before,
      ObjectNode after,
      boolean isDeletion) {}

  /** All objects of a resource, by namespace and name. */
  public record Snapshot(List<ObjectNode> objects, long revision) {}

  /** Runs an action that no other one interrupts. */
  public synchronized <T> T exclusively(Supplier<T> action) {
    return action.get();
  }

  public synchronized Optional<ObjectNode> get(ObjectKey key) {
    return Optional.ofNullable(objects.get(key)).map(key.type()::convert);
  }

  public ObjectNode require(ObjectKey key) {
    return get(key).orElseThrow(() -> ApiException.notFound(key));
  }

  public synchronized Snapshot list(ResourceType type) {
    List<ObjectNode> found =
        objects.entrySet().stream()
            .filter(entry -> entry.getKey().isOf(type))
            .map(entry -> type.convert(entry.getValue()))
            .toList();
    return new Snapshot(found, revision);
  }

  /** Stores an object under the next revision, and returns it as stored. */
  synchronized ObjectNode put(ObjectKey key, ObjectNode object) {
    ObjectNode stored = withNextRevision(object);
    remember(new Change(key, revision, objects.put(key, stored), stored, false));
    return stored;
  }

  /** Removes an object, and returns its last state under the revision of the removal. */
  synchronized ObjectNode remove(ObjectKey key, ObjectNode last) {
    ObjectNode removed = withNextRevision(last);
    remember(new Change(key, revision, objects.remove(key), removed, true));
    return removed;
  }

  private ObjectNode withNextRevision(ObjectNode object) {
    revision++;
    ObjectNode copy = object.deepCopy();
    objectAt(copy, "/metadata").put("resourceVersion", Long.toString(revision));
    return copy;
  }

  /** Passes each change from now on to the listener, which must not change the store. */
  public synchronized void addListener(Consumer<Change> listener) {
    listeners.add(listener);
  }

  private void remember(Change change) {
    listeners.forEach(listener -> listener.accept(change));
    changes.addLast(change);
    if (changes.size() > KEPT_CHANGES) {
      forgotten = changes.removeFirst().revision();
    }
    notifyAll();
  }

  /** Changes with each {@link #closeWatches}: a watch ends when its epoch is over. */
  public synchronized long epoch() {
    return epoch;
  }

  public synchronized long revision() {
    return revision;
  }

  /**
   * Waits for changes after a revision. Returns none if the time is up or the epoch is over.
   *
   * @param deadline in the time of {@link System#nanoTime}
   * @throws ApiException with the code 410 if some of the changes are forgotten
   */
  public synchronized List<Change> awaitChanges(long since, long watchEpoch, long deadline)
      throws InterruptedException {
    while (epoch == watchEpoch) {
      if (since < forgotten) {
        throw ApiException.expired("too old resource version: " + since + " (" + revision + ")");
      }
      if (since < revision) {
        return changesAfter(since);
      }
      long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (millis <= 0) {
        break;
      }
      wait(millis);
    }
    return List.of();
  }

  private List<Change> changesAfter(long since) {
    List<Change> found = new ArrayList<>();
    Iterator<Change> latestFirst = changes.descendingIterator();
    while (latestFirst.hasNext()) {
      Change change = latestFirst.next();
      if (change.revision() <= since) {
        break;
      }
      found.add(change);
    }
    Collections.reverse(found);
    return found;
  }

  public synchronized void closeWatches() {
    epoch++;
    notifyAll();
  }

  /** Makes all revisions so far too old for a watch. */
  public synchronized void forgetChanges() {
    changes.clear();
    forgotten = ++revision;
  }

  public boolean hasEagerBookmarks() {
    return hasEagerBookmarks;
  }

  public void setEagerBookmarks(boolean enabled) {
    hasEagerBookmarks = enabled;
  }
}
