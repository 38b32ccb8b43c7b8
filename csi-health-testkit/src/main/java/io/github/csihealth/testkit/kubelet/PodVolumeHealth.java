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
 * @param conditions the same conditions as in the status, and also the duplicates, which a {@link
 *     VolumeHealthStatus} drops but a kubelet v1.37 sends
 */
record PodVolumeHealth(VolumeHealthStatus status, List<VolumeHealthCondition> conditions) {

  static final PodVolumeHealth ABSENT = of(VolumeHealthStatus.ABSENT);

  static PodVolumeHealth of(VolumeHealthStatus status) {
    return new PodVolumeHealth(status, status.conditions());
  }

  static PodVolumeHealth reported(
      List<VolumeHealthCondition> conditions, Instant now, KubernetesVersion version) {
    // Only since v1.38 does a kubelet store that a volume without conditions is healthy.
    boolean isReportedHealthy = conditions.isEmpty() && version != V1_37;
    return new PodVolumeHealth(
        new VolumeHealthStatus(conditions, now, isReportedHealthy),
        conditions.stream().sorted().toList());
  }

  ObjectNode toJson(String volume, KubernetesVersion version) {
    var entry = (ObjectNode) JsonValues.parseOrMissing(status.toJson(volume, version));
    if (!conditions.isEmpty()) {
      // Put the duplicates back. Where the list is in the entry depends on the version.
      entry.findParent("healthConditions").set("healthConditions", JsonValues.toTree(conditions));
    }
    return entry;
  }
}
