package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Maps the entries of a CSI response to conditions as a kubelet does. v1.37 passes invalid ones on
 * to the API server; v1.38 repairs them.
 *
 * @param problems receives what is dropped or changed
 */
record KubeletMapping(KubernetesVersion version, Consumer<String> problems) {

  private static final int MAX_CONDITIONS = 16;
  private static final String VALID_REASON = "A";
  private static final String INVALID_REASON = "InvalidDriverReason";

  List<VolumeHealthCondition> volume(List<VolumeHealthEntry> entries) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (VolumeHealthEntry entry : entries) {
      if (isFull(conditions)) {
        break;
      }
      var reported =
          new VolumeHealthCondition(status(entry), entry.getReason(), entry.getMessage());
      if (!acceptsStatus(reported, reported.statusText(), entry.getStatusValue())) {
        continue;
      }
      var condition = repaired(reported);
      if (version != V1_37
          && conditions.stream().anyMatch(other -> other.compareTo(condition) == 0)) {
        problems.accept(
            "only the first %s/%s is kept: report each status and reason once"
                .formatted(condition.statusText(), condition.reason()));
      } else {
        conditions.add(condition);
      }
    }
    if (conditions.isEmpty() && !entries.isEmpty()) {
      problems.accept("nothing else is reported, so the volume counts as healthy");
    }
    return conditions;
  }

  /** Empty if the whole response is dropped. Duplicates stay in both versions. */
  Optional<List<StorageHealthCondition>> storage(List<StorageBackendHealth> entries) {
    if (version == V1_37 && entries.size() > MAX_CONDITIONS) {
      problems.accept(
          "a response with %d storage conditions is dropped: send %d at most"
              .formatted(entries.size(), MAX_CONDITIONS));
      return Optional.empty();
    }
    var conditions = new ArrayList<StorageHealthCondition>();
    for (StorageBackendHealth entry : entries) {
      if (isFull(conditions)) {
        break;
      }
      var status =
          known(entry.toBuilder().clearVolumeCapability())
              .map(StorageHealthCondition::status)
              .orElse(StorageHealthStatusType.UNKNOWN);
      if (!acceptsStatus(
          new StorageHealthCondition(status, entry.getReason(), ""),
          status.value(),
          entry.getStatusValue())) {
        continue;
      }
      var modes = known(entry.toBuilder().setStatus(StorageHealthErrorType.STORAGE_DEGRADED));
      if (modes.isEmpty()) {
        problems.accept(
            "the whole response is dropped for the volume_capability of %s: set access_type and a"
                    .formatted(entry.getReason())
                + " known access_mode, or leave it out");
        return Optional.empty();
      }
      conditions.add(
          repaired(
              new StorageHealthCondition(
                  status,
                  entry.getReason(),
                  entry.getMessage(),
                  modes.get().accessMode(),
                  modes.get().volumeMode(),
                  null)));
    }
    if (conditions.isEmpty() && !entries.isEmpty()) {
      problems.accept("nothing else is reported, so the storage counts as healthy");
    }
    return Optional.of(conditions);
  }

  private boolean isFull(List<?> conditions) {
    boolean isFull = version != V1_37 && conditions.size() == MAX_CONDITIONS;
    if (isFull) {
      problems.accept(
          "only the first %d conditions are kept: send the worst first".formatted(MAX_CONDITIONS));
    }
    return isFull;
  }

  private boolean acceptsStatus(HealthCondition<?> condition, String storedAs, int status) {
    if (condition.isKnown()) {
      return true;
    }
    // HealthService sends this marker on purpose.
    boolean isFailedCheck = status == 0 && condition.reason().equals("HealthUnknown");
    problems.accept(
        "%s %s, since Kubernetes does not know the status %d: %s"
            .formatted(
                condition.reason(),
                version == V1_37 ? "is dropped" : "becomes " + storedAs,
                status,
                isFailedCheck
                    ? "this entry says that one of the driver's checks has failed"
                    : "use one that csi.proto names"));
    return version != V1_37;
  }

  private <C extends HealthCondition<C>> C repaired(C condition) {
    if (version == V1_37) {
      return condition;
    }
    // A report has the same limits, and changes only a text that exceeds them.
    var valid =
        VolumeHealthReport.of(
                List.of(
                    new VolumeHealthCondition(DEGRADED, condition.reason(), condition.message())))
            .conditions()
            .get(0);
    String reason = condition.reason();
    if (!valid.reason().equals(reason)) {
      problems.accept(
          "the reason \"%s\" becomes %s: use CamelCase of at most 256 bytes"
              .formatted(reason, INVALID_REASON));
      reason = INVALID_REASON;
    }
    if (!valid.message().equals(condition.message())) {
      problems.accept("the message of %s is truncated: send 1024 bytes at most".formatted(reason));
    }
    return condition.with(reason, valid.message());
  }

  private VolumeHealthStatusType status(VolumeHealthEntry entry) {
    var health =
        VolumeHealth.newBuilder().addHealthStatuses(entry.toBuilder().setReason(VALID_REASON));
    return HealthMapping.toReport(health.build()).conditions().stream()
        .map(VolumeHealthCondition::status)
        .filter(status -> HealthSchema.hasStatus(version, status))
        .findFirst()
        .orElse(VolumeHealthStatusType.UNKNOWN);
  }

  /** The status and modes of an entry; empty if the kubelet does not know one of them. */
  private static Optional<StorageHealthCondition> known(StorageBackendHealth.Builder entry) {
    var response =
        NodeGetStorageHealthResponse.newBuilder().addBackendHealth(entry.setReason(VALID_REASON));
    return HealthMapping.toReport(response.build()).conditions().stream().findFirst();
  }
}
