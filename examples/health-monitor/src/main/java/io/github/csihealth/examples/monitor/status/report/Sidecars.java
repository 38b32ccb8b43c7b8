package io.github.csihealth.examples.monitor.status.report;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.base.CaseFormat;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Lists;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.LeaderElection;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What Leases and PVCs show about the health monitors of one driver.
 *
 * @param namespaces the namespaces of these Leases
 * @param isUpstream whether the monitor is known to be the upstream sidecar, which is
 *     csi-external-health-monitor-controller
 */
public record Sidecars(
    State state, Set<String> namespaces, List<Heartbeat> heartbeats, boolean isUpstream) {

  public enum State {
    /** A heartbeat has not expired. */
    RUNNING,
    /** A sidecar holds a Lease or has written health, but there is no unexpired heartbeat. */
    NO_HEARTBEAT,
    /** The driver has Leases, but all have expired or were released. */
    STOPPED,
    /** Nothing shows a sidecar for the driver. */
    NOT_FOUND,
    /** The Leases were not read, or the driver is unknown. */
    UNKNOWN;

    @JsonValue
    public String text() {
      return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.LOWER_HYPHEN, name());
    }
  }

  static Sidecars of(String driver, List<ClaimEntry> claims, Snapshot snapshot, Scope scope) {
    List<LeaseEntry> leases = leasesOf(driver, snapshot.objects(), scope);
    List<Heartbeat> heartbeats =
        leases.stream().flatMap(lease -> lease.heartbeats().stream()).toList();
    boolean isUpstream = isUpstream(leases, heartbeats, claims, snapshot);
    State state =
        leases.isEmpty()
            ? stateWithoutLease(driver, isUpstream, snapshot)
            : stateOf(leases, heartbeats, snapshot.time());
    Set<String> namespaces = ImmutableSet.copyOf(Lists.transform(leases, LeaseEntry::namespace));
    return new Sidecars(state, namespaces, heartbeats, isUpstream);
  }

  private static boolean isUpstream(
      List<LeaseEntry> leases,
      List<Heartbeat> heartbeats,
      List<ClaimEntry> claims,
      Snapshot snapshot) {
    if (leases.stream().anyMatch(lease -> isHeldByUpstream(lease, snapshot))) {
      return true;
    }
    return heartbeats.isEmpty() && claims.stream().anyMatch(ClaimEntry::isWrittenByUpstream);
  }

  /**
   * Returns the names of the upstream sidecar's pods whose driver is unknown, because they hold no
   * Lease whose name identifies it.
   */
  static List<String> unattributedPods(Inventory objects) {
    Stream<PodEntry> pods = objects.pods().all();
    return pods.filter(PodEntry::runsUpstreamSidecar)
        .map(PodEntry::pod)
        .filter(pod -> objects.leases().all().noneMatch(lease -> isUpstreamLeaseOf(pod, lease)))
        .map(pod -> pod.namespace() + "/" + pod.name())
        .toList();
  }

  private static boolean isUpstreamLeaseOf(Pod pod, LeaseEntry lease) {
    return lease.name().startsWith(UpstreamSidecar.LEASE_PREFIX)
        && lease.namespace().equals(pod.namespace())
        && lease.holder().equals(pod.name());
  }

  /** Returns the trusted leader election and heartbeat Leases of a driver. */
  private static List<LeaseEntry> leasesOf(String driver, Inventory objects, Scope scope) {
    Set<String> leaderLeases =
        ImmutableSet.of(LeaderElection.defaultLeaseName(driver), UpstreamSidecar.leaseName(driver));
    Stream<LeaseEntry> leases = objects.leases().all();
    return leases
        .filter(lease -> scope.trusts(lease.namespace()))
        .filter(lease -> leaderLeases.contains(lease.name()) || hasHeartbeatOf(driver, lease))
        .toList();
  }

  private static boolean hasHeartbeatOf(String driver, LeaseEntry lease) {
    return lease.heartbeats().stream().map(Heartbeat::driver).anyMatch(driver::equals);
  }

  private static State stateWithoutLease(String driver, boolean isUpstream, Snapshot snapshot) {
    if (isUpstream) {
      return State.NO_HEARTBEAT; // By default, the upstream sidecar holds no Lease.
    }
    if (!snapshot.kinds().contains(Kind.LEASE) || driver.equals(DriverCoverage.UNKNOWN)) {
      return State.UNKNOWN;
    }
    return State.NOT_FOUND;
  }

  private static State stateOf(List<LeaseEntry> leases, List<Heartbeat> heartbeats, Instant now) {
    if (heartbeats.stream().anyMatch(heartbeat -> !heartbeat.isExpired(now))) {
      return State.RUNNING;
    }
    if (leases.stream().anyMatch(lease -> lease.isHeld(now))) {
      return State.NO_HEARTBEAT;
    }
    return State.STOPPED;
  }

  /**
   * Whether the upstream sidecar holds a Lease. Its holder identity is the host name, which is the
   * name of its pod.
   */
  private static boolean isHeldByUpstream(LeaseEntry lease, Snapshot snapshot) {
    Stream<PodEntry> holder = snapshot.objects().pods().named(lease.namespace(), lease.holder());
    return lease.isHeld(snapshot.time()) && holder.anyMatch(PodEntry::runsUpstreamSidecar);
  }

  /**
   * Whether the heartbeats confirm a PVC's health as fresh. If the user has named trusted
   * namespaces, a confirmation from one of them is enough. Otherwise each namespace with a
   * heartbeat must confirm the PVC, so that a tenant's Lease cannot hide a dead monitor.
   */
  boolean confirmsFresh(Claim claim, PersistentVolume volume, Scope scope, Instant now) {
    // With an empty set of namespaces, Freshness.of returns STALE unless all namespaces confirm the
    // PVC, but it never returns FRESH.
    boolean isContradicted =
        Freshness.of(claim, volume, heartbeats, scope.heartbeatNamespaces(), now)
            == Freshness.STALE;
    if (isContradicted) {
      return false;
    }
    // To get a positive confirmation, pass the namespaces of this driver's Leases as trusted.
    return Freshness.of(claim, volume, heartbeats, namespaces, now) == Freshness.FRESH;
  }
}
