package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.examples.monitor.base.JsonFields;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The newest version of each object of one kind, sorted by name. Dumps can hold an object several
 * times, and a name with several UIDs. Thread-safe.
 */
public final class ObjectStore<T> {

  private record Key(String namespace, String name, String uid) {}

  /**
   * One version of an object.
   *
   * @param number its {@code resourceVersion}
   * @param value null if the object was deleted
   */
  private record Version<T>(long number, @Nullable T value) {}

  private final ConcurrentNavigableMap<Key, Version<T>> objects =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(Key::namespace).thenComparing(Key::name).thenComparing(Key::uid));
  private final Function<JsonNode, Optional<T>> read;
  private final Comparator<Version<T>> order;

  /** Creates an empty store for a kind that has no conditions. */
  ObjectStore(Function<JsonNode, Optional<T>> read) {
    this(read, /* conditions= */ value -> 0);
  }

  /**
   * Creates an empty store.
   *
   * @param read extracts the part of an object that is kept; empty to ignore the object
   * @param conditions counts an object's conditions. Among copies of one version, the one with the
   *     most wins, because old clients drop health
   */
  ObjectStore(Function<JsonNode, Optional<T>> read, ToIntFunction<T> conditions) {
    this.read = read;
    order =
        Comparator.<Version<T>>comparingLong(Version::number)
            .thenComparingInt(version -> tieBreaker(version, conditions));
  }

  /** Ranks the copies of one version: a deletion highest, then by the number of conditions. */
  private static <T> int tieBreaker(Version<T> version, ToIntFunction<T> conditions) {
    return version.value == null ? Integer.MAX_VALUE : conditions.applyAsInt(version.value);
  }

  public void put(JsonNode object) {
    put(object, /* isDeleted= */ false);
  }

  /** Records a deletion, which hides this and older versions in whatever order they are read. */
  public void putDeleted(JsonNode object) {
    put(object, /* isDeleted= */ true);
  }

  private void put(JsonNode object, boolean isDeleted) {
    JsonNode metadata = object.path("metadata");
    var key =
        new Key(
            metadata.path("namespace").asText().intern(),
            metadata.path("name").asText(),
            metadata.path("uid").asText());
    Optional<T> value = read.apply(object);
    if (value.isEmpty()) {
      return;
    }
    long number = JsonFields.resourceVersionOf(object);
    var version = new Version<T>(number, isDeleted ? null : value.get());
    // On a tie, max returns its first argument, so the copy that was read last wins.
    objects.merge(key, version, (old, next) -> Comparators.max(next, old, order));
  }

  public void remove(String namespace, String name, String uid) {
    objects.remove(new Key(namespace, name, uid));
  }

  public Stream<T> all() {
    return values(objects);
  }

  /** Returns the objects with this name, whatever their UID. */
  public Stream<T> named(String namespace, String name) {
    String nextPossibleName = name + '\0';
    var from = new Key(namespace, name, /* uid= */ "");
    var until = new Key(namespace, nextPossibleName, /* uid= */ "");
    return values(objects.subMap(from, until));
  }

  private Stream<T> values(Map<Key, Version<T>> some) {
    return some.values().stream().map(Version::value).filter(Objects::nonNull);
  }
}
