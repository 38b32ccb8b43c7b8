package io.github.csihealth.examples.monitor.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.fabric8.kubernetes.client.informers.cache.ItemStore;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes on what an informer sees, and keeps only the versions of the objects, which tell whether
 * one has changed. The objects that it gives back have nothing else but their names.
 *
 * <p>The event handlers of fabric8 have a queue, which would hold all objects of a large cluster.
 */
public final class Versions<T extends HasMetadata> implements ItemStore<T> {

  private final Map<String, String> versions = new ConcurrentHashMap<>();
  private final Supplier<T> constructor;
  private final BiConsumer<T, Boolean> seen;

  /**
   * Nothing yet.
   *
   * @param constructor of an empty object
   * @param seen takes each object that is new or has changed, and whether it still exists
   */
  public Versions(Supplier<T> constructor, BiConsumer<T, Boolean> seen) {
    this.constructor = constructor;
    this.seen = seen;
  }

  @Override
  public String getKey(T object) {
    return Cache.metaNamespaceKeyFunc(object);
  }

  private @Nullable T object(String key, @Nullable String version) {
    if (version == null) {
      return null;
    }
    var metadata = new ObjectMeta();
    metadata.setName(key.substring(key.indexOf('/') + 1));
    metadata.setNamespace(key.contains("/") ? key.substring(0, key.indexOf('/')) : null);
    metadata.setResourceVersion(version);
    T object = constructor.get();
    object.setMetadata(metadata);
    return object;
  }

  @Override
  public @Nullable T put(String key, T object) {
    String version = object.getMetadata().getResourceVersion();
    String before = versions.put(key, version);
    if (!version.equals(before)) {
      seen.accept(object, true);
    }
    return object(key, before);
  }

  @Override
  public @Nullable T remove(String key) {
    T before = object(key, versions.remove(key));
    if (before != null) {
      seen.accept(before, false);
    }
    return before;
  }

  @Override
  public @Nullable T get(String key) {
    return object(key, versions.get(key));
  }

  @Override
  public Stream<String> keySet() {
    return versions.keySet().stream();
  }

  @Override
  public Stream<T> values() {
    return keySet().map(this::get).filter(Objects::nonNull);
  }

  @Override
  public int size() {
    return versions.size();
  }

  @Override
  public boolean isFullState() {
    return false;
  }
}
