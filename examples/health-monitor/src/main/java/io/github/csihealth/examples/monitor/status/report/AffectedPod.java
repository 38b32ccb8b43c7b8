package io.github.csihealth.examples.monitor.status.report;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A volume of a pod, with the worst condition of its PVC, its mount or its node's backend. */
public record AffectedPod(
    String namespace,
    String name,
    String workload,
    String node,
    Pod.Volume volume,
    Condition worst) {

  /** Returns the affected volumes of the selected pods, worst first. */
  static List<AffectedPod> findAll(
      Selection selection, ConditionIndex conditions, Inventory objects, Scope scope) {
    var affected = new ArrayList<AffectedPod>();
    for (PodEntry entry : selection.unfinishedPods().toList()) {
      for (Pod.Volume volume : entry.pod().volumes()) {
        List<Condition> found =
            conditionsAffecting(entry.pod(), volume, conditions, objects, scope);
        if (!found.isEmpty()) {
          affected.add(of(entry, volume, Collections.min(found, Condition.WORST_FIRST)));
        }
      }
    }
    affected.sort(Comparator.comparing(AffectedPod::worst, Condition.WORST_FIRST));
    return affected;
  }

  private static AffectedPod of(PodEntry entry, Pod.Volume volume, Condition worst) {
    Pod pod = entry.pod();
    return new AffectedPod(
        pod.namespace(), pod.name(), entry.workload(), pod.nodeName(), volume, worst);
  }

  private static List<Condition> conditionsAffecting(
      Pod pod, Pod.Volume volume, ConditionIndex conditions, Inventory objects, Scope scope) {
    List<Claim> claims =
        objects
            .claimsOf(pod, volume)
            .filter(claim -> !scope.excludesClaimOfPod(claim, pod))
            .map(ClaimEntry::claim)
            .toList();
    var found = new ArrayList<Condition>();
    for (Claim claim : claims) {
      for (Condition condition : conditions.ofClaim(claim)) {
        String reportingNode = condition.reportingNode();
        boolean appliesToAllNodes = reportingNode.isEmpty();
        if (appliesToAllNodes || reportingNode.equals(pod.nodeName())) {
          found.add(condition);
        }
      }
    }
    found.addAll(conditions.ofUnreadClaim(pod.namespace(), volume.claimName()));
    found.addAll(conditions.ofMount(pod, volume));
    for (Condition backend : conditions.ofBackends(pod.nodeName())) {
      if (affects(backend, pod, volume, claims, objects)) {
        found.add(backend);
      }
    }
    return found;
  }

  /**
   * Whether the condition of a backend applies to a volume. {@link PodStorageHealth} matches the
   * driver and the modes, so it is given a CSINode with only this condition.
   */
  private static boolean affects(
      Condition backend, Pod pod, Pod.Volume volume, List<Claim> claims, Inventory objects) {
    var volumes = claims.stream().map(objects::volumeOf).flatMap(Optional::stream).toList();
    return PodStorageHealth.of(pod, claims, volumes, nodeWithOnly(backend)).findings().stream()
        .filter(finding -> finding.volume().equals(volume.name()))
        .anyMatch(finding -> finding.condition().equals(backend.value()));
  }

  private static CsiNode nodeWithOnly(Condition backend) {
    String driver = backend.volumeOrDriver();
    var health = new StorageHealthStatus(List.of((StorageHealthCondition) backend.value()));
    return new CsiNode(
        backend.name(), Set.of(driver), Map.of(driver, health), /* problems= */ List.of());
  }

  /** The JSON output, and the columns of the table. */
  @JsonValue
  public ImmutableMap<String, String> fields() {
    return ImmutableMap.<String, String>builder()
        .put("namespace", namespace)
        .put("pod", name)
        .put("workload", workload)
        .put("node", node)
        .put("volume", volume.name())
        .put("pvc", volume.claimName())
        .put("status", worst.status())
        .put("reason", worst.value().reason())
        .buildOrThrow();
  }
}
