package io.github.csihealth.reconcile.internal.view;

import java.util.Set;

/** What a {@code ClusterView} covers and trusts; see its setters. The view's lock guards it. */
public final class ViewOptions {
  public final Set<String> trustedNamespaces;

  /** Empty for all. */
  public Set<String> namespaces = Set.of();

  public Set<String> driversWithoutHeartbeat = Set.of();

  /** The empty name stands for volumes without CSI. */
  public Set<String> unmonitoredDrivers = Set.of();

  public boolean areVolumesForbidden;

  public ViewOptions(Set<String> trustedNamespaces) {
    this.trustedNamespaces = Set.copyOf(trustedNamespaces);
  }

  public boolean covers(String namespace) {
    return namespaces.isEmpty() || namespaces.contains(namespace);
  }
}
