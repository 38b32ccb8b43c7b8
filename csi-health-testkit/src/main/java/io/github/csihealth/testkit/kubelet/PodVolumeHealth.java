package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.util.List;

/**
 * The health that a kubelet sends for one volume of a pod.
 *
 * @param conditions those of the status, including the duplicates that a status cannot hold
 */
record PodVolumeHealth(VolumeHealthStatus status, List<VolumeHealthCondition> conditions) {

  static final PodVolumeHealth ABSENT = of(VolumeHealthStatus.ABSENT);

  static PodVolumeHealth of(VolumeHealthStatus status) {
    return new PodVolumeHealth(status, status.conditions());
  }

  static PodVolumeHealth reported(
      List<VolumeHealthCondition> conditions, Instant now, KubernetesVersion version) {
    return new PodVolumeHealth(
        new VolumeHealthStatus(conditions, now, version != V1_37),
        conditions.stream().sorted().toList());
  }

  ObjectNode toJson(String volume, KubernetesVersion version) {
    var entry = (ObjectNode) ApiCalls.read(status.toJson(volume, version));
    if (!conditions.isEmpty()) {
      entry.findParent("healthConditions").set("healthConditions", ApiCalls.tree(conditions));
    }
    return entry;
  }
}
