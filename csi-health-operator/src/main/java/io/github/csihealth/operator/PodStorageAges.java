package io.github.csihealth.operator;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.internal.safety.AgeRule;
import io.github.csihealth.operator.internal.safety.AgeStore;
import io.github.csihealth.operator.internal.safety.Delivery;
import io.github.csihealth.operator.internal.safety.Findings;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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
 * <p>Use it to show or log ages if you have your own informers. {@link HealthWatcher} already
 * tracks them. An age also grows while nobody checks the volume, so to act on a fault, use its
 * {@code mayActOnPod}. This class is thread-safe.
 */
public final class PodStorageAges {

  /** A key that is equal for the findings that share one stored transition time. */
  private sealed interface Part {}

  /** A storage condition of a CSINode, without its message. Each has its own transition time. */
  private record StoragePart(String volume, HealthCondition<?> condition) implements Part {}

  /** What csi-addons reports about a volume. It is stored on the PVC, with a time of its own. */
  private record CsiAddonsPart(String volume, Source source) implements Part {}

  /** What any other source reports about a volume. */
  private record VolumePart(String volume, Source source) implements Part {}

  private final AgeStore<Part> ages = new AgeStore<>(AgeRule.EACH_STATUS);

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
    return observe(storage, now, Delivery.WATCH);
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
    return observe(storage, now, Delivery.LIST);
  }

  private PodStorageHealth observe(PodStorageHealth storage, Instant now, Delivery delivery) {
    Map<Part, List<Finding>> findingsByPart =
        storage.findings().stream().collect(Collectors.groupingBy(PodStorageAges::partOf));
    // Findings are not checked for having come with a copied or restored object (mayBeCopied).
    Map<Part, Map<VolumeHealthStatusType, Instant>> startsByPart =
        ages.observe(
            storage.podUid(),
            Maps.transformValues(findingsByPart, Findings::asHealth),
            /* mayBeCopied= */ false,
            now,
            delivery);
    return new PodStorageHealth(
        storage.podUid(),
        storage.findings().stream().map(finding -> withStart(finding, startsByPart)).toList(),
        storage.isReportedHealthy(),
        storage.healthySince());
  }

  private static Part partOf(Finding finding) {
    if (finding.source() == Source.NODE_STORAGE) {
      HealthCondition<?> condition = finding.condition();
      HealthCondition<?> withoutMessage = condition.with(condition.reason(), /* message= */ "");
      return new StoragePart(finding.volume(), withoutMessage);
    }
    if (isFromCsiAddons(finding)) {
      return new CsiAddonsPart(finding.volume(), finding.source());
    }
    return new VolumePart(finding.volume(), finding.source());
  }

  /**
   * Whether csi-addons reported the finding. The source does not show that, because the kubelet's
   * findings are {@link Source#NODE} too. But only those of csi-addons have a {@link
   * Finding#lastChecked}. A report of csi-addons that stores no time at all is not recognized.
   */
  private static boolean isFromCsiAddons(Finding finding) {
    return finding.lastChecked() != null;
  }

  private static Finding withStart(
      Finding finding, Map<Part, Map<VolumeHealthStatusType, Instant>> startsByPart) {
    Map<VolumeHealthStatusType, Instant> starts = requireNonNull(startsByPart.get(partOf(finding)));
    return Findings.withSince(finding, starts.get(finding.severity()));
  }

  /** Forgets a pod. Call this when it is deleted, to free its memory. */
  public void forget(String podUid) {
    requireNonNull(podUid, "podUid");
    ages.forget(podUid);
  }
}
