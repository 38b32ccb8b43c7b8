package io.github.csihealth.testkit.internal.apiserver.base;

import java.util.Comparator;

/**
 * Names one stored object. It is the same one in all versions of the API.
 *
 * @param namespace empty for resources without namespaces
 */
public record ObjectKey(ResourceType type, String namespace, String name)
    implements Comparable<ObjectKey> {
  private static final Comparator<ObjectKey> ORDER =
      Comparator.comparing((ObjectKey key) -> key.type().storedAs())
          .thenComparing(ObjectKey::namespace)
          .thenComparing(ObjectKey::name);

  /** Whether it is an object of a resource, in any version. */
  public boolean isOf(ResourceType resource) {
    return type.storedAs().equals(resource.storedAs());
  }

  @Override
  public int compareTo(ObjectKey other) {
    return ORDER.compare(this, other);
  }
}
