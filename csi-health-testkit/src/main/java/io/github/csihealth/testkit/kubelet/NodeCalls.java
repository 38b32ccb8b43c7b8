package io.github.csihealth.testkit.kubelet;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Calls a driver's node plugin, and reads its responses as the kubelet does, which validates less
 * than {@link HealthMapping}. An empty result means that the stored health must not change.
 */
record NodeCalls(Channel driver, Duration timeout) {

  /** Returns the driver's name; empty if GetPluginInfo fails or returns none. */
  Optional<String> getDriverName() {
    try {
      var info =
          IdentityGrpc.newBlockingStub(driver)
              .withDeadlineAfter(NANOSECONDS.convert(timeout), NANOSECONDS)
              .getPluginInfo(GetPluginInfoRequest.getDefaultInstance());
      return Optional.of(info.getName()).filter(name -> !name.isEmpty());
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /** Returns the conditions that the kubelet would store for a volume. */
  Optional<List<VolumeHealthCondition>> getVolumeHealth(
      NodeGetVolumeHealthRequest request, KubernetesVersion version, Consumer<String> problems) {
    VolumeHealth health;
    try {
      if (!offers(NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH)) {
        problems.accept(
            "the kubelet does not poll: let NodeGetCapabilities offer GET_VOLUME_HEALTH");
        return Optional.empty();
      }
      var response = nodeStub().nodeGetVolumeHealth(request);
      if (!response.hasVolumeHealth()) {
        problems.accept("a response without volume_health counts as healthy: set it");
      } else if (!response.getVolumeHealth().getVolumeId().equals(request.getVolumeId())) {
        problems.accept(
            "the response is about \"%s\", but counts for this volume: set its volume_id"
                .formatted(response.getVolumeHealth().getVolumeId()));
      }
      health = response.getVolumeHealth();
    } catch (StatusRuntimeException e) {
      problems.accept(describeFailure("NodeGetVolumeHealth", e));
      return Optional.empty();
    }
    return Optional.of(
        new KubeletMapping(version, problems).toVolumeConditions(health.getHealthStatusesList()));
  }

  /** Returns the conditions that the kubelet would store for the storage backends. */
  Optional<List<StorageHealthCondition>> getStorageHealth(
      KubernetesVersion version, Consumer<String> problems) {
    List<StorageBackendHealth> entries;
    try {
      if (!offers(NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH)) {
        return Optional.empty();
      }
      entries =
          nodeStub()
              .nodeGetStorageHealth(NodeGetStorageHealthRequest.getDefaultInstance())
              .getBackendHealthList();
    } catch (StatusRuntimeException e) {
      problems.accept(describeFailure("NodeGetStorageHealth", e));
      return Optional.empty();
    }
    return new KubeletMapping(version, problems).toStorageConditions(entries);
  }

  private static String describeFailure(String call, StatusRuntimeException e) {
    Status status = e.getStatus();
    String description = status.getDescription() == null ? "" : ": " + status.getDescription();
    return "%s failed, so nothing changes: %s%s".formatted(call, status.getCode(), description);
  }

  /** Whether the driver has a capability. The kubelet checks this before each health call. */
  private boolean offers(NodeServiceCapability.RPC.Type type) {
    return nodeStub()
        .nodeGetCapabilities(NodeGetCapabilitiesRequest.getDefaultInstance())
        .getCapabilitiesList()
        .stream()
        .anyMatch(capability -> capability.getRpc().getType() == type);
  }

  private NodeGrpc.NodeBlockingStub nodeStub() {
    return NodeGrpc.newBlockingStub(driver)
        .withDeadlineAfter(NANOSECONDS.convert(timeout), NANOSECONDS);
  }
}
