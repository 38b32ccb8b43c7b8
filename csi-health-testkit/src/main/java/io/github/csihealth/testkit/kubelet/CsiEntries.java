package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decodes single fields of CSI health entries.
 *
 * <p>{@link HealthMapping} and the model already know the statuses, modes and limits, but they
 * handle only whole entries, and drop or repair an entry if any field is invalid. So each method
 * here replaces the fields that it is not interested in with valid placeholders.
 */
final class CsiEntries {

  private static final String PLACEHOLDER_REASON = "A";

  /** The modes that a storage condition is limited to. A null mode sets no limit. */
  record Modes(@Nullable AccessMode accessMode, @Nullable VolumeMode volumeMode) {}

  record Texts(String reason, String message) {}

  private CsiEntries() {}

  /**
   * Returns the status of an entry; UNKNOWN if this Kubernetes version does not have the status.
   */
  static VolumeHealthStatusType statusOf(VolumeHealthEntry entry, KubernetesVersion version) {
    var health =
        VolumeHealth.newBuilder()
            .addHealthStatuses(entry.toBuilder().setReason(PLACEHOLDER_REASON));
    return HealthMapping.toReport(health.build()).faults().stream()
        .map(VolumeHealthCondition::status)
        .filter(status -> HealthSchema.hasStatus(version, status))
        .findFirst()
        .orElse(VolumeHealthStatusType.UNKNOWN);
  }

  /** Returns the status of an entry; UNKNOWN if the kubelet does not know the status. */
  static StorageHealthStatusType statusOf(StorageBackendHealth entry) {
    return decode(entry.toBuilder().clearVolumeCapability())
        .map(StorageHealthCondition::status)
        .orElse(StorageHealthStatusType.UNKNOWN);
  }

  /**
   * Returns the access mode and volume mode of an entry.
   *
   * @return empty if the entry has a volume capability that the kubelet cannot map
   */
  static Optional<Modes> modesOf(StorageBackendHealth entry) {
    return decode(entry.toBuilder().setStatus(StorageHealthErrorType.STORAGE_DEGRADED))
        .map(condition -> new Modes(condition.accessMode(), condition.volumeMode()));
  }

  private static Optional<StorageHealthCondition> decode(StorageBackendHealth.Builder entry) {
    var response =
        NodeGetStorageHealthResponse.newBuilder()
            .addBackendHealth(entry.setReason(PLACEHOLDER_REASON));
    return HealthMapping.toReport(response.build()).faults().stream().findFirst();
  }

  /**
   * Returns a reason and a message that are within the limits of Kubernetes. A text that is valid
   * already stays the same.
   */
  static Texts sanitizeTexts(String reason, String message) {
    var condition = new VolumeHealthCondition(DEGRADED, reason, message);
    VolumeHealthCondition valid = VolumeHealthReport.of(List.of(condition)).faults().get(0);
    return new Texts(valid.reason(), valid.message());
  }
}
