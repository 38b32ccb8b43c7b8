package io.github.csihealth.operator.internal.safety;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.groupingBy;

import com.google.common.collect.Maps;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tracks since when the volumes of pods have been unusable according to their nodes, which store
 * that on the pod and the CSINode. A volume keeps its age if the fault's reason changes or the
 * fault worsens, as long as the same source reports it. A node's clock may be slow, so no age
 * begins before the pod was last seen without the fault.
 */
public final class UnusableOnNodes {
  private static final Set<Source> NODE_SOURCES =
      Set.of(Source.NODE, Source.NODE_STORAGE, Source.NODE_AGENT);

  /** What one source reports about one volume of a pod. */
  private record Part(String volume, Source source) {
    static Part of(Finding finding) {
      return new Part(finding.volume(), finding.source());
    }
  }

  private final AgeStore<Part> ages = new AgeStore<>(AgeRule.UNUSABLE_TOGETHER);
  private final FaultSightings<Part> sightings = new FaultSightings<>();

  /**
   * Records the storage health that is stored for a pod.
   *
   * @return for each source and volume, the worst finding if it makes the volume unusable. Its
   *     {@code since} is when the volume became unusable, and is never null
   */
  public List<Finding> observe(PodStorageHealth storage, Instant now, Delivery delivery) {
    Map<Part, List<Finding>> worstFirst =
        storage.findings().stream()
            .filter(finding -> NODE_SOURCES.contains(finding.source()))
            .collect(groupingBy(Part::of, LinkedHashMap::new, Collectors.toList()));
    Map<Part, Map<VolumeHealthStatusType, Instant>> starts =
        ages.observe(
            storage.podUid(),
            Maps.transformValues(worstFirst, Findings::asHealth),
            /* mayBeCopied= */ false,
            now,
            delivery);
    var unusableSince = new LinkedHashMap<Part, Instant>();
    for (Part part : worstFirst.keySet()) {
      Instant since = starts.getOrDefault(part, Map.of()).get(VolumeHealthStatusType.INACCESSIBLE);
      if (since != null) {
        unusableSince.put(part, since);
      }
    }
    sightings.observe(storage.podUid(), unusableSince.keySet(), now);

    var unusable = new ArrayList<Finding>();
    unusableSince.forEach((part, since) -> {
      Instant lastUsable = sightings.lastSeenWithout(storage.podUid(), Set.of(part)).orElse(since);
      Finding worst = requireNonNull(worstFirst.get(part)).getFirst();
      unusable.add(Findings.withSince(worst, TransitionTimes.later(since, lastUsable)));
    });
    return List.copyOf(unusable);
  }

  /** Records that the watches work, so that the last observation of each pod still holds. */
  public void recordWatched(Instant now) {
    sightings.recordWatched(now);
  }

  public void forget(String podUid) {
    sightings.forget(podUid);
    ages.forget(podUid);
  }
}
