package io.github.csihealth.reconcile;

import com.google.common.collect.Maps;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.safety.AgeStore;
import java.time.Instant;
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

  private final AgeStore ages = new AgeStore();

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

  private PodStorageHealth observe(PodStorageHealth storage, Instant now, boolean isListed) {
    Map<Object, List<Finding>> parts =
        storage.findings().stream().collect(Collectors.groupingBy(PodStorageAges::key));
    var starts =
        ages.observe(
            storage.podUid(),
            Maps.transformValues(parts, PodStorageAges::status),
            false,
            now,
            isListed);
    return new PodStorageHealth(
        storage.podUid(),
        storage.findings().stream()
            .map(finding -> aged(finding, Objects.requireNonNull(starts.get(key(finding)))))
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
                    new VolumeHealthCondition(
                        finding.severity(),
                        finding.condition().reason(),
                        finding.condition().message()))
            .toList(),
        findings.get(0).since());
  }

  private static Finding aged(Finding finding, Map<VolumeHealthStatusType, Instant> starts) {
    return new Finding(
        finding.volume(),
        finding.claimName(),
        finding.source(),
        finding.severity(),
        finding.condition(),
        starts.get(finding.severity()),
        finding.lastChecked());
  }

  /** Forgets a pod that was deleted. */
  public void forget(String podUid) {
    ages.forget(podUid);
  }
}
