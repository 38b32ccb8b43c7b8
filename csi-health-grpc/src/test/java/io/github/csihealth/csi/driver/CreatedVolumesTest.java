package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@link HealthService#createdVolumes} reports the deletions that a lookup proves. */
@Timeout(600)
class CreatedVolumesTest {
  private static final String DELETED = "VolumeNotFound";
  private static final String LAST_KNOWN_DELETED = "VolumeNotFound LastKnownHealth HealthUnknown";

  @AutoClose private final ArrayFixture array = new ArrayFixture();

  private void serveWithDeletedVolume() {
    array.create("deleted", "working");
    array.disks.remove("deleted");
    array.serve(array.serviceWithRecords());
  }

  @Test
  void bothRpcsReportADeletionUntilTheDiskIsBack() {
    serveWithDeletedVolume();
    assertThat(array.list()).isEqualTo(Map.of("deleted", DELETED));
    assertThat(array.lookups).containsExactly("deleted", "working", "deleted");
    assertThat(array.get("deleted")).isEqualTo(DELETED);
    assertThat(array.get("never-created")).isEqualTo("NOT_FOUND");

    array.create("deleted");
    assertThat(array.listNext()).isEqualTo(Map.of("deleted", ""));
  }

  @Test
  void aVolumeThatTheDriverCreatesOrDeletesMeanwhileHasNoFault() {
    array.serve(array.serviceWithRecords());
    array.duringLookup = request -> array.created.add("c");
    assertThat(array.get("c")).isEqualTo("NOT_FOUND");
    array.duringLookup = request -> array.created.remove("c");
    assertThat(array.get("c")).isEqualTo("NOT_FOUND");

    array.created.add("c");
    assertThat(array.listNext()).isEmpty();
  }

  @Test
  void deleteVolumeEndsTheFault() {
    serveWithDeletedVolume();
    array.list();
    array.created.remove("deleted");
    assertThat(array.listNext()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"RESOURCE_EXHAUSTED", "UNAVAILABLE", "NOT_FOUND"})
  void aFailedLookupNeitherProvesNorClearsADeletion(Status.Code code) {
    serveWithDeletedVolume();
    array.disks.put("working", SLOW);
    array.failLookups(code.toStatus(), id -> true);
    assertThat(array.listNext()).isEqualTo(Map.of("deleted", "HealthUnknown", "working", "Slow"));

    array.failLookups(code.toStatus(), id -> false);
    assertThat(array.listNext()).containsEntry("deleted", DELETED);

    array.failLookups(code.toStatus(), id -> true);
    assertThat(array.listNext()).containsEntry("deleted", LAST_KNOWN_DELETED);
  }

  @Test
  void anInventoryThatStillHasADeletedDiskDoesNotClearTheFault() {
    serveWithDeletedVolume();
    array.inventory = () -> Map.of("deleted", HEALTHY, "working", HEALTHY);
    assertThat(array.get("deleted")).isEqualTo(DELETED);
    array.failLookups(Status.UNAVAILABLE, id -> true);
    assertThat(array.listNext()).isEqualTo(Map.of("deleted", LAST_KNOWN_DELETED));

    array.duringLookup = request -> {};
    assertThat(array.listNext()).isEqualTo(Map.of("deleted", DELETED));
  }

  @Test
  void aRestoredVolumeThatWaitsForItsTurnIsNotConfirmedAsDeleted() {
    array.create(60);
    array.disks.clear();
    array.create("working");
    array.serve(array.serviceWithRecords());
    array.get("working");
    array.created.forEach(array::get);

    array.create(60);

    assertThat(array.listNext()).hasSize(10).containsValue(LAST_KNOWN_DELETED);
    assertThat(array.listNext().values()).containsOnly("");
  }

  @Test
  void aSourceThatReturnsOnlyFaultsCostsFiftyLookupsAndEachVolumeGetsItsTurn() {
    array.create(3000);
    array.disks.remove("v2999");
    array.inventory = Map::of;
    array.serve(array.serviceWithRecordsAndFaults());

    for (int i = 1; i < 60; i++) {
      assertThat(array.listNext()).isEmpty();
      assertThat(array.lookups).hasSize(50 * i);
    }
    assertThat(array.listNext()).isEqualTo(Map.of("v2999", DELETED));
    assertThat(new HashSet<>(array.lookups)).hasSize(3000);
    array.advance(Duration.ofHours(1));
    assertThat(array.listNext()).isEqualTo(Map.of("v2999", DELETED));
  }

  @Test
  void aSourceMayReturnOnlyThePagesThatItGot() {
    array.create("a", "b", "lost");
    array.disks.put("b", ArrayFixture.SLOW);
    array.inventory = () -> Map.of("a", VolumeHealthReport.HEALTHY, "b", ArrayFixture.SLOW);
    array.failLookups(Status.UNAVAILABLE, _ -> true);
    array.serve(array.serviceWithRecords());

    assertThat(array.listNext()).isEqualTo(Map.of("b", "Slow", "lost", "HealthUnknown"));
  }

  @Test
  void aFaultWhoseEndNoScanWouldShowCountsForOneMinute() {
    array.create("a", "slow");
    array.disks.put("slow", SLOW);
    array.create("listed");
    array.inventory = () -> Map.of("listed", HEALTHY);
    array.serve(array.serviceWithRecords());
    array.list();

    array.advance(Duration.ofMinutes(1).minusNanos(1));
    assertThat(listWithoutReachingTheSuspects()).containsEntry("slow", "Slow");
    array.advance(Duration.ofNanos(1));
    assertThat(listWithoutReachingTheSuspects())
        .containsEntry("slow", "Slow LastKnownHealth HealthUnknown");
  }

  @Test
  void aSourceThatReturnsOnlyFaultsDoesNotConfirmAnEarlierDeletion() {
    array.create(150);
    array.disks.clear();
    array.create("working");
    array.inventory = Map::of;
    array.serve(array.serviceWithRecordsAndFaults());
    array.get("working");
    array.created.forEach(array::get);
    assertThat(array.list().values()).hasSize(150).containsOnly(DELETED);

    array.create(150);
    array.advance(Duration.ofMinutes(5));

    assertThat(array.list().values()).containsOnly("", LAST_KNOWN_DELETED);
  }

  @Test
  void aNewFaultThatASlowLookupFindsIsListedOnceAndNeverConfirmed() throws Exception {
    array.create("a");
    array.disks.put("a", SLOW);
    array.serve(array.serviceWithRecords());

    assertThat(listBeforeItsLookupEnds()).containsEntry("a", "HealthUnknown");
    assertThat(listBeforeItsLookupEnds()).containsEntry("a", "Slow");
    assertThat(listBeforeItsLookupEnds()).containsEntry("a", "Slow LastKnownHealth HealthUnknown");
  }

  /** Lists five minutes later, with one lookup, which takes six seconds. */
  private Map<String, String> listBeforeItsLookupEnds() throws Exception {
    var lookups = new LinkedBlockingQueue<Runnable>();
    array.runner = Runnable::run;
    array.inventory =
        () -> {
          array.runner = lookups::add;
          return Map.of();
        };
    array.advance(Duration.ofMinutes(5));
    var list = CompletableFuture.supplyAsync(array::list, task -> new Thread(task).start());
    Runnable lookup = lookups.take();
    array.advance(Duration.ofSeconds(6));
    Map<String, String> entries = list.get();
    lookup.run();
    return entries;
  }

  /** Lists with a new volume, whose lookup comes first and is throttled. */
  private Map<String, String> listWithoutReachingTheSuspects() {
    array.create("0-" + array.created.size());
    array.failLookups(Status.RESOURCE_EXHAUSTED, id -> true);
    return array.list();
  }

  @ParameterizedTest
  @EnumSource(names = {"RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED", "UNAUTHENTICATED"})
  void lookupsStopWhenMoreWouldDoHarm(Status.Code code) {
    array.create(100);
    array.inventory = Map::of;
    array.failLookups(code.toStatus(), id -> true);
    array.serve(array.serviceWithRecordsAndFaults());

    assertThat(array.list()).isEqualTo(Map.of("v0000", "HealthUnknown"));
    assertThat(array.lookups).hasSize(1);
  }

  @Test
  void aListWaitsFiveSecondsForFourLookupsThatHang() throws Exception {
    array.create(10);
    array.inventory = () -> Map.of("v0009", SLOW);
    var hanging = new CountDownLatch(4);
    var released = new CountDownLatch(1);
    array.duringLookup =
        request -> {
          hanging.countDown();
          Uninterruptibles.awaitUninterruptibly(released);
        };
    array.runner = task -> new Thread(task).start();
    array.serve(array.serviceWithRecords());
    try {
      var list = CompletableFuture.supplyAsync(array::list, array.runner);
      hanging.await();
      assertThat(array.hasTimer(Duration.ofSeconds(5))).isTrue();
      array.advance(Duration.ofSeconds(5).minusNanos(1));
      assertThat(list).isNotDone();
      array.advance(Duration.ofNanos(1));

      assertThat(list.get()).hasSize(10).containsEntry("v0009", "Slow");
      assertThat(list.get()).containsEntry("v0003", "HealthUnknown");
      assertThat(array.lookups).hasSize(4);
    } finally {
      released.countDown();
    }
  }

  @Test
  void recordsThatCannotBeReadHideNoOtherFaultAndProveNoDeletion() {
    serveWithDeletedVolume();
    array.disks.put("working", SLOW);
    array.records =
        () -> {
          throw Status.NOT_FOUND.withDescription("password").asException();
        };
    assertThat(array.get("working")).isEqualTo("Slow");
    assertThat(array.get("deleted")).isEqualTo("UNAVAILABLE");
    assertThatThrownBy(array::list)
        .hasMessageContaining("cannot read the IDs")
        .hasMessageNotContaining("password");

    array.records = () -> array.created;
    array.listNext();
    array.records = () -> null;
    assertThat(array.listNext())
        .isEqualTo(Map.of("deleted", LAST_KNOWN_DELETED, "working", "Slow"));
  }

  @Test
  void lookupsGetTheSecretsOfTheList() {
    serveWithDeletedVolume();
    var secrets = new ArrayList<Map<String, String>>();
    array.duringLookup = request -> secrets.add(request.secrets());
    var request = ControllerListVolumeHealthRequest.newBuilder().putSecrets("user", "s3cret");

    var _ = array.driver.controller().controllerListVolumeHealth(request.build());

    assertThat(secrets).hasSize(3).containsOnly(Map.of("user", "s3cret"));
  }

  @Test
  void theLegacyRpcsReportADeletion() {
    array.created.add("vol-1");
    array.serve(
        array
            .serviceWithRecords()
            .volumeConditions()
            .addTo(new FakeLegacyController().bindService()));
    var controller = array.driver.controller();

    var list = controller.listVolumes(ListVolumesRequest.getDefaultInstance());
    var get = controller.controllerGetVolume(ControllerGetVolumeRequest.getDefaultInstance());

    assertThat(list.toString()).contains(DELETED);
    assertThat(get.toString()).contains(DELETED);
  }

  @Test
  void theNodePluginInfersNoDeletion() {
    array.created.add("a");
    array.serve(
        array.serviceWithRecords().nodeVolumes(request -> Optional.empty()).addTo(emptyNode()));
    var request = NodeGetVolumeHealthRequest.newBuilder().setVolumeId("a").build();

    assertThatThrownBy(() -> array.driver.node().nodeGetVolumeHealth(request))
        .hasMessageStartingWith("NOT_FOUND");
  }

  @Test
  void recordsWithoutALookupAreRejected() {
    var health =
        HealthService.on(Runnable::run).createdVolumes(List::of).nodeVolumes(r -> Optional.empty());

    assertThatThrownBy(() -> health.addTo(emptyNode()))
        .hasMessageStartingWith("createdVolumes() needs volumes()");
  }
}
