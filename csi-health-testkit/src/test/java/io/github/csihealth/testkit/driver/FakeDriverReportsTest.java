package io.github.csihealth.testkit.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.driver.HealthResponses;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.support.TryTimeout;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** A fake driver with reports responds as a real {@link HealthService} with the same reports. */
@AddLifecycleHook(TryTimeout.class)
class FakeDriverReportsTest {
  private static final Map<String, String> SECRETS = Map.of("password", "hunter2hunter2");
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
  private static final VolumeHealthReport LONG_WITH_SECRET =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              DEGRADED, "R".repeat(200), "hunter2hunter2 " + "\u20ac".repeat(99)));

  /** A change of health, or an RPC whose outcomes are compared. */
  record Step(String text, Consumer<Drivers> action) {
    @Override
    public String toString() {
      return text;
    }
  }

  @Property(tries = 60, shrinking = ShrinkingMode.OFF)
  void respondsAsAHealthServiceToAnySeries(@ForAll("series") List<Step> steps) throws IOException {
    try (var drivers = new Drivers()) {
      steps.forEach(step -> step.action().accept(drivers));
    }
  }

  @Provide
  Arbitrary<List<Step>> series() {
    Arbitrary<String> ids = Arbitraries.of("a", "b");
    Arbitrary<VolumeHealthReport> volumeChecks =
        Arbitraries.oneOf(
            HealthArbitraries.volumeReports(),
            HealthArbitraries.invalidVolumeReports(),
            Arbitraries.of(VolumeHealthReport.HEALTHY, SLOW, LONG_WITH_SECRET),
            Arbitraries.just(VolumeHealthReport.UNKNOWN));
    Arbitrary<VolumeHealthReport> volumeReports =
        Arbitraries.oneOf(volumeChecks, volumeChecks.map(FakeDriverReportsTest::withFailedCheck));
    Arbitrary<StorageHealthReport> storageChecks =
        Arbitraries.oneOf(
            HealthArbitraries.storageReports(),
            HealthArbitraries.invalidStorageReports(),
            Arbitraries.of(StorageHealthReport.HEALTHY, StorageHealthReport.UNKNOWN));
    Arbitrary<StorageHealthReport> storageReports =
        Arbitraries.oneOf(storageChecks, storageChecks.map(FakeDriverReportsTest::withFailedCheck));
    Arbitrary<Step> volumeChanges =
        Combinators.combine(ids, volumeReports)
            .as((id, report) -> new Step(id + " = " + report, both -> both.set(id, report)));
    Arbitrary<Step> otherChanges =
        Arbitraries.oneOf(
            storageReports.map(report -> new Step("storage = " + report, both -> both.set(report))),
            ids.map(id -> new Step("healthy " + id, both -> both.healthy(id))),
            ids.map(id -> new Step("forget " + id, both -> both.forget(id))));
    Arbitrary<Step> calls =
        Combinators.combine(Arbitraries.of(Rpc.class), ids)
            .as((rpc, id) -> new Step(rpc + " " + id, both -> both.compare(rpc, id)));
    return Arbitraries.oneOf(volumeChanges, otherChanges, calls, calls).list().ofSize(80);
  }

  @Example
  void everyRpcRepeatsAndForgetsConditionsAsAHealthServiceDoes() throws IOException {
    var pathLost =
        StorageHealthReport.of(
            new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "PathLost", ""));
    var busy =
        StorageHealthReport.of(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_DEGRADED, "Busy", "m".repeat(200)));
    List<Consumer<Drivers>> interludes =
        List.of(
            both -> {},
            both -> both.set("a", VolumeHealthReport.UNKNOWN).set(StorageHealthReport.UNKNOWN),
            both -> both.healthy("a").healthyStorage(),
            both -> both.forget("a"));
    for (Rpc rpc : Rpc.values()) {
      try (var both = new Drivers()) {
        for (Consumer<Drivers> interlude : interludes) {
          both.set("a", SLOW).set(pathLost).compare(rpc, "a");
          interlude.accept(both);
          both.compare(rpc, "a");
          both.set("a", withFailedCheck(LONG_WITH_SECRET))
              .set(withFailedCheck(busy))
              .compare(rpc, "a");
        }
      }
    }
  }

  @Example
  void reportsAndMessagesShareAListAndReplaceEachOther() {
    var invalid = FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "not valid", "m".repeat(200));
    try (var driver = FakeDriver.start().pageSize(1)) {
      driver.setHealth("a", invalid).setHealth("a", SLOW);
      driver.setHealth("b", SLOW).setHealth("b", invalid);
      driver.setHealth("c", invalid).setHealth("c", VolumeHealthReport.HEALTHY);

      assertThat(list(driver.channel()))
          .containsExactly(HealthMapping.toMessage("a", SLOW), FakeDriver.health("b", invalid));
      assertThat(list(driver.listHealthy(true).channel()))
          .hasSize(3)
          .endsWith(FakeDriver.health("c"));
    }
  }

  @Example
  void aListHasAllReportsEvenIfAHealthServiceNeedsSeveralPages() {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (int i = 0; i < 16; i++) {
      conditions.add(new VolumeHealthCondition(DEGRADED, "R".repeat(120) + i, "m".repeat(128)));
    }
    var large = VolumeHealthReport.of(conditions);
    try (var driver = FakeDriver.start()) {
      for (int i = 0; i < 600; i++) {
        driver.setHealth("vol-" + i, large);
      }
      assertThat(list(driver.channel()).size()).isEqualTo(600);
    }
  }

  @Example
  void aNullReportIsRejected() {
    try (var driver = FakeDriver.start()) {
      assertThatNullPointerException()
          .isThrownBy(() -> driver.setHealth("a", (VolumeHealthReport) null));
      assertThatNullPointerException()
          .isThrownBy(() -> driver.setStorageHealth((StorageHealthReport) null));
    }
  }

  private static VolumeHealthReport withFailedCheck(VolumeHealthReport report) {
    return VolumeHealthReport.combine(List.of(report, VolumeHealthReport.UNKNOWN));
  }

  private static StorageHealthReport withFailedCheck(StorageHealthReport report) {
    return StorageHealthReport.combine(List.of(report, StorageHealthReport.UNKNOWN));
  }

  private static List<VolumeHealth> list(Channel driver) {
    var entries = new ArrayList<VolumeHealth>();
    var request = ControllerListVolumeHealthRequest.newBuilder().putAllSecrets(SECRETS);
    do {
      var page = ControllerGrpc.newBlockingStub(driver).controllerListVolumeHealth(request.build());
      entries.addAll(page.getEntriesList());
      request.setStartingToken(page.getNextToken());
    } while (!request.getStartingToken().isEmpty());
    return entries;
  }

  enum Rpc {
    GET,
    LIST,
    NODE,
    NODE_AT_OTHER_PATH,
    STORAGE,
    LEGACY_GET,
    LEGACY_LIST,
    LEGACY_STATS;

    Object call(Channel driver, String id) {
      var controller = ControllerGrpc.newBlockingStub(driver);
      var node = NodeGrpc.newBlockingStub(driver);
      return switch (this) {
        case GET ->
            controller.controllerGetVolumeHealth(
                ControllerGetVolumeHealthRequest.newBuilder()
                    .setVolumeId(id)
                    .putAllSecrets(SECRETS)
                    .build());
        case LIST -> list(driver);
        case NODE -> node.nodeGetVolumeHealth(nodeRequest(id, "/mnt"));
        case NODE_AT_OTHER_PATH -> node.nodeGetVolumeHealth(nodeRequest(id, "/other"));
        case STORAGE ->
            node.nodeGetStorageHealth(
                NodeGetStorageHealthRequest.newBuilder().putAllSecrets(SECRETS).build());
        case LEGACY_GET ->
            controller.controllerGetVolume(
                ControllerGetVolumeRequest.newBuilder().setVolumeId(id).build());
        case LEGACY_LIST -> controller.listVolumes(ListVolumesRequest.getDefaultInstance());
        case LEGACY_STATS ->
            node.nodeGetVolumeStats(
                NodeGetVolumeStatsRequest.newBuilder()
                    .setVolumeId(id)
                    .setVolumePath("/mnt")
                    .build());
      };
    }

    static NodeGetVolumeHealthRequest nodeRequest(String id, String path) {
      return NodeGetVolumeHealthRequest.newBuilder()
          .setVolumeId(id)
          .setVolumePublishPath(path)
          .build();
    }
  }

  /** A fake driver and a real one, which get the same changes. */
  static final class Drivers implements AutoCloseable {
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

    Drivers() throws IOException {
      HealthService health =
          HealthService.on(Runnable::run, Duration.ofDays(1))
              .volumes(request -> Optional.ofNullable(volumes.get(request.volumeId())))
              .list(request -> volumes)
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

    Drivers set(String id, VolumeHealthReport report) {
      volumes.put(id, report);
      fake.setHealth(id, report);
      return this;
    }

    Drivers set(StorageHealthReport report) {
      storage = report;
      fake.setStorageHealth(report);
      return this;
    }

    Drivers healthy(String id) {
      volumes.put(id, VolumeHealthReport.HEALTHY);
      fake.setHealth(id);
      return this;
    }

    void healthyStorage() {
      storage = StorageHealthReport.HEALTHY;
      fake.setStorageHealth();
    }

    void forget(String id) {
      volumes.remove(id);
      fake.forget(id);
    }

    void compare(Rpc rpc, String id) {
      assertThat(outcome(rpc, fake.channel(), id))
          .as("%s", rpc)
          .isEqualTo(outcome(rpc, channel.channel(), id));
    }

    /** A volume that does not exist has no report, so the fake words that error itself. */
    private static Object outcome(Rpc rpc, Channel driver, String id) {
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
          ControllerGetVolumeRequest request,
          StreamObserver<ControllerGetVolumeResponse> observer) {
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
                    Rpc.nodeRequest(request.getVolumeId(), request.getVolumePath()))
                .getVolumeHealth();
        return NodeGetVolumeStatsResponse.newBuilder()
            .setUnknownFields(HealthMapping.toVolumeCondition(health))
            .build();
      }
    }
  }
}
