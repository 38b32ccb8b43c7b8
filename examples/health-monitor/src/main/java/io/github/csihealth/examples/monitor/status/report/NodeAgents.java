package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import java.time.Duration;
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
    leasesByNode = leasesByNode(snapshot.objects(), scope);
    nodesWithReadyPod = nodesWithReadyPod(snapshot);
  }

  private static ImmutableListMultimap<String, LeaseEntry> leasesByNode(
      Inventory objects, Scope scope) {
    var byNode = ImmutableListMultimap.<String, LeaseEntry>builder();
    for (LeaseEntry lease : objects.leases().all().toList()) {
      if (lease.report().isPresent() && scope.trusts(lease.namespace())) {
        byNode.put(lease.name().substring(NodeReport.LEASE_PREFIX.length()), lease);
      }
    }
    return byNode.build();
  }

  /**
   * Returns the nodes with a Ready agent. There are none if Leases were not read, since each agent
   * would then seem to lack its Lease.
   */
  private static Set<String> nodesWithReadyPod(Snapshot snapshot) {
    if (!snapshot.kinds().contains(Kind.LEASE)) {
      return Set.of();
    }
    Stream<PodEntry> agents = snapshot.objects().pods().all().filter(PodEntry::isNodeAgent);
    return agents.map(entry -> entry.pod().nodeName()).collect(ImmutableSet.toImmutableSet());
  }

  boolean isInstalled() {
    return !leasesByNode.isEmpty() || !nodesWithReadyPod.isEmpty();
  }

  Set<String> nodes() {
    return leasesByNode.keySet();
  }

  /** Returns the reports in the unexpired Leases of a node. */
  List<NodeReport> reportsOf(String node) {
    return leasesByNode.get(node).stream()
        .filter(lease -> lease.isHeld(now))
        .flatMap(lease -> lease.report().stream())
        .toList();
  }

  List<VolumeHealthCondition> conditionsOf(Pod pod, String volume) {
    return reportsOf(pod.nodeName()).stream()
        .flatMap(report -> report.conditionsOf(pod, volume).stream())
        .toList();
  }

  /**
   * Returns why a mount is not checked; empty if it is. If a node has Leases in several namespaces,
   * all must agree, so that a Lease that a tenant has created cannot hide a stopped agent.
   */
  Optional<Unverified> whyUnchecked(Pod pod, String volume) {
    String node = pod.nodeName();
    List<LeaseEntry> leases = leasesByNode.get(node);
    if (leases.isEmpty()) {
      Cause cause = nodesWithReadyPod.contains(node) ? Cause.NO_AGENT_REPORT : Cause.NO_AGENT;
      return Optional.of(Unverified.onNode(cause, node));
    }
    if (!leases.stream().allMatch(lease -> lease.isHeld(now))) {
      return Optional.of(Unverified.onNode(Cause.AGENT_STOPPED, node));
    }
    if (reportsOf(node).stream().allMatch(report -> report.hasChecked(pod, volume))) {
      return Optional.empty();
    }
    for (VolumeHealthCondition condition : conditionsOf(pod, volume)) {
      if (!condition.isKnown()) {
        return Optional.of(new Unverified(causeOf(condition), node, condition.message()));
      }
    }
    return Optional.of(Unverified.onNode(Cause.NOT_CHECKED_YET, node));
  }

  /**
   * Whether a pod is so new that the running agent on its node may not have had a round since. A
   * pod counts as new for the duration of the agent's Lease, which is at least three rounds.
   */
  boolean isTooNewToBeChecked(PodEntry entry) {
    List<LeaseEntry> leases = leasesByNode.get(entry.pod().nodeName());
    Duration age = Duration.between(entry.sandboxChangeTime(), now).abs();
    return !leases.isEmpty()
        && leases.stream()
            .allMatch(lease -> lease.isHeld(now) && age.compareTo(lease.duration()) < 0);
  }

  private static Cause causeOf(VolumeHealthCondition unknown) {
    if (AgentReason.EXCLUDED.matches(unknown)) {
      return Cause.EXCLUDED;
    }
    if (AgentReason.STARTING.matches(unknown) || AgentReason.IN_USE.matches(unknown)) {
      return Cause.NOT_MOUNTED_YET;
    }
    return AgentReason.IN_GUEST.matches(unknown) ? Cause.NOT_CHECKABLE : Cause.CHECK_FAILED;
  }
}
