package io.github.csihealth.testkit.driver;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.driver.HealthResponses;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.support.Eventually;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/** A {@link FakeDriver} and a driver on a real {@link HealthService}, which get the same health. */
final class DriverPairFixture implements AutoCloseable {
  private final Map<String, VolumeHealthReport> volumes = new ConcurrentSkipListMap<>();
  private volatile StorageHealthReport storage = StorageHealthReport.HEALTHY;
  private final Path socket = TemporarySocket.newPath();
  private final UnixServer real;
  private final UnixChannel channel;
  private final FakeDriver fake =
      FakeDriver.start()
          .playVolumeConditions()
          .playNodeVolumeConditions()
          .controllerCapabilities(
              ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH,
              ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH,
              ControllerServiceCapability.RPC.Type.GET_VOLUME,
              ControllerServiceCapability.RPC.Type.LIST_VOLUMES)
          .nodeCapabilities(
              NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH,
              NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH,
              NodeServiceCapability.RPC.Type.GET_VOLUME_STATS);

  DriverPairFixture() throws IOException {
    HealthService health =
        HealthService.on(Runnable::run, /* timeout= */ Eventually.NEVER)
            .volumes(request -> Optional.ofNullable(volumes.get(request.volumeId())))
            // The fake lists no recovery, as a service whose source returns only faults.
            .list(request -> Maps.filterValues(volumes, report -> !report.isHealthy()))
            .volumeConditions()
            .nodeVolumes(request -> Optional.ofNullable(volumes.get(request.volumeId())))
            .storage(request -> storage);
    var endpoint = UnixEndpoint.parse(socket.toString());
    real =
        UnixServer.builder(endpoint)
            .service(health.addTo(new Controller().bindService()))
            .service(health.addTo(new Node().bindService()))
            .start();
    channel = UnixChannel.dial(endpoint);
  }

  DriverPairFixture setHealth(String id, VolumeHealthReport report) {
    volumes.put(id, report);
    fake.setHealth(id, report);
    return this;
  }

  DriverPairFixture setStorageHealth(StorageHealthReport report) {
    storage = report;
    fake.setStorageHealth(report);
    return this;
  }

  DriverPairFixture clearHealth(String id) {
    volumes.put(id, VolumeHealthReport.HEALTHY);
    fake.setHealth(id);
    return this;
  }

  void clearStorageHealth() {
    storage = StorageHealthReport.HEALTHY;
    fake.setStorageHealth();
  }

  void forget(String id) {
    volumes.remove(id);
    fake.forget(id);
  }

  void assertSameOutcome(HealthRpc rpc, String id) {
    assertThat(outcome(rpc, fake.channel(), id))
        .as("%s", rpc)
        .isEqualTo(outcome(rpc, channel.channel(), id));
  }

  /**
   * Returns the response, or the message of the error. For NOT_FOUND it returns only the code,
   * because the two drivers word that error differently.
   */
  private static Object outcome(HealthRpc rpc, Channel driver, String id) {
    try {
      return rpc.call(driver, id);
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() == Status.Code.NOT_FOUND
          ? Status.Code.NOT_FOUND
          : e.getMessage();
    }
  }

  @Override
  public void close() throws IOException {
    fake.close();
    channel.close();
    real.close();
    Files.delete(socket.getParent());
  }

  private final class Controller extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetVolume(
        ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> observer) {
      if (!volumes.containsKey(request.getVolumeId())) {
        observer.onError(Status.NOT_FOUND.asException());
        return;
      }
      var response = ControllerGetVolumeResponse.newBuilder();
      response.getVolumeBuilder().setVolumeId(request.getVolumeId());
      HealthResponses.send(observer, response::build);
    }

    @Override
    public void listVolumes(
        ListVolumesRequest request, StreamObserver<ListVolumesResponse> observer) {
      var response = ListVolumesResponse.newBuilder();
      volumes
          .keySet()
          .forEach(id -> response.addEntriesBuilder().getVolumeBuilder().setVolumeId(id));
      HealthResponses.send(observer, response::build);
    }
  }

  /** A HealthService has no NodeGetVolumeStats, so the driver converts the node's health. */
  private final class Node extends NodeGrpc.NodeImplBase {
    @Override
    public void nodeGetVolumeStats(
        NodeGetVolumeStatsRequest request, StreamObserver<NodeGetVolumeStatsResponse> observer) {
      HealthResponses.send(observer, () -> stats(request));
    }

    private NodeGetVolumeStatsResponse stats(NodeGetVolumeStatsRequest request) {
      VolumeHealth health =
          NodeGrpc.newBlockingStub(channel.channel())
              .nodeGetVolumeHealth(
                  HealthRpc.nodeRequest(request.getVolumeId(), request.getVolumePath()))
              .getVolumeHealth();
      return NodeGetVolumeStatsResponse.newBuilder()
          .setUnknownFields(HealthMapping.toVolumeCondition(health))
          .build();
    }
  }
}
