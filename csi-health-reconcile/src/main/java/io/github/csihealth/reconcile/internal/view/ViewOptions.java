package io.github.csihealth.reconcile.internal.view;

import java.util.Set;

/**
 * The options of a {@code ClusterView}, whose setters explain them. The view's lock guards them.
 */
public final class ViewOptions {
  public final Set<String> trustedNamespaces;

  /** The watched namespaces; empty for all. */
  public Set<String> namespaces = Set.of();

  public Set<String> driversWithoutHeartbeat = Set.of();

  /** The drivers that nothing monitors. The empty name stands for volumes without CSI. */
  public Set<String> unmonitoredDrivers = Set.of();

  public boolean areVolumesForbidden;

  public ViewOptions(Set<String> trustedNamespaces) {
    this.trustedNamespaces = Set.copyOf(trustedNamespaces);
  }

  public boolean covers(String namespace) {
    return namespaces.isEmpty() || namespaces.contains(namespace);
  }
}
