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
 * AssertJ assertions for health. Import {@code assertThat} statically, beside AssertJ's own.
 *
 * <pre>{@code
 * assertThat(claim).hasCondition(INACCESSIBLE, "VolumeNotFound").since(start);
 * }</pre>
 */
public final class HealthAssertions {

  private HealthAssertions() {}

  /** Asserts on a volume condition. */
  public static HealthConditionAssert<VolumeHealthStatusType, VolumeHealthCondition> assertThat(
      VolumeHealthCondition actual) {
    return new HealthConditionAssert<>(actual, VolumeHealthCondition::status);
  }

  /** Asserts on a volume report. */
  public static HealthAssert<VolumeHealthReport, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(VolumeHealthReport actual) {
    return new HealthAssert<>(actual, Observed::of, VolumeHealthCondition::status);
  }

  /** Asserts on stored volume health. */
  public static HealthAssert<VolumeHealthStatus, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(VolumeHealthStatus actual) {
    return new HealthAssert<>(
        actual, status -> Observed.of(status, List.of()), VolumeHealthCondition::status);
  }

  /** Asserts on a storage condition. */
  public static HealthConditionAssert<StorageHealthStatusType, StorageHealthCondition> assertThat(
      StorageHealthCondition actual) {
    return new HealthConditionAssert<>(actual, StorageHealthCondition::status);
  }

  /** Asserts on a storage report. */
  public static HealthAssert<StorageHealthReport, StorageHealthStatusType, StorageHealthCondition>
      assertThat(StorageHealthReport actual) {
    return new HealthAssert<>(actual, Observed::of, StorageHealthCondition::status);
  }

  /** Asserts on stored storage health. */
  public static HealthAssert<StorageHealthStatus, StorageHealthStatusType, StorageHealthCondition>
      assertThat(StorageHealthStatus actual) {
    return new HealthAssert<>(
        actual, status -> Observed.of(status, List.of()), StorageHealthCondition::status);
  }

  /** Asserts on the {@link Claim#health} of a PVC, which excludes {@link Claim#nodeHealth}. */
  public static HealthAssert<Claim, VolumeHealthStatusType, VolumeHealthCondition> assertThat(
      Claim actual) {
    return new HealthAssert<>(
        actual,
        claim -> Observed.of(claim.health(), claim.problems()),
        VolumeHealthCondition::status);
  }

  /** Asserts on the volumes of a pod. */
  public static HealthGroupAssert<Pod, VolumeHealthStatusType, VolumeHealthCondition> assertThat(
      Pod actual) {
    return new HealthGroupAssert<>(actual, ObservedGroup::of, VolumeHealthCondition::status);
  }

  /** Asserts on the drivers of a CSINode. */
  public static HealthGroupAssert<CsiNode, StorageHealthStatusType, StorageHealthCondition>
      assertThat(CsiNode actual) {
    return new HealthGroupAssert<>(actual, ObservedGroup::of, StorageHealthCondition::status);
  }

  /** Asserts on the volumes on one page. */
  public static HealthGroupAssert<
          ControllerListVolumeHealthResponse, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(ControllerListVolumeHealthResponse actual) {
    return new HealthGroupAssert<>(actual, ObservedGroup::of, VolumeHealthCondition::status);
  }

  /** Asserts on the conditions as the driver sent them. */
  public static HealthAssert<VolumeHealth, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(VolumeHealth actual) {
    return new HealthAssert<>(actual, Observed::of, VolumeHealthCondition::status);
  }

  /** Asserts on a response, which is unknown without {@code volume_health}. */
  public static HealthAssert<
          ControllerGetVolumeHealthResponse, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(ControllerGetVolumeHealthResponse actual) {
    return new HealthAssert<>(
        actual, response -> Observed.of(response.getVolumeHealth()), VolumeHealthCondition::status);
  }

  /** Asserts on a response, which is unknown without {@code volume_health}. */
  public static HealthAssert<
          NodeGetVolumeHealthResponse, VolumeHealthStatusType, VolumeHealthCondition>
      assertThat(NodeGetVolumeHealthResponse actual) {
    return new HealthAssert<>(
        actual, response -> Observed.of(response.getVolumeHealth()), VolumeHealthCondition::status);
  }

  /** Asserts on the storage conditions as the driver sent them. */
  public static HealthAssert<
          NodeGetStorageHealthResponse, StorageHealthStatusType, StorageHealthCondition>
      assertThat(NodeGetStorageHealthResponse actual) {
    return new HealthAssert<>(actual, Observed::of, StorageHealthCondition::status);
  }

  /** Asserts on the PVCs, Events and deletions in an API server. */
  public static ServerAssert assertThat(InMemoryApiServer actual) {
    return new ServerAssert(actual);
  }

  /** Asserts on the volumes of a fake cluster. */
  public static ClusterAssert assertThat(FakeCluster actual) {
    return new ClusterAssert(actual);
  }

  /** Asserts on a plan. */
  public static PlanAssert assertThat(Plan actual) {
    return new PlanAssert(actual);
  }
}
