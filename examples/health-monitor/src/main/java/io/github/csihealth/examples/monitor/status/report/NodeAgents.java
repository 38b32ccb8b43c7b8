package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Multimaps;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Cause.Unverified;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The mount checks that the Leases of node agents report. The name of a Lease identifies its node.
 */
final class NodeAgents {

  private final Instant now;
  private final ImmutableListMultimap<String, LeaseEntry> leasesByNode;
  private final Set<String> nodesWithReadyPod;

  NodeAgents(Snapshot snapshot, Scope scope) {
    now = snapshot.time();
    leasesByNode =
        Multimaps.index(
            snapshot
                .objects()
                .leases
                .all()
                .filter(lease -> lease.report().isPresent() && scope.trusts(lease.namespace()))
                .iterator(),
            lease -> lease.name().substring(NodeReport.LEASE_PREFIX.length()));
    nodesWithReadyPod =
        snapshot
            .objects()
            .pods
            .all()
            .filter(entry -> entry.isNodeAgent() && snapshot.kinds().contains(Kind.LEASE))
            .map(entry -> entry.pod().nodeName())
            .collect(ImmutableSet.toImmutableSet());
  }

  boolean isInstalled() {
    return !leasesByNode.isEmpty() || !nodesWithReadyPod.isEmpty();
  }

  Set<String> nodes() {
    return leasesByNode.keySet();
  }

  /** Returns the reports in the unexpired Leases of a node. */
  Stream<NodeReport> reportsOf(String node) {
    return leasesByNode.get(node).stream()
        .filter(lease -> lease.isHeld(now))
        .flatMap(lease -> lease.report().stream());
  }

  Stream<VolumeHealthCondition> conditionsOf(Pod pod, String volume) {
    return reportsOf(pod.nodeName()).flatMap(report -> report.conditionsOf(pod, volume).stream());
  }

  /**
   * Returns why a mount is not checked; empty if it is. All Leases must agree, so that a tenant's
   * Lease cannot hide a stopped agent.
   */
  Optional<Unverified> whyUnchecked(Pod pod, String volume) {
    String node = pod.nodeName();
    List<LeaseEntry> leases = leasesByNode.get(node);
    if (leases.isEmpty()) {
      return Optional.of(
          (nodesWithReadyPod.contains(node) ? Cause.NO_AGENT_REPORT : Cause.NO_AGENT).on(node, ""));
    }
    if (!leases.stream().allMatch(lease -> lease.isHeld(now))) {
      return Optional.of(Cause.AGENT_STOPPED.on(node, ""));
    }
    if (reportsOf(node).allMatch(report -> report.hasChecked(pod, volume))) {
      return Optional.empty();
    }
    return conditionsOf(pod, volume)
        .filter(condition -> !condition.isKnown())
        .findFirst()
        .map(unknown -> causeOf(unknown).on(node, unknown.message()))
        .or(() -> Optional.of(Cause.NOT_CHECKED_YET.on(node, "")));
  }

  private static Cause causeOf(VolumeHealthCondition unknown) {
    if (AgentReason.EXCLUDED.isOf(unknown)) {
      return Cause.EXCLUDED;
    }
    if (AgentReason.STARTING.isOf(unknown)) {
      return Cause.NOT_MOUNTED_YET;
    }
    return AgentReason.IN_GUEST.isOf(unknown) ? Cause.NOT_CHECKABLE : Cause.CHECK_FAILED;
  }
}
