package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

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
 * Tracks when each finding of a pod's {@link PodStorageHealth} began, by the rules of {@link
 * ConditionAges}. The stored times are not enough: that of a PersistentVolumeClaim (PVC) or a pod's
 * volume moves when any condition is added or removed, and the kubelet of v1.37 stores none on a
 * CSINode.
 *
 * <pre>{@code
 * PodStorageHealth storage = ages.observe(PodStorageHealth.of(pod, claims, volumes, csiNode), now);
 * }</pre>
 *
 * <p>Use it to show or log ages if you have your own informers. {@code HealthWatcher} in {@code
 * csi-health-runtime} already tracks them. An age alone does not make it safe to delete anything.
 * This class is thread-safe.
 */
public final class PodStorageAges {

  private final AgeStore ages = new AgeStore();

  /** Creates a tracker that has observed no pod yet. */
  public PodStorageAges() {}

  /**
   * Records a pod's storage health after a watch event for the pod, one of its PVCs or its CSINode.
   *
   * @return a copy of the health in which each finding's {@code since} is when its source began to
   *     report that severity
   */
  public PodStorageHealth observe(PodStorageHealth storage, Instant now) {
    requireNonNull(storage, "storage");
    requireNonNull(now, "now");
    return observe(storage, now, false);
  }

  /**
   * Records a pod's storage health after a list or relist. A recovery before a list may have been
   * missed, so if a stored transition time has changed or is missing, the age restarts.
   *
   * @return a copy of the health in which each finding's {@code since} is when its source began to
   *     report that severity
   */
  public PodStorageHealth observeListed(PodStorageHealth storage, Instant now) {
    requireNonNull(storage, "storage");
    requireNonNull(now, "now");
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

  /**
   * Returns a key that is equal for findings that share one stored transition time. Each storage
   * condition has its own.
   */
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

  /** Forgets a pod. Call this when it is deleted, to free its memory. */
  public void forget(String podUid) {
    requireNonNull(podUid, "podUid");
    ages.forget(podUid);
  }
}
