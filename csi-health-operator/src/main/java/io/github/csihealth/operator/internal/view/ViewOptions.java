package io.github.csihealth.operator.internal.view;

import java.util.Set;

/**
 * The options of a {@code ClusterView}, whose setters explain them. They can change at any time, so
 * query them at each use. The view's lock guards them.
 */
public final class ViewOptions {
  private final Set<String> trustedNamespaces;
  private Set<String> driversWithoutHeartbeat = Set.of();
  private Set<String> watchedNamespaces = Set.of();
  private Set<String> unmonitoredDrivers = Set.of();
  private boolean areVolumesForbidden;
  private boolean areCsiNodesForbidden;

  public ViewOptions(Set<String> trustedNamespaces) {
    this.trustedNamespaces = Set.copyOf(trustedNamespaces);
  }

  public void setWatchedNamespaces(Set<String> namespaces) {
    watchedNamespaces = Set.copyOf(namespaces);
  }

  public void setDriversWithoutHeartbeat(Set<String> drivers) {
    driversWithoutHeartbeat = Set.copyOf(drivers);
  }

  public void setUnmonitoredDrivers(Set<String> drivers) {
    unmonitoredDrivers = Set.copyOf(drivers);
  }

  public void setVolumesForbidden() {
    areVolumesForbidden = true;
  }

  public void setCsiNodesForbidden() {
    areCsiNodesForbidden = true;
  }

  /** The namespaces whose heartbeats are trusted. */
  public Set<String> trustedNamespaces() {
    return trustedNamespaces;
  }

  /** The namespaces whose PVCs and pods the view receives; empty if it receives those of all. */
  public Set<String> watchedNamespaces() {
    return watchedNamespaces;
  }

  public boolean isWatched(String namespace) {
    return watchedNamespaces.isEmpty() || watchedNamespaces.contains(namespace);
  }

  /** Whether the stored health of the driver's volumes counts as fresh without a heartbeat. */
  public boolean mayLackHeartbeat(String driver) {
    return driversWithoutHeartbeat.contains(driver);
  }

  /** Whether nothing monitors the driver. The empty name stands for volumes without CSI. */
  boolean isUnmonitored(String driver) {
    return unmonitoredDrivers.contains(driver);
  }

  /** Whether RBAC forbids listing PVs. */
  public boolean areVolumesForbidden() {
    return areVolumesForbidden;
  }

  /** Whether RBAC forbids watching CSINodes. */
  boolean areCsiNodesForbidden() {
    return areCsiNodesForbidden;
  }
}
