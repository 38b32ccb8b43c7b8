package io.github.csihealth.testkit.internal.apiserver.base;

import java.util.Comparator;

/**
 * Identifies a stored object. Keys that differ only in the API version of their type compare as
 * equal, because all versions of a resource share their objects.
 *
 * @param namespace {@link #NO_NAMESPACE} for a cluster-scoped resource
 */
public record ObjectKey(ResourceType type, String namespace, String name)
    implements Comparable<ObjectKey> {
  public static final String NO_NAMESPACE = "";

  private static final Comparator<ObjectKey> ORDER =
      Comparator.comparing((ObjectKey key) -> key.type().storageName())
          .thenComparing(ObjectKey::namespace)
          .thenComparing(ObjectKey::name);

  /** Whether the object belongs to the resource, in any API version. */
  public boolean isOf(ResourceType resource) {
    return type.storageName().equals(resource.storageName());
  }

  @Override
  public int compareTo(ObjectKey other) {
    return ORDER.compare(this, other);
  }
}
