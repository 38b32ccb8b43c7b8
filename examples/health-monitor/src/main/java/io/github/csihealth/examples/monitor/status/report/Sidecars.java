package io.github.csihealth.examples.monitor.status.report;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.base.CaseFormat;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.LeaderElection;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * What Leases and PVCs show about the health monitors of one driver.
 *
 * @param namespaces the namespaces of these Leases
 * @param isUpstream whether the monitor is known to be the upstream sidecar
 */
public record Sidecars(
    State state, Set<String> namespaces, List<Heartbeat> heartbeats, boolean isUpstream) {

  public enum State {
    RUNNING,
    NO_HEARTBEAT,
    STOPPED,
    NOT_FOUND,
    UNKNOWN;

    @JsonValue
    public String text() {
      return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.LOWER_HYPHEN, name());
    }
  }

  static Sidecars of(String driver, List<ClaimEntry> claims, Snapshot snapshot, Scope scope) {
    Set<String> leaderLeases =
        ImmutableSet.of(LeaderElection.defaultLeaseName(driver), UpstreamSidecar.leaseName(driver));
    List<LeaseEntry> leases =
        snapshot
            .objects()
            .leases
            .all()
            .filter(lease -> scope.trusts(lease.namespace()))
            .filter(
                lease ->
                    leaderLeases.contains(lease.name())
                        || lease.heartbeats().stream()
                            .map(Heartbeat::driver)
                            .anyMatch(driver::equals))
            .toList();
    List<Heartbeat> heartbeats =
        leases.stream().flatMap(lease -> lease.heartbeats().stream()).toList();
    boolean isUpstream =
        leases.stream().anyMatch(lease -> isHeldByUpstream(lease, snapshot))
            || (heartbeats.isEmpty() && claims.stream().anyMatch(ClaimEntry::isWrittenByUpstream));
    State state;
    if (leases.isEmpty() && isUpstream) {
      state = State.NO_HEARTBEAT; // Its leader election is disabled by default.
    } else if (leases.isEmpty()) {
      state =
          snapshot.kinds().contains(Kind.LEASE) && !driver.equals(DriverCoverage.UNKNOWN)
              ? State.NOT_FOUND
              : State.UNKNOWN;
    } else if (!heartbeats.stream().allMatch(heartbeat -> heartbeat.isExpired(snapshot.time()))) {
      state = State.RUNNING;
    } else {
      state =
          leases.stream().anyMatch(lease -> lease.isHeld(snapshot.time()))
              ? State.NO_HEARTBEAT
              : State.STOPPED;
    }
    return new Sidecars(
        state,
        leases.stream().map(LeaseEntry::namespace).collect(ImmutableSet.toImmutableSet()),
        heartbeats,
        isUpstream);
  }

  /**
   * Whether the upstream sidecar holds a Lease. Its holder identity is the host name, which is the
   * name of its pod.
   */
  private static boolean isHeldByUpstream(LeaseEntry lease, Snapshot snapshot) {
    return lease.isHeld(snapshot.time())
        && snapshot
            .objects()
            .pods
            .named(lease.namespace(), lease.holder())
            .anyMatch(PodEntry::runsUpstreamSidecar);
  }

  /**
   * Whether the heartbeats confirm a PVC's health as fresh. Unless the user names namespaces, all
   * heartbeats must agree, so that a tenant's Lease cannot hide a dead monitor.
   */
  boolean confirm(Claim claim, PersistentVolume volume, Scope scope, Instant now) {
    return Freshness.of(claim, volume, heartbeats, scope.heartbeatNamespaces(), now)
            != Freshness.STALE
        && Freshness.of(claim, volume, heartbeats, namespaces, now) == Freshness.FRESH;
  }
}
