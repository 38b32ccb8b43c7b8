package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;

import com.google.common.collect.Iterators;
import com.google.protobuf.UnknownFieldSet;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.CreateVolumeResponse;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.Volume;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Sets up the conformance suite for a driver whose one RPC reports the faults of a {@link
 * FakeBackend}. The driver has the volumes a, b and c, and gets no time to show a change.
 */
final class BackendFixture implements AutoCloseable {

  static final List<String> VOLUMES = List.of("a", "b", "c");

  /** The RPCs that report health, in CSI v1.13 and in CSI v1.12. */
  static final List<HealthView> RPCS =
      Stream.concat(CurrentView.ALL.stream(), LegacyView.ALL.stream()).toList();

  /** The logic of a driver, which decides whether it reports a fault for a volume. */
  interface Source {
    boolean hasFault(FakeBackend backend, String volumeId);
  }

  private final FakeDriver fake = FakeDriver.start();

  /** Checks a rule about changes, on a new backend. */
  RuleResult check(HealthView rpc, String rule, Source source, ClientInterceptor... lies) {
    return suite(rpc, new FakeBackend(), source, lies).check(Rules.of(rpc, rule));
  }

  /** Returns the suite for a driver whose RPC reports what the source says, changed by the lies. */
  DriverConformance suite(
      HealthView rpc, FakeBackend backend, Source source, ClientInterceptor... lies) {
    VOLUMES.forEach(fake::healthy);
    if (rpc instanceof LegacyView) {
      fake.playVolumeConditions().playNodeVolumeConditions();
    }
    var channel =
        ClientInterceptors.intercept(
            fake.channel(), serving(rpc, id -> source.hasFault(backend, id)));
    var conformance =
        DriverConformance.of(ClientInterceptors.intercept(channel, lies))
            .faults(backend)
            .volumes(VOLUMES)
            .volumePaths(Map.of("a", "/a", "b", "/b", "c", "/c"));
    conformance.overrideRecoveryTime(Duration.ZERO);
    return conformance;
  }

  /** Returns a suite that creates and publishes its own volumes. */
  DriverConformance suiteThatCreatesVolumes(HealthView rpc, Source source) {
    Iterator<String> ids = Iterators.cycle(VOLUMES);
    fake.answer(
            ControllerGrpc.getCreateVolumeMethod(),
            request ->
                CreateVolumeResponse.newBuilder()
                    .setVolume(Volume.newBuilder().setVolumeId(ids.next()))
                    .build())
        .answer(
            NodeGrpc.getNodePublishVolumeMethod(),
            request -> NodePublishVolumeResponse.getDefaultInstance());
    var canCreate =
        Lie.changing(
            CsiMethods.CONTROLLER_GET_CAPABILITIES,
            response -> {
              var more = response.toBuilder();
              more.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.CREATE_DELETE_VOLUME);
              return more.build();
            });
    // Without given volumes, the suite creates some.
    return suite(rpc, new FakeBackend(), source, canCreate)
        .volumes(List.of())
        .volumePaths(Map.of());
  }

  /** Serves the RPC with what {@code hasFault} says. {@link Lie} only replaces the response. */
  private static ClientInterceptor serving(HealthView rpc, Predicate<String> hasFault) {
    Function<String, VolumeHealth> healthOf =
        id ->
            hasFault.test(id)
                ? health(id, entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", ""))
                : health(id);
    if (rpc instanceof LegacyView legacy) {
      return servingLegacy(legacy.legacyCall(), healthOf.andThen(HealthMapping::toVolumeCondition));
    }
    return switch (rpc.call()) {
      case GET ->
          Lie.about(
              CsiMethods.GET_VOLUME_HEALTH,
              (request, good) ->
                  ControllerGetVolumeHealthResponse.newBuilder()
                      .setVolumeHealth(healthOf.apply(request.getVolumeId()))
                      .build());
      case NODE ->
          Lie.about(
              CsiMethods.NODE_GET_VOLUME_HEALTH,
              (request, good) ->
                  NodeGetVolumeHealthResponse.newBuilder()
                      .setVolumeHealth(healthOf.apply(request.getVolumeId()))
                      .build());
      case STORAGE ->
          Lie.about(
              CsiMethods.NODE_GET_STORAGE_HEALTH,
              (request, good) -> {
                var response = NodeGetStorageHealthResponse.newBuilder();
                if (hasFault.test(FakeBackend.STORAGE)) {
                  response
                      .addBackendHealthBuilder()
                      .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
                      .setReason("PathLost");
                }
                return response.build();
              });
      case LIST ->
          Lie.about(
              CsiMethods.LIST_VOLUME_HEALTH,
              (request, good) -> {
                Page page = Page.of(request.getStartingToken(), request.getMaxEntries());
                return FakeDriver.page(
                    page.nextToken(),
                    page.ids().stream().map(healthOf).toArray(VolumeHealth[]::new));
              });
    };
  }

  private static ClientInterceptor servingLegacy(
      LegacyCall call, Function<String, UnknownFieldSet> condition) {
    return switch (call) {
      case GET ->
          Lie.about(
              CsiMethods.GET_VOLUME,
              (request, good) -> {
                var response = ControllerGetVolumeResponse.newBuilder();
                response
                    .getStatusBuilder()
                    .setUnknownFields(condition.apply(request.getVolumeId()));
                return response.build();
              });
      case NODE ->
          Lie.about(
              CsiMethods.NODE_GET_VOLUME_STATS,
              (request, good) ->
                  NodeGetVolumeStatsResponse.newBuilder()
                      .setUnknownFields(condition.apply(request.getVolumeId()))
                      .build());
      case LIST ->
          Lie.about(
              CsiMethods.LIST_VOLUMES,
              (request, good) -> {
                Page page = Page.of(request.getStartingToken(), request.getMaxEntries());
                var response = ListVolumesResponse.newBuilder().setNextToken(page.nextToken());
                for (String id : page.ids()) {
                  var entry = response.addEntriesBuilder();
                  entry.getVolumeBuilder().setVolumeId(id);
                  entry.getStatusBuilder().setUnknownFields(condition.apply(id));
                }
                return response.build();
              });
    };
  }

  /** A page of the volumes. A token is the first ID of its page. */
  private record Page(List<String> ids, String nextToken) {
    static Page of(String token, int maxEntries) {
      int from = Math.max(0, VOLUMES.indexOf(token)); // An unknown token starts the list.
      int to = maxEntries == 0 ? VOLUMES.size() : Math.min(VOLUMES.size(), from + maxEntries);
      return new Page(VOLUMES.subList(from, to), to < VOLUMES.size() ? VOLUMES.get(to) : "");
    }
  }

  @Override
  public void close() {
    fake.close();
  }
}
