package io.github.csihealth.reconcile;

import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ConditionAges.Observation;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Remembers when the findings of pods began, by the rules of {@link ConditionAges}. Stored times
 * are not enough: that of a PVC or pod moves when any condition comes or goes, and the kubelet of
 * v1.37 stores none on a CSINode. This class is thread-safe.
 *
 * <pre>{@code
 * PodStorageHealth storage = ages.observe(PodStorageHealth.of(pod, claims, volumes, csiNode), now);
 * }</pre>
 */
public final class PodStorageAges {

  private final Map<String, Map<List<?>, Observation>> observationsByPod = new HashMap<>();

  /** No pod has been observed yet. */
  public PodStorageAges() {}

  /**
   * Records the health after a watch event for the pod, one of its PVCs or its CSINode.
   *
   * @return the same health, where {@code since} is when each source began to report that severity
   */
  public PodStorageHealth observe(PodStorageHealth storage, Instant now) {
    return observe(storage, now, false);
  }

  /** The same after a list, before which a recovery may have been missed. */
  public PodStorageHealth observeListed(PodStorageHealth storage, Instant now) {
    return observe(storage, now, true);
  }

  private synchronized PodStorageHealth observe(
      PodStorageHealth storage, Instant now, boolean isListed) {
    Map<List<?>, Observation> before = observationsByPod.getOrDefault(storage.podUid(), Map.of());
    var after = new HashMap<List<?>, Observation>();
    storage.findings().stream()
        .collect(Collectors.groupingBy(PodStorageAges::key))
        .forEach(
            (key, findings) ->
                after.put(
                    key,
                    ConditionAges.next(before.get(key), status(findings), false, now, isListed)));
    forget(storage.podUid());
    if (!after.isEmpty() && !storage.podUid().isEmpty()) {
      observationsByPod.put(storage.podUid(), after);
    }
    return new PodStorageHealth(
        storage.podUid(),
        storage.findings().stream()
            .map(finding -> aged(finding, Objects.requireNonNull(after.get(key(finding)))))
            .toList(),
        storage.isReportedHealthy(),
        storage.healthySince());
  }

  /** Findings with the same key share one stored time. Each storage condition has its own. */
  private static List<?> key(Finding finding) {
    return finding.source() == Source.NODE_STORAGE
        ? List.<Object>of(
            finding.volume(), finding.condition().with(finding.condition().reason(), ""))
        : List.<Object>of(finding.volume(), finding.source(), finding.lastChecked() == null);
  }

  private static VolumeHealthStatus status(List<Finding> findings) {
    return new VolumeHealthStatus(
        findings.stream()
            .map(
                finding ->
                    new VolumeHealthCondition(finding.severity(), finding.condition().reason(), ""))
            .toList(),
        findings.get(0).since());
  }

  private static Finding aged(Finding finding, Observation observation) {
    return new Finding(
        finding.volume(),
        finding.claimName(),
        finding.source(),
        finding.severity(),
        finding.condition(),
        observation.starts().get(finding.severity()),
        finding.lastChecked());
  }

  /** Forgets a pod that was deleted. */
  public synchronized void forget(String podUid) {
    observationsByPod.remove(podUid);
  }
}
