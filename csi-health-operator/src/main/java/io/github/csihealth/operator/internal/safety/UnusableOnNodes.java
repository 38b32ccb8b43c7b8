package io.github.csihealth.operator.internal.safety;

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
 * fault worsens, as long as the same source reports it.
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
    var unusable = new ArrayList<Finding>();
    for (Map.Entry<Part, List<Finding>> part : worstFirst.entrySet()) {
      Instant since =
          starts.getOrDefault(part.getKey(), Map.of()).get(VolumeHealthStatusType.INACCESSIBLE);
      if (since != null) {
        unusable.add(Findings.withSince(part.getValue().getFirst(), since));
      }
    }
    return List.copyOf(unusable);
  }

  public void forget(String podUid) {
    ages.forget(podUid);
  }
}
