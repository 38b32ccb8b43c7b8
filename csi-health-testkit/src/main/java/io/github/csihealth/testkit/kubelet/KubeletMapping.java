package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Maps the entries of a CSI response to conditions, as a kubelet does.
 *
 * <p>The kubelet of v1.37 drops entries with an unknown status, and passes other invalid entries on
 * to the API server. Later kubelets repair a response: they keep unknown statuses, fix invalid
 * texts, remove a volume's duplicate conditions, and keep only the first 16 conditions.
 *
 * @param problems receives a description of everything that is dropped or changed
 */
record KubeletMapping(KubernetesVersion version, Consumer<String> problems) {

  private static final int MAX_CONDITIONS = 16;
  private static final String INVALID_REASON = "InvalidDriverReason";
  private static final String FAILED_CHECK_REASON =
      VolumeHealthReport.UNKNOWN.conditions().getFirst().reason();

  List<VolumeHealthCondition> toVolumeConditions(List<VolumeHealthEntry> entries) {
    List<VolumeHealthCondition> conditions =
        version == V1_37 ? filterVolumeEntries(entries) : repairVolumeEntries(entries);
    if (conditions.isEmpty() && !entries.isEmpty()) {
      problems.accept("nothing else is reported, so the volume counts as healthy");
    }
    return conditions;
  }

  /** Maps the entries of a volume as v1.37 does. */
  private List<VolumeHealthCondition> filterVolumeEntries(List<VolumeHealthEntry> entries) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (VolumeHealthEntry entry : entries) {
      VolumeHealthCondition condition = toVolumeCondition(entry);
      if (condition.isKnown()) {
        conditions.add(condition);
      } else {
        reportUnknownStatus(condition.reason(), entry.getStatusValue(), "is dropped");
      }
    }
    return conditions;
  }

  /** Maps the entries of a volume as v1.38 does. */
  private List<VolumeHealthCondition> repairVolumeEntries(List<VolumeHealthEntry> entries) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (VolumeHealthEntry entry : entries) {
      if (conditions.size() == MAX_CONDITIONS) {
        reportTooManyConditions();
        break;
      }
      VolumeHealthCondition condition = toVolumeCondition(entry);
      if (!condition.isKnown()) {
        reportUnknownStatus(
            condition.reason(), entry.getStatusValue(), "becomes " + condition.statusText());
      }
      addUnlessDuplicate(conditions, repairTexts(condition));
    }
    return conditions;
  }

  private VolumeHealthCondition toVolumeCondition(VolumeHealthEntry entry) {
    return new VolumeHealthCondition(
        CsiEntries.statusOf(entry, version), entry.getReason(), entry.getMessage());
  }

  private void addUnlessDuplicate(
      List<VolumeHealthCondition> conditions, VolumeHealthCondition condition) {
    // The natural order of conditions compares their status and reason, but not their message.
    boolean isDuplicate = conditions.stream().anyMatch(other -> other.compareTo(condition) == 0);
    if (isDuplicate) {
      problems.accept(
          "only the first %s/%s is kept: report each status and reason once"
              .formatted(condition.statusText(), condition.reason()));
    } else {
      conditions.add(condition);
    }
  }

  /**
   * Maps storage entries. All versions keep duplicates.
   *
   * @return empty if the kubelet drops the whole response
   */
  Optional<List<StorageHealthCondition>> toStorageConditions(List<StorageBackendHealth> entries) {
    Optional<List<StorageHealthCondition>> conditions =
        version == V1_37 ? filterStorageEntries(entries) : repairStorageEntries(entries);
    boolean countsAsHealthy = conditions.isPresent() && conditions.get().isEmpty();
    if (countsAsHealthy && !entries.isEmpty()) {
      problems.accept("nothing else is reported, so the storage counts as healthy");
    }
    return conditions;
  }

  /** Maps storage entries as v1.37 does. Returns empty if the whole response is dropped. */
  private Optional<List<StorageHealthCondition>> filterStorageEntries(
      List<StorageBackendHealth> entries) {
    if (entries.size() > MAX_CONDITIONS) {
      problems.accept(
          "a response with %s storage conditions is dropped: send %s at most"
              .formatted(entries.size(), MAX_CONDITIONS));
      return Optional.empty();
    }
    var conditions = new ArrayList<StorageHealthCondition>();
    for (StorageBackendHealth entry : entries) {
      StorageHealthStatusType status = CsiEntries.statusOf(entry);
      if (status == StorageHealthStatusType.UNKNOWN) {
        reportUnknownStatus(entry.getReason(), entry.getStatusValue(), "is dropped");
        continue;
      }
      Optional<StorageHealthCondition> condition = toStorageCondition(entry, status);
      if (condition.isEmpty()) {
        return Optional.empty();
      }
      conditions.add(condition.get());
    }
    return Optional.of(conditions);
  }

  /** Maps storage entries as v1.38 does. Returns empty if the whole response is dropped. */
  private Optional<List<StorageHealthCondition>> repairStorageEntries(
      List<StorageBackendHealth> entries) {
    var conditions = new ArrayList<StorageHealthCondition>();
    for (StorageBackendHealth entry : entries) {
      if (conditions.size() == MAX_CONDITIONS) {
        reportTooManyConditions();
        break;
      }
      StorageHealthStatusType status = CsiEntries.statusOf(entry);
      if (status == StorageHealthStatusType.UNKNOWN) {
        reportUnknownStatus(entry.getReason(), entry.getStatusValue(), "becomes " + status.value());
      }
      Optional<StorageHealthCondition> condition = toStorageCondition(entry, status);
      if (condition.isEmpty()) {
        return Optional.empty();
      }
      conditions.add(repairTexts(condition.get()));
    }
    return Optional.of(conditions);
  }

  /** Maps one entry. If its volume capability is invalid, reports a problem and returns empty. */
  private Optional<StorageHealthCondition> toStorageCondition(
      StorageBackendHealth entry, StorageHealthStatusType status) {
    Optional<CsiEntries.Modes> modes = CsiEntries.modesOf(entry);
    if (modes.isEmpty()) {
      problems.accept(
          "the whole response is dropped for the volume_capability of %s: set access_type and a known access_mode, or leave it out"
              .formatted(entry.getReason()));
      return Optional.empty();
    }
    return Optional.of(
        new StorageHealthCondition(
            status,
            entry.getReason(),
            entry.getMessage(),
            modes.get().accessMode(),
            modes.get().volumeMode(),
            /* lastTransitionTime= */ null));
  }

  private void reportTooManyConditions() {
    problems.accept(
        "only the first %s conditions are kept: send the worst first".formatted(MAX_CONDITIONS));
  }

  private void reportUnknownStatus(String reason, int statusNumber, String outcome) {
    // HealthService sends an entry without a status on purpose, to mark a check that has failed.
    boolean marksFailedCheck = statusNumber == 0 && reason.equals(FAILED_CHECK_REASON);
    String advice =
        marksFailedCheck
            ? "this entry says that one of the driver's checks has failed"
            : "use one that csi.proto names";
    problems.accept(
        "%s %s, since Kubernetes does not know the status %s: %s"
            .formatted(reason, outcome, statusNumber, advice));
  }

  /** Replaces an invalid reason and truncates a long message, and reports each change. */
  private <C extends HealthCondition<C>> C repairTexts(C condition) {
    CsiEntries.Texts valid = CsiEntries.sanitizeTexts(condition.reason(), condition.message());
    String reason = condition.reason();
    // The sanitized reason only reveals an invalid one, which the kubelet replaces as a whole.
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
}
