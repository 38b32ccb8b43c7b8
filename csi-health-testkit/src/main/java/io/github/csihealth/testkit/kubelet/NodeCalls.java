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
import io.github.csihealth.testkit.internal.FakeDriverLink;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Calls a driver's node plugin, and reads its responses as the kubelet does, which validates less
 * than {@link HealthMapping}. An empty result means that the stored health must not change.
 */
record NodeCalls(Channel driver, Duration timeout) {

  /**
   * A driver that has responded to GetPluginInfo.
   *
   * @param fake empty unless the driver is a {@code FakeDriver}
   */
  record Plugin(String name, Optional<FakeDriverLink> fake) {}

  /** Identifies the driver; empty if GetPluginInfo fails or returns no name. */
  Optional<Plugin> getPlugin() {
    var headers = new AtomicReference<Metadata>();
    var trailers = new AtomicReference<Metadata>();
    try {
      var info =
          IdentityGrpc.newBlockingStub(driver)
              .withInterceptors(MetadataUtils.newCaptureMetadataInterceptor(headers, trailers))
              .withDeadlineAfter(NANOSECONDS.convert(timeout), NANOSECONDS)
              .getPluginInfo(GetPluginInfoRequest.getDefaultInstance());
      if (info.getName().isEmpty()) {
        return Optional.empty();
      }
      var fake = Optional.ofNullable(headers.get()).flatMap(FakeDriverLink::find);
      return Optional.of(new Plugin(info.getName(), fake));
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
