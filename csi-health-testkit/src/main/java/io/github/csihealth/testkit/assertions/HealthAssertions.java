package io.github.csihealth.testkit.assertions;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.List;

/**
 * The entry point for AssertJ assertions on health. Import {@code assertThat} statically, alongside
 * AssertJ's own.
 *
 * <pre>{@code
 * assertThat(claim).hasCondition(INACCESSIBLE, "VolumeNotFound").since(start);
 * }</pre>
 */
public final class HealthAssertions {

  private HealthAssertions() {}

  /** Returns assertions on a volume condition. */
  public static HealthConditionAssert<VolumeHealthStatusType, VolumeHealthCondition> assertThat(
      VolumeHealthCondition actual) {
    return new HealthConditionAssert<>(actual, VolumeHealthCondition::status);
  }

  /** Returns assertions on a volume health report. */
  public static HealthAssert<VolumeHealthReport, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(VolumeHealthReport actual) {
    return new HealthAssert<>(actual, Observed::of, VolumeHealthCondition::status);
  }

  /** Returns assertions on a stored volume health status. */
  public static HealthAssert<VolumeHealthStatus, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(VolumeHealthStatus actual) {
    return new HealthAssert<>(
        actual, status -> Observed.of(status, List.of()), VolumeHealthCondition::status);
  }

  /** Returns assertions on a storage condition. */
  public static HealthConditionAssert<StorageHealthStatusType, StorageHealthCondition> assertThat(
      StorageHealthCondition actual) {
    return new HealthConditionAssert<>(actual, StorageHealthCondition::status);
  }

  /** Returns assertions on a storage health report. */
  public static HealthAssert<StorageHealthReport, StorageHealthStatusType, StorageHealthCondition>
      assertThat(StorageHealthReport actual) {
    return new HealthAssert<>(actual, Observed::of, StorageHealthCondition::status);
  }

  /** Returns assertions on a stored storage health status. */
  public static HealthAssert<StorageHealthStatus, StorageHealthStatusType, StorageHealthCondition>
      assertThat(StorageHealthStatus actual) {
    return new HealthAssert<>(
        actual, status -> Observed.of(status, List.of()), StorageHealthCondition::status);
  }

  /**
   * Returns assertions on the {@link Claim#health} of a PersistentVolumeClaim (PVC). They do not
   * cover {@link Claim#nodeHealth}.
   */
  public static HealthAssert<Claim, VolumeHealthStatusType, VolumeHealthCondition> assertThat(
      Claim actual) {
    return new HealthAssert<>(
        actual,
        claim -> Observed.of(claim.health(), claim.problems()),
        VolumeHealthCondition::status);
  }

  /**
   * Returns assertions on the health of a pod's volumes, as stored on the pod itself. They cover
   * neither the pod's PVCs nor the CSINode of its node, so {@code isHealthy()} passes despite a
   * fault there. Assert on those objects too, or combine all three with {@link
   * io.github.csihealth.model.PodStorageHealth#of}.
   */
  public static HealthGroupAssert<Pod, VolumeHealthStatusType, VolumeHealthCondition> assertThat(
      Pod actual) {
    return new HealthGroupAssert<>(actual, ObservedGroup::of, VolumeHealthCondition::status);
  }

  /** Returns assertions on the storage health of a CSINode's drivers. */
  public static HealthGroupAssert<CsiNode, StorageHealthStatusType, StorageHealthCondition>
      assertThat(CsiNode actual) {
    return new HealthGroupAssert<>(actual, ObservedGroup::of, StorageHealthCondition::status);
  }

  /** Returns assertions on the volumes on one page of a ControllerListVolumeHealth response. */
  public static HealthGroupAssert<
          ControllerListVolumeHealthResponse, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(ControllerListVolumeHealthResponse actual) {
    return new HealthGroupAssert<>(actual, ObservedGroup::of, VolumeHealthCondition::status);
  }

  /**
   * Returns assertions on the conditions of a CSI {@code VolumeHealth} message, as the driver sent
   * them.
   */
  public static HealthAssert<VolumeHealth, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(VolumeHealth actual) {
    return new HealthAssert<>(actual, Observed::of, VolumeHealthCondition::status);
  }

  /**
   * Returns assertions on a ControllerGetVolumeHealth response. The health is unknown if the
   * response has no {@code volume_health}.
   */
  public static HealthAssert<
          ControllerGetVolumeHealthResponse, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(ControllerGetVolumeHealthResponse actual) {
    return new HealthAssert<>(
        actual, response -> Observed.of(response.getVolumeHealth()), VolumeHealthCondition::status);
  }

  /**
   * Returns assertions on a NodeGetVolumeHealth response. The health is unknown if the response has
   * no {@code volume_health}.
   */
  public static HealthAssert<
          NodeGetVolumeHealthResponse, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(NodeGetVolumeHealthResponse actual) {
    return new HealthAssert<>(
        actual, response -> Observed.of(response.getVolumeHealth()), VolumeHealthCondition::status);
  }

  /**
   * Returns assertions on the conditions of a NodeGetStorageHealth response, as the driver sent
   * them.
   */
  public static HealthAssert<
          NodeGetStorageHealthResponse, StorageHealthStatusType, StorageHealthCondition>
      assertThat(NodeGetStorageHealthResponse actual) {
    return new HealthAssert<>(actual, Observed::of, StorageHealthCondition::status);
  }

  /** Returns assertions on the PVCs, Events and deletions in an API server. */
  public static ServerAssert assertThat(InMemoryApiServer actual) {
    return new ServerAssert(actual);
  }

  /** Returns assertions on the volumes of a fake cluster. */
  public static ClusterAssert assertThat(FakeCluster actual) {
    return new ClusterAssert(actual);
  }

  /** Returns assertions on a reconciliation {@link Plan}. */
  public static PlanAssert assertThat(Plan actual) {
    return new PlanAssert(actual);
  }
}
