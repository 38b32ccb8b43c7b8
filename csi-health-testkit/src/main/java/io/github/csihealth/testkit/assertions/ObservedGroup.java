package io.github.csihealth.testkit.assertions;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The health of each volume or driver of an object.
 *
 * @param members the health by the name of the volume or driver
 * @param problems why the members may be incomplete
 */
record ObservedGroup<C extends HealthCondition<C>>(
    Map<String, Observed<C>> members, List<String> problems) {

  static ObservedGroup<VolumeHealthCondition> of(Pod pod) {
    var statuses = new TreeMap<>(pod.volumeHealth());
    pod.annotatedHealth()
        .forEach((volume, annotated) ->
            statuses.merge(volume, annotated, ObservedGroup::statusUnlessHealthy));
    pod.volumes().forEach(volume -> statuses.putIfAbsent(volume.name(), VolumeHealthStatus.ABSENT));
    return new ObservedGroup<>(
        Maps.transformValues(statuses, status -> Observed.of(status, pod.problems())),
        pod.problems());
  }

  /**
   * Chooses between a volume's health in the pod's status and in its annotation. The status wins if
   * it is unhealthy or unknown.
   */
  private static VolumeHealthStatus statusUnlessHealthy(
      VolumeHealthStatus status, VolumeHealthStatus annotated) {
    return status.isHealthy() ? annotated : status;
  }

  static ObservedGroup<StorageHealthCondition> of(CsiNode node) {
    var statuses = new TreeMap<>(node.storageHealth());
    node.drivers().forEach(driver -> statuses.putIfAbsent(driver, StorageHealthStatus.ABSENT));
    return new ObservedGroup<>(
        Maps.transformValues(statuses, status -> Observed.of(status, node.problems())),
        node.problems());
  }

  static ObservedGroup<VolumeHealthCondition> of(ControllerListVolumeHealthResponse page) {
    var volumes = new TreeMap<String, VolumeHealth>();
    for (VolumeHealth entry : page.getEntriesList()) {
      // If the page lists a volume twice, concatenate the conditions of its entries.
      volumes.merge(entry.getVolumeId(), entry, (a, b) -> a.toBuilder().mergeFrom(b).build());
    }
    return new ObservedGroup<>(
        Maps.transformValues(volumes, volume -> Observed.of(volume)),
        page.getNextToken().isEmpty() ? List.of() : List.of("more pages follow"));
  }

  boolean isHealthy() {
    return problems.isEmpty() && members.values().stream().allMatch(Observed::isHealthy);
  }

  @Override
  public String toString() {
    return Stream.concat(
            members.entrySet().stream().map(member -> member.getKey() + ": " + member.getValue()),
            problems.stream())
        .collect(Collectors.joining("\n"));
  }
}
