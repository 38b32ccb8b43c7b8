package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The created volumes that a scan omits take turns, and keep the results of their lookups. */
class OmittedVolumesTest {
  private static final String DELETED = "VolumeNotFound";
  private static final String UNKNOWN = "HealthUnknown";

  @AutoClose private final ArrayFixture array = new ArrayFixture();

  private int countInNextList(String reasons) {
    array.advance(Duration.ofMinutes(5));
    return Collections.frequency(array.list().values(), reasons);
  }

  @Test
  void healthyVolumesThatAnInventoryOmitsAreUnknownOnlyUntilTheirFirstTurn() {
    array.create(200);
    array.inventory = Map::of;
    array.serve(array.serviceWithRecords());

    assertThat(countInNextList(UNKNOWN)).isEqualTo(150);
    assertThat(countInNextList(UNKNOWN)).isEqualTo(100);
    assertThat(countInNextList(UNKNOWN)).isEqualTo(50);
    for (int i = 0; i < 20; i++) {
      assertThat(countInNextList(UNKNOWN)).isZero();
    }
  }

  @Test
  void eachListProvesFiftyMoreDeletionsAndTheyStay() {
    array.create(300);
    array.disks.clear();
    array.create("working");
    array.serve(array.serviceWithRecords());

    for (int list = 1; list <= 20; list++) {
      assertThat(countInNextList(DELETED)).isEqualTo(Math.min(300, 50 * list));
    }
  }

  @Test
  void noResultOutlastsTwoRoundsOfTurns() {
    array.create(100);
    array.inventory = Map::of;
    array.serve(array.serviceWithRecords());
    array.list();
    array.list();
    array.failLookups(Status.RESOURCE_EXHAUSTED, id -> true);

    // Each list has one more failed lookup. The last results are from the turns 51 to 100.
    assertThat(countInNextList(UNKNOWN)).isEqualTo(1);
    assertThat(countInNextList(UNKNOWN)).isEqualTo(2);
    assertThat(countInNextList(UNKNOWN)).isEqualTo(49);
    assertThat(countInNextList(UNKNOWN)).isEqualTo(99);
    assertThat(countInNextList(UNKNOWN)).isEqualTo(100);
  }

  @Test
  void aFailedLookupMakesAVolumeUnknownUntilOneSucceeds() {
    array.create(3000);
    array.inventory = Map::of;
    array.serve(array.serviceWithRecordsAndFaults());
    array.failLookups(Status.UNAVAILABLE, "v0000"::equals);
    assertThat(array.list()).isEqualTo(Map.of("v0000", UNKNOWN));

    array.duringLookup = request -> {};
    assertThat(array.listNext()).isEqualTo(Map.of("v0000", ""));
  }

  @Test
  void aSourceOfFaultsMayReturnAHealthyVolume() {
    array.create(3000);
    array.inventory = () -> Map.of("v0007", SLOW);
    array.serve(array.serviceWithRecordsAndFaults());
    assertThat(array.list()).isEqualTo(Map.of("v0007", "Slow"));

    array.inventory = () -> Map.of("v0007", HEALTHY);
    assertThat(array.listNext()).isEqualTo(Map.of("v0007", ""));
    array.inventory = Map::of;
    assertThat(countInNextList(UNKNOWN)).isZero();
  }

  @Test
  void withASourceOfFaultsEachListChecksFiftyDeletionsAgainBesideTheTurns() {
    array.create(500);
    array.disks.keySet().removeIf(id -> id.compareTo("v0050") < 0);
    array.inventory = () -> Map.of("v0499", SLOW);
    array.serve(array.serviceWithRecordsAndFaults());
    array.list();
    array.lookups.clear();

    assertThat(countInNextList(DELETED)).isEqualTo(50);
    assertThat(array.lookups).hasSize(100);
  }

  @Test
  void aListWaitsForAtMostHalfOfItsCallersTimeAndLaterLookupsServeTheNextList() {
    var loop = new EventLoop();
    var threads = loop.threads(/* latency= */ Duration.ofMinutes(1));
    array.create(50);
    var health =
        HealthService.of(new SourcePipelines(threads, threads, loop, Duration.ofHours(1)))
            .volumes(request -> Optional.ofNullable(array.disks.get(request.volumeId())))
            .list(request -> Map.of())
            .createdVolumes(() -> array.created);
    var service = health.addTo(DriverServer.emptyController());
    try (var driver = DriverServer.onCallingThread(() -> service)) {
      var stub = ControllerGrpc.newFutureStub(driver.channel).withDeadlineAfter(20, MINUTES);
      var request = ControllerListVolumeHealthRequest.getDefaultInstance();

      var first = stub.controllerListVolumeHealth(request);
      loop.runFor(Duration.ofMinutes(1 + 8));
      assertThat(first.isDone()).isFalse();
      loop.runFor(Duration.ofMinutes(2));
      assertThat(first.resultNow().toString()).contains(UNKNOWN);

      loop.runFor(Duration.ofMinutes(5));
      var second = stub.controllerListVolumeHealth(request);
      loop.runFor(Duration.ofMinutes(11));
      assertThat(second.resultNow().toString()).doesNotContain(UNKNOWN);
    }
  }

  @Test
  void theLookupsOfAScanReplaceThoseThatStillWait() {
    var loop = new EventLoop();
    var threads = loop.threads(/* latency= */ Duration.ofSeconds(8));
    array.create(100);
    var health =
        HealthService.of(new SourcePipelines(threads, threads, loop, Duration.ofSeconds(10)))
            .volumes(request -> {
              array.lookups.add(request.volumeId());
              return Optional.of(HEALTHY);
            })
            .list(request -> Map.of())
            .createdVolumes(() -> array.created);
    var service = health.addTo(DriverServer.emptyController());
    try (var driver = DriverServer.onCallingThread(() -> service)) {
      var stub = ControllerGrpc.newFutureStub(driver.channel);
      var request = ControllerListVolumeHealthRequest.getDefaultInstance();

      var _ = stub.controllerListVolumeHealth(request);
      loop.runFor(Duration.ofSeconds(15));
      // With other secrets, the two lists cannot share a lookup.
      var _ = stub.controllerListVolumeHealth(request.toBuilder().putSecrets("k", "new").build());
      loop.runFor(Duration.ofHours(1));

      assertThat(array.lookups).hasSize(2 * 4 + 50);
    }
  }
}
