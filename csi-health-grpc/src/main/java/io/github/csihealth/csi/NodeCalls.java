package io.github.csihealth.csi;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.github.csihealth.csi.NodeHealthPoller.Volume;
import io.github.csihealth.csi.internal.mapping.LegacyCondition;
import io.github.csihealth.csi.internal.poll.RedactedHealth;
import io.github.csihealth.csi.internal.poll.VolumeRpc;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeGrpc.NodeFutureStub;
import io.github.csihealth.csi.v1.NodeServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.StorageHealthReport;
import io.grpc.Channel;
import io.grpc.Deadline;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The health RPCs of a node plugin with these capabilities. */
record NodeCalls(Channel channel, Set<Integer> capabilities) {

  /** The node capability VOLUME_CONDITION, whose number is reserved since CSI v1.13. */
  private static final int VOLUME_CONDITION = 4;

  boolean offersVolumeHealth() {
    return offers(RPC.Type.GET_VOLUME_HEALTH)
        || (offers(RPC.Type.GET_VOLUME_STATS) && capabilities.contains(VOLUME_CONDITION));
  }

  boolean offersStorageHealth() {
    return offers(RPC.Type.GET_STORAGE_HEALTH);
  }

  private boolean offers(RPC.Type type) {
    return capabilities.contains(type.getNumber());
  }

  StorageHealthReport getStorageHealth(Map<String, String> secrets, Deadline deadline) {
    var request = NodeGetStorageHealthRequest.newBuilder().putAllSecrets(secrets).build();
    var response =
        NodeGrpc.newBlockingStub(channel).withDeadline(deadline).nodeGetStorageHealth(request);
    return HealthMapping.toReport(new RedactedHealth(secrets).redact(response));
  }

  /**
   * Returns the RPC for one volume. It sends no secrets, but redacts those of the storage call,
   * which a driver may repeat in any response.
   */
  VolumeRpc<Volume> volumeRpc(Map<String, String> secretsToRedact) {
    boolean isLegacy = !offers(RPC.Type.GET_VOLUME_HEALTH);
    return new VolumeRpc<>(
        isLegacy ? "NodeGetVolumeStats" : "NodeGetVolumeHealth",
        Volume::id,
        volume -> secretsToRedact,
        (volume, unusedSecrets, deadline) -> {
          var node = NodeGrpc.newFutureStub(channel).withDeadline(deadline);
          return isLegacy ? getVolumeCondition(node, volume) : getVolumeHealth(node, volume);
        });
  }

  private ListenableFuture<Optional<VolumeHealth>> getVolumeHealth(
      NodeFutureStub node, Volume volume) {
    var request =
        NodeGetVolumeHealthRequest.newBuilder()
            .setVolumeId(volume.id())
            .setVolumePublishPath(volume.publishPath())
            .setStagingTargetPath(stagingPath(volume));
    return Futures.transform(
        node.nodeGetVolumeHealth(request.build()),
        response ->
            response.hasVolumeHealth() ? Optional.of(response.getVolumeHealth()) : Optional.empty(),
        MoreExecutors.directExecutor());
  }

  private ListenableFuture<Optional<VolumeHealth>> getVolumeCondition(
      NodeFutureStub node, Volume volume) {
    var request =
        NodeGetVolumeStatsRequest.newBuilder()
            .setVolumeId(volume.id())
            .setVolumePath(volume.publishPath())
            .setStagingTargetPath(stagingPath(volume));
    return Futures.transform(
        node.nodeGetVolumeStats(request.build()),
        response -> LegacyCondition.read(volume.id(), response),
        MoreExecutors.directExecutor());
  }

  private String stagingPath(Volume volume) {
    return offers(RPC.Type.STAGE_UNSTAGE_VOLUME) ? volume.stagingPath() : "";
  }
}
