package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * jqwik generators for volume and storage health. {@code @ForAll} finds them by type; add {@link
 * Invalid} for invalid values.
 *
 * <p>Without the annotation values are valid, except that one in six reports and {@link
 * VolumeHealth} messages is made of invalid conditions.
 *
 * <p>Valid values stay valid while they shrink, and invalid ones stay invalid. Boundary cases, such
 * as 16 conditions or texts at their size limit, are frequent. Transition times are at most about a
 * day before 2026-01-01T00:00:00Z.
 */
public final class HealthArbitraries {

  private static final Conditions<VolumeHealthCondition> VOLUME =
      Conditions.volume(Limits.KUBERNETES);
  private static final Conditions<StorageHealthCondition> STORAGE =
      Conditions.storage(Limits.KUBERNETES);

  // Shared, because jqwik caches generators by arbitrary and flatMap needs one for each value.
  private static final Arbitrary<Step<VolumeHealthCondition>> VOLUME_STEPS = Step.any(VOLUME);
  private static final Arbitrary<Step<StorageHealthCondition>> STORAGE_STEPS = Step.any(STORAGE);

  /**
   * Stored volume health and what the driver reports next.
   *
   * @param reported the conditions in the driver's order
   */
  public record VolumeUpdate(VolumeHealthStatus stored, List<VolumeHealthCondition> reported) {

    public VolumeUpdate {
      reported = List.copyOf(reported);
    }

    /** The reported conditions as a report, which sorts them. */
    public VolumeHealthReport report() {
      return VolumeHealthReport.of(reported);
    }
  }

  /**
   * Stored storage health and what the driver reports next.
   *
   * @param reported the conditions in the driver's order
   */
  public record StorageUpdate(StorageHealthStatus stored, List<StorageHealthCondition> reported) {

    public StorageUpdate {
      reported = List.copyOf(reported);
    }

    /** The reported conditions as a report, which sorts them. */
    public StorageHealthReport report() {
      return StorageHealthReport.of(reported);
    }
  }

  private HealthArbitraries() {}

  /** Adverse conditions that every API server accepts. */
  public static Arbitrary<VolumeHealthCondition> volumeConditions() {
    return VOLUME.valid();
  }

  /** Conditions with an invalid reason, an oversized message or an unrecognized status. */
  public static Arbitrary<VolumeHealthCondition> invalidVolumeConditions() {
    return VOLUME.invalid();
  }

  /** Up to 16 valid conditions with unique keys, in any order. */
  public static Arbitrary<List<VolumeHealthCondition>> volumeConditionLists() {
    return VOLUME.lists();
  }

  /** Lists with an invalid condition, a duplicate key or 17 conditions. */
  public static Arbitrary<List<VolumeHealthCondition>> invalidVolumeConditionLists() {
    return VOLUME.invalidLists();
  }

  /** Healthy, unhealthy and unknown reports. */
  public static Arbitrary<VolumeHealthReport> volumeReports() {
    return Arbitraries.frequencyOf(
        Tuple.of(9, VOLUME.lists().map(VolumeHealthReport::of)),
        Tuple.of(1, Arbitraries.just(VolumeHealthReport.UNKNOWN)));
  }

  /** Reports of invalid lists. A report repairs its input, so each has {@code problems()}. */
  public static Arbitrary<VolumeHealthReport> invalidVolumeReports() {
    return VOLUME.invalidLists().map(VolumeHealthReport::of);
  }

  /** Statuses that Kubernetes v1.38 accepts, including explicitly healthy and unknown ones. */
  public static Arbitrary<VolumeHealthStatus> volumeStatuses() {
    return volumeStatuses(KubernetesVersion.V1_38);
  }

  /** Statuses that this version accepts. */
  public static Arbitrary<VolumeHealthStatus> volumeStatuses(KubernetesVersion version) {
    return Statuses.volume(Statuses.accepted(VOLUME, version), version);
  }

  /** Statuses that every API server rejects: one condition is invalid, or there are 17. */
  public static Arbitrary<VolumeHealthStatus> invalidVolumeStatuses() {
    return Statuses.volume(Statuses.rejected(VOLUME), KubernetesVersion.V1_38);
  }

  /**
   * What a driver may report next: the recognized stored conditions unchanged, reordered, with one
   * message or status changed, or with one added or removed; no conditions; or an unrecognized one.
   */
  public static Arbitrary<List<VolumeHealthCondition>> conditionsNear(VolumeHealthStatus stored) {
    return VOLUME_STEPS.map(step -> step.from(stored.conditions()));
  }

  /** Reports of {@link #conditionsNear(VolumeHealthStatus)}. */
  public static Arbitrary<VolumeHealthReport> reportsNear(VolumeHealthStatus stored) {
    return conditionsNear(stored).map(VolumeHealthReport::of);
  }

  /** These statuses, each with a report near it. */
  public static Arbitrary<VolumeUpdate> volumeUpdates(Arbitrary<VolumeHealthStatus> statuses) {
    return Combinators.combine(statuses, VOLUME_STEPS)
        .as((stored, step) -> new VolumeUpdate(stored, step.from(stored.conditions())));
  }

  /** Adverse conditions that every API server accepts. */
  public static Arbitrary<StorageHealthCondition> storageConditions() {
    return STORAGE.valid();
  }

  /** Conditions with an invalid reason, an oversized message or an unrecognized status. */
  public static Arbitrary<StorageHealthCondition> invalidStorageConditions() {
    return STORAGE.invalid();
  }

  /** Up to 16 valid conditions with unique keys, in any order. */
  public static Arbitrary<List<StorageHealthCondition>> storageConditionLists() {
    return STORAGE.lists();
  }

  /** Lists with an invalid condition, a duplicate key or 17 conditions. */
  public static Arbitrary<List<StorageHealthCondition>> invalidStorageConditionLists() {
    return STORAGE.invalidLists();
  }

  /** Healthy, unhealthy and unknown reports. */
  public static Arbitrary<StorageHealthReport> storageReports() {
    return Arbitraries.frequencyOf(
        Tuple.of(9, STORAGE.lists().map(StorageHealthReport::of)),
        Tuple.of(1, Arbitraries.just(StorageHealthReport.UNKNOWN)));
  }

  /** Reports of invalid lists. A report repairs its input, so each has {@code problems()}. */
  public static Arbitrary<StorageHealthReport> invalidStorageReports() {
    return STORAGE.invalidLists().map(StorageHealthReport::of);
  }

  /** Statuses that Kubernetes v1.38 accepts, including explicitly healthy and unknown ones. */
  public static Arbitrary<StorageHealthStatus> storageStatuses() {
    return storageStatuses(KubernetesVersion.V1_38);
  }

  /** Statuses that this version accepts. */
  public static Arbitrary<StorageHealthStatus> storageStatuses(KubernetesVersion version) {
    return Statuses.storage(Statuses.accepted(STORAGE, version), version);
  }

  /** Statuses that every API server rejects: one condition is invalid, or there are 17. */
  public static Arbitrary<StorageHealthStatus> invalidStorageStatuses() {
    return Statuses.storage(Statuses.rejected(STORAGE), KubernetesVersion.V1_38);
  }

  /** Like {@link #conditionsNear(VolumeHealthStatus)}. The conditions have no times. */
  public static Arbitrary<List<StorageHealthCondition>> conditionsNear(StorageHealthStatus stored) {
    return STORAGE_STEPS.map(step -> step.from(withoutTimes(stored)));
  }

  /** Reports of {@link #conditionsNear(StorageHealthStatus)}. */
  public static Arbitrary<StorageHealthReport> reportsNear(StorageHealthStatus stored) {
    return conditionsNear(stored).map(StorageHealthReport::of);
  }

  /** These statuses, each with a report near it. */
  public static Arbitrary<StorageUpdate> storageUpdates(Arbitrary<StorageHealthStatus> statuses) {
    return Combinators.combine(statuses, STORAGE_STEPS)
        .as((stored, step) -> new StorageUpdate(stored, step.from(withoutTimes(stored))));
  }

  /** Bound PVCs with these statuses. */
  public static Arbitrary<Claim> claims(Arbitrary<VolumeHealthStatus> statuses) {
    return claimJson(statuses).map(Claim::parse);
  }

  /** The JSON of {@link #claims}, for an API server or a Kubernetes client. */
  public static Arbitrary<String> claimJson(Arbitrary<VolumeHealthStatus> statuses) {
    return Combinators.combine(nameSuffixes(), statuses).as(Manifests::claim);
  }

  /** Running pods whose one to three volumes have these statuses. */
  public static Arbitrary<Pod> pods(Arbitrary<VolumeHealthStatus> statuses) {
    return podJson(statuses, KubernetesVersion.V1_38).map(Pod::parse);
  }

  /** The JSON of {@link #pods}, for an API server or a Kubernetes client. */
  public static Arbitrary<String> podJson(
      Arbitrary<VolumeHealthStatus> statuses, KubernetesVersion version) {
    return Combinators.combine(nameSuffixes(), statuses.list().ofMinSize(1).ofMaxSize(3))
        .as((number, volumes) -> Manifests.pod(number, volumes, version));
  }

  /** CSINodes whose one or two drivers have these statuses. */
  public static Arbitrary<CsiNode> csiNodes(Arbitrary<StorageHealthStatus> statuses) {
    return csiNodeJson(statuses).map(CsiNode::parse);
  }

  /** The JSON of {@link #csiNodes}, for an API server or a Kubernetes client. */
  public static Arbitrary<String> csiNodeJson(Arbitrary<StorageHealthStatus> statuses) {
    return Combinators.combine(nameSuffixes(), statuses.list().ofMinSize(1).ofMaxSize(2))
        .as(Manifests::csiNode);
  }

  /** CSI messages with exactly these conditions, neither sorted nor repaired. */
  public static Arbitrary<VolumeHealth> volumeHealth(
      Arbitrary<List<VolumeHealthCondition>> conditions) {
    return Responses.volumes(conditions);
  }

  /** Responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<ControllerGetVolumeHealthResponse> controllerGetResponses() {
    return controllerGetResponses(Responses.validVolumes());
  }

  /** Responses about these volumes. */
  public static Arbitrary<ControllerGetVolumeHealthResponse> controllerGetResponses(
      Arbitrary<VolumeHealth> volumes) {
    return volumes.map(
        health -> ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build());
  }

  /** Responses with no {@code volume_health}, no volume ID, or invalid conditions. */
  public static Arbitrary<ControllerGetVolumeHealthResponse> invalidControllerGetResponses() {
    return Responses.orEmpty(
        controllerGetResponses(Responses.invalidVolumes()),
        ControllerGetVolumeHealthResponse.getDefaultInstance());
  }

  /** Responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<NodeGetVolumeHealthResponse> nodeGetResponses() {
    return nodeGetResponses(Responses.validVolumes());
  }

  /** Responses about these volumes. */
  public static Arbitrary<NodeGetVolumeHealthResponse> nodeGetResponses(
      Arbitrary<VolumeHealth> volumes) {
    return volumes.map(
        health -> NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build());
  }

  /** Responses with no {@code volume_health}, no volume ID, or invalid conditions. */
  public static Arbitrary<NodeGetVolumeHealthResponse> invalidNodeGetResponses() {
    return Responses.orEmpty(
        nodeGetResponses(Responses.invalidVolumes()),
        NodeGetVolumeHealthResponse.getDefaultInstance());
  }

  /** Responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<ControllerListVolumeHealthResponse> controllerListResponses() {
    return controllerListResponses(Responses.validVolumes());
  }

  /** Pages of up to four of these volumes, with or without a next token. */
  public static Arbitrary<ControllerListVolumeHealthResponse> controllerListResponses(
      Arbitrary<VolumeHealth> volumes) {
    return Responses.pages(volumes);
  }

  /** Pages in which one entry has no volume ID, or invalid conditions. */
  public static Arbitrary<ControllerListVolumeHealthResponse> invalidControllerListResponses() {
    return Responses.invalidPages();
  }

  /** Responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<NodeGetStorageHealthResponse> nodeStorageResponses() {
    return nodeStorageResponses(Conditions.storage(Limits.CSI).lists());
  }

  /**
   * Responses with these conditions, neither sorted nor repaired. A condition with only one mode
   * becomes an entry for each value of the other.
   */
  public static Arbitrary<NodeGetStorageHealthResponse> nodeStorageResponses(
      Arbitrary<List<StorageHealthCondition>> conditions) {
    return conditions.map(Responses::storage);
  }

  /** Responses whose conditions break a rule of CSI or Kubernetes. */
  public static Arbitrary<NodeGetStorageHealthResponse> invalidNodeStorageResponses() {
    return nodeStorageResponses(Responses.invalidLists(Conditions::storage));
  }

  private static List<StorageHealthCondition> withoutTimes(StorageHealthStatus stored) {
    return stored.conditions().stream().map(condition -> condition.since(null)).toList();
  }

  private static Arbitrary<Integer> nameSuffixes() {
    return Arbitraries.integers().between(0, 999);
  }
}
