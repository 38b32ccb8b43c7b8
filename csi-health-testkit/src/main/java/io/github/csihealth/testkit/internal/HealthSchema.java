package io.github.csihealth.testkit.internal;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * What each version of Kubernetes has in its health API. The testkit does not take these facts from
 * the model, because it checks the model against them.
 */
public final class HealthSchema {
  private HealthSchema() {}

  /** Whether the API server and the kubelet of this version know the status. */
  public static boolean hasStatus(KubernetesVersion version, VolumeHealthStatusType status) {
    return switch (status) { // Without a default, so that each new status needs a decision.
      case DATA_LOSS, INACCESSIBLE, DEGRADED -> true;
      case UNKNOWN -> version != V1_37;
    };
  }

  /**
   * Returns the statuses that the contracts and generators use by default, the mildest first. Only
   * the statuses of v1.37 are included, because its API server cannot store the others.
   */
  public static List<VolumeHealthStatusType> defaultStatuses() {
    return Stream.of(VolumeHealthStatusType.values())
        .filter(status -> hasStatus(V1_37, status))
        .sorted(Comparator.reverseOrder())
        .toList();
  }

  /** Whether the kubelet stores an explicit healthy status, instead of removing the entry. */
  public static boolean storesHealthy(KubernetesVersion version) {
    return version != V1_37;
  }

  /** Returns the field of a pod's status that has the health of its volumes. */
  public static String podField(KubernetesVersion version) {
    return version == V1_37 ? "volumeHealth" : "volumeStatuses";
  }
}
