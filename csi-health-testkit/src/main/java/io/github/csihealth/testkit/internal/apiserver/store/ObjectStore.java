package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Maps;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stored objects, and their latest changes for watches. Thread-safe: this object's monitor is
 * the server's lock, and guards all fields that are not volatile.
 *
 * <p>Stored trees are replaced, never changed. Callers must not change them either.
 */
public final class ObjectStore {
  private static final int MAX_RETAINED_CHANGES = 50_000;

  private final NavigableMap<ObjectKey, ObjectNode> objects = new TreeMap<>();
  private final Deque<Change> changes = new ArrayDeque<>();
  private final List<Consumer<Change>> listeners = new ArrayList<>();

  /**
   * The resource version of the latest change. It starts well above 0, so that a small resource
   * version is too old, as on a server that has run for a while.
   */
  private long revision = 1000;

  /** The changes up to this revision have been dropped, so no watch can start before it. */
  private long compactedRevision = revision;

  /** The number of calls of {@link #closeWatches} so far. */
  private long watchEpoch;

  /** Whether watches send a bookmark after each change of any resource. */
  private volatile boolean hasEagerBookmarks;

  /**
   * The creation, update or deletion of an object.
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

  /** The objects of a resource at a revision, sorted by namespace and name. */
  public record Snapshot(List<ObjectNode> objects, long revision) {}

  /** Runs an action while holding the lock, so that no other thread reads or changes the store. */
  public synchronized <T> T exclusively(Supplier<T> action) {
    return action.get();
  }

  /** Runs an action without a result, as {@link #exclusively} does. */
  public synchronized void runExclusively(Runnable action) {
    action.run();
  }

  public synchronized Optional<ObjectNode> get(ObjectKey key) {
    return Optional.ofNullable(objects.get(key)).map(key.type()::convert);
  }

  public ObjectNode require(ObjectKey key) {
    return get(key).orElseThrow(() -> ApiException.notFound(key));
  }

  public synchronized Snapshot list(ResourceType type) {
    var lowestKey = new ObjectKey(type, ObjectKey.NO_NAMESPACE, /* name= */ "");
    List<ObjectNode> found =
        objects.tailMap(lowestKey).entrySet().stream()
            .takeWhile(entry -> entry.getKey().isOf(type))
            .map(entry -> type.convert(entry.getValue()))
            .toList();
    return new Snapshot(found, revision);
  }

  /** Returns the objects of all resources that match. */
  public synchronized Map<ObjectKey, ObjectNode> find(Predicate<ObjectNode> filter) {
    return new TreeMap<>(Maps.filterValues(objects, filter::test));
  }

  /** Stores an object under the next revision, and returns it as stored. */
  synchronized ObjectNode put(ObjectKey key, ObjectNode object) {
    revision++;
    ObjectNode stored = withCurrentRevision(object);
    ObjectNode before = objects.put(key, stored);
    publish(new Change(key, revision, before, stored, /* isDeletion= */ false));
    return stored;
  }

  /** Removes an object, and returns its last state under the revision of the removal. */
  synchronized ObjectNode remove(ObjectKey key, ObjectNode last) {
    revision++;
    ObjectNode removed = withCurrentRevision(last);
    ObjectNode before = objects.remove(key);
    publish(new Change(key, revision, before, removed, /* isDeletion= */ true));
    return removed;
  }

  private ObjectNode withCurrentRevision(ObjectNode object) {
    ObjectNode copy = object.deepCopy();
    copy.withObject("/metadata").put("resourceVersion", Long.toString(revision));
    return copy;
  }

  /**
   * Passes each stored object to the listener as a creation, and then each change from now on. The
   * listener must not change the store.
   */
  public synchronized void addListener(Consumer<Change> listener) {
    objects.forEach((key, object) ->
        listener.accept(
            new Change(key, revision, /* before= */ null, object, /* isDeletion= */ false)));
    listeners.add(listener);
  }

  /** Passes a change to the listeners, retains it for watches, and wakes the waiting watches. */
  private void publish(Change change) {
    listeners.forEach(listener -> listener.accept(change));
    changes.addLast(change);
    if (changes.size() > MAX_RETAINED_CHANGES) {
      compactedRevision = changes.removeFirst().revision();
    }
    notifyAll();
  }

  /**
   * Returns a number that each {@link #closeWatches} increments. A watch reads it when it opens,
   * and is closed once the number has changed.
   */
  public synchronized long watchEpoch() {
    return watchEpoch;
  }

  public synchronized long revision() {
    return revision;
  }

  /**
   * Waits for changes after a revision. Returns none if the deadline passes or the watch is closed.
   *
   * @param epochOfWatch the {@link #watchEpoch()} when the watch was opened
   * @param deadline a value of {@link System#nanoTime}
   * @throws ApiException with the code 410 if some of the changes have been compacted
   */
  public synchronized List<Change> awaitChanges(long since, long epochOfWatch, long deadline)
      throws InterruptedException {
    while (watchEpoch == epochOfWatch) {
      if (since < compactedRevision) {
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
    watchEpoch++;
    notifyAll();
  }

  /** Drops the retained changes, so that all revisions so far are too old for a watch. */
  public synchronized void compact() {
    changes.clear();
    compactedRevision = ++revision;
  }

  public boolean hasEagerBookmarks() {
    return hasEagerBookmarks;
  }

  public void setEagerBookmarks(boolean enabled) {
    hasEagerBookmarks = enabled;
  }
}
