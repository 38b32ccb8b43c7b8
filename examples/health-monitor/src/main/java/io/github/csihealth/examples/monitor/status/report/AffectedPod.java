package io.github.csihealth.examples.monitor.status.report;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import java.util.ArrayList;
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
  static List<AffectedPod> in(Selection selection, Inventory objects) {
    var affected = new ArrayList<AffectedPod>();
    for (PodEntry entry : selection.unfinishedPods().toList()) {
      Pod pod = entry.pod();
      List<Condition> ofMounts = selection.conditionsOf(pod);
      for (Pod.Volume volume : pod.volumes()) {
        List<Claim> claims = objects.claimsOf(pod, volume).map(ClaimEntry::claim).toList();
        Streams.concat(
                claims.stream()
                    .flatMap(claim -> selection.conditionsOf(claim).stream())
                    .filter(
                        condition ->
                            condition.node().isEmpty() || condition.node().equals(pod.nodeName())),
                selection.ofUnreadClaim(pod.namespace(), volume.claimName()),
                ofMounts.stream().filter(condition -> condition.part().equals(volume.name())),
                selection.backends.of(pod.nodeName()).stream()
                    .filter(backend -> affects(backend, pod, volume, claims, objects)))
            .min(Condition.WORST_FIRST)
            .ifPresent(
                worst ->
                    affected.add(
                        new AffectedPod(
                            pod.namespace(),
                            pod.name(),
                            entry.workload(),
                            pod.nodeName(),
                            volume,
                            worst)));
      }
    }
    affected.sort(Comparator.comparing(AffectedPod::worst, Condition.WORST_FIRST));
    return affected;
  }

  private static boolean affects(
      Condition backend, Pod pod, Pod.Volume volume, List<Claim> claims, Inventory objects) {
    var volumes = claims.stream().map(objects::volumeOf).flatMap(Optional::stream).toList();
    var health = new StorageHealthStatus(List.of((StorageHealthCondition) backend.value()));
    var node =
        new CsiNode(
            backend.name(), Set.of(backend.part()), Map.of(backend.part(), health), List.of());
    return PodStorageHealth.of(pod, claims, volumes, node).findings().stream()
        .anyMatch(
            finding ->
                finding.volume().equals(volume.name())
                    && finding.condition().equals(backend.value()));
  }

  /** The JSON output, and the columns of the table. */
  @JsonValue
  public ImmutableMap<String, String> fields() {
    return ImmutableMap.of(
        "namespace",
        namespace,
        "pod",
        name,
        "workload",
        workload,
        "node",
        node,
        "volume",
        volume.name(),
        "pvc",
        volume.claimName(),
        "status",
        worst.status(),
        "reason",
        worst.value().reason());
  }
}
