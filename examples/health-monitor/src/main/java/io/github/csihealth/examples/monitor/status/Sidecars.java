package io.github.csihealth.examples.monitor.status;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.base.CaseFormat;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.LeaderElection;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * What Leases show about the health monitors of one driver.
 *
 * @param namespaces of these Leases
 */
record Sidecars(State state, Set<String> namespaces, List<Heartbeat> heartbeats) {

  /** Each has the next step for PVCs whose health is not known to be fresh. */
  enum State {
    RUNNING(
        "The sidecar has not confirmed them: they are new or excluded, their health is not stored, or polls or writes fail. Check its log."),
    NO_HEARTBEAT(
        "A sidecar holds the leader election Lease but has no heartbeat. Upgrade it, or grant it access to the heartbeat Lease."),
    STOPPED("The sidecar no longer renews its Lease. Check its pod and its driver."),
    NOT_FOUND(
        "No sidecar has a Lease, and no node agent is Ready. Install the sidecar if the driver reports health, otherwise the node agent."),
    UNKNOWN("Include Leases and PVs to see whether a sidecar monitors them.");

    final String nextStep;

    State(String nextStep) {
      this.nextStep = nextStep;
    }

    @JsonValue
    String text() {
      return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.LOWER_HYPHEN, name());
    }
  }

  static Sidecars of(String driver, Snapshot snapshot, Scope scope) {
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
    State state;
    if (leases.isEmpty()) {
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
        heartbeats);
  }

  /**
   * Unless the user names namespaces, all must agree, so a tenant's Lease hides no dead monitor.
   */
  boolean confirm(Claim claim, PersistentVolume volume, Scope scope, Instant now) {
    return Freshness.of(claim, volume, heartbeats, scope.heartbeatNamespaces(), now)
            != Freshness.STALE
        && Freshness.of(claim, volume, heartbeats, namespaces, now) == Freshness.FRESH;
  }
}
