package io.github.csihealth.reconcile;

import java.util.Set;

/** What a {@link ClusterView} covers and trusts; see its setters. The view's lock guards it. */
final class ViewOptions {
  final Set<String> trustedNamespaces;

  /** Empty for all. */
  Set<String> namespaces = Set.of();

  Set<String> driversWithoutHeartbeat = Set.of();

  /** The empty name stands for volumes without CSI. */
  Set<String> unmonitoredDrivers = Set.of();

  boolean areVolumesForbidden;

  ViewOptions(Set<String> trustedNamespaces) {
    this.trustedNamespaces = Set.copyOf(trustedNamespaces);
  }

  boolean covers(String namespace) {
    return namespaces.isEmpty() || namespaces.contains(namespace);
  }
}
