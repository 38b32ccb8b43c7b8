package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.PARTLY_UNKNOWN;
import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The rules of {@link HealthService#scanInBackground}, with a maximum age of four minutes. */
@Timeout(600)
class BackgroundScanTest {
  private static final Duration MAX_AGE = Duration.ofMinutes(4);
  private static final Duration NANO = Duration.ofNanos(1);

  @AutoClose private final ArrayFixture array = new ArrayFixture();

  private void serveWithSlowVolume() {
    array.create("slow", "working");
    array.disks.put("slow", SLOW);
    array.serve(array.serviceWithRecords().scanInBackground(MAX_AGE));
  }

  private void failScans() {
    array.inventory =
        () -> {
          throw new IOException();
        };
  }

  @Test
  void scansRepeatAfterAQuarterOfTheMaximumAgeAndListsCostNothing() {
    serveWithSlowVolume();
    array.disks.put("slow", HEALTHY);
    array.advance(Duration.ofMinutes(1).minus(NANO));
    assertThat(array.list()).isEqualTo(Map.of("slow", "Slow"));
    assertThat(array.scans).hasValue(1);

    assertThat(array.listNext()).isEqualTo(Map.of("slow", ""));
    assertThat(array.scans).hasValue(2);
  }

  @Test
  void aResultIsServedUntilTheMaximumAgeAfterItsStart() {
    array.inventory =
        () -> {
          array.ticker.advance(Duration.ofMinutes(1));
          return Map.copyOf(array.disks);
        };
    serveWithSlowVolume();
    failScans();
    array.advance(Duration.ofMinutes(3).minus(NANO));
    assertThat(array.list()).isEqualTo(Map.of("slow", "Slow"));
    array.failLookups(Status.UNAVAILABLE, id -> true);
    assertThat(array.get("working")).isEmpty();

    assertThatThrownBy(array::listNext)
        .hasMessageContainingAll("UNAVAILABLE", "PT4M", "IOException");
    assertThat(array.get("working")).isEqualTo("UNAVAILABLE");

    array.inventory = () -> array.disks;
    array.advance(Duration.ofMinutes(1));
    assertThat(array.list()).isEqualTo(Map.of("slow", "Slow"));
  }

  @Test
  void aLaterPageIsNotServedFromAnOutdatedScan() {
    array.disks.put("another", SLOW);
    serveWithSlowVolume();
    var controller = array.driver.controller();
    var request = ControllerListVolumeHealthRequest.newBuilder().setMaxEntries(1);
    request.setStartingToken(controller.controllerListVolumeHealth(request.build()).getNextToken());

    array.advance(Duration.ofMinutes(4).minus(NANO));
    assertThat(controller.controllerListVolumeHealth(request.build()).getEntriesCount()).isOne();
    array.advance(NANO);
    assertThatThrownBy(() -> controller.controllerListVolumeHealth(request.build()))
        .hasMessageStartingWith("ABORTED");
  }

  @Test
  void aLaterLegacyPageIsNotServedFromAnOutdatedScan() {
    array.create("vol-1");
    var health = array.service().scanInBackground(Duration.ofSeconds(20)).volumeConditions();
    array.serve(health.addTo(new FakeLegacyController().bindService()));
    var _ = array.driver.controller().listVolumes(ListVolumesRequest.getDefaultInstance());
    failScans();
    array.advance(Duration.ofSeconds(20));

    var request = ListVolumesRequest.newBuilder().setStartingToken("next").build();
    assertThat(array.driver.controller().listVolumes(request).toString()).contains("HealthUnknown");
  }

  @Test
  void theFirstListWaitsTenSecondsForTheFirstScan() throws Exception {
    var queued = new ArrayList<Runnable>();
    array.runner = queued::add;
    serveWithSlowVolume();

    var tooEarly = listOnAnotherThread();
    array.advance(Duration.ofSeconds(10).minus(NANO));
    assertThat(tooEarly).isNotDone();
    array.advance(NANO);
    assertThatThrownBy(tooEarly::get).hasMessageContaining("the first scan has not ended yet");

    var inTime = listOnAnotherThread();
    queued.getFirst().run();
    assertThat(inTime.get()).isEqualTo(Map.of("slow", "Slow"));
  }

  private CompletableFuture<Map<String, String>> listOnAnotherThread() throws InterruptedException {
    var list = CompletableFuture.supplyAsync(array::list, task -> new Thread(task).start());
    while (!array.hasTimer(Duration.ofSeconds(10)) && !list.isDone()) {
      Thread.sleep(1);
    }
    return list;
  }

  @Test
  void aScanThatHangsIsInterruptedAtTheMaximumAgeAndAnotherFollows() throws Exception {
    var hanging = new CompletableFuture<Thread>();
    array.inventory =
        () -> {
          hanging.complete(Thread.currentThread());
          new CountDownLatch(1).await();
          return Map.of();
        };
    array.runner = task -> new Thread(task).start();
    serveWithSlowVolume();
    Thread scanner = hanging.get();
    array.runner = Runnable::run;
    array.inventory = () -> array.disks;

    array.advance(Duration.ofMinutes(4).minus(NANO));
    assertThat(scanner.join(Duration.ofMillis(50))).isFalse();
    array.advance(NANO);
    scanner.join();
    assertThatThrownBy(array::list).hasMessageContaining("DEADLINE_EXCEEDED");

    array.advance(Duration.ofMinutes(1));
    assertThat(array.list()).isEqualTo(Map.of("slow", "Slow"));
  }

  @Test
  void theScanAnswersOnlyForAHealthyVolumeWithoutSecrets() {
    serveWithSlowVolume();
    assertThat(array.get("working")).isEmpty();
    assertThat(array.get("slow")).isEqualTo("Slow");
    assertThat(array.get("absent")).isEqualTo("NOT_FOUND");
    assertThat(array.lookups).containsExactly("slow", "absent");

    array.disks.put("working", SLOW);
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("working");
    var _ =
        array
            .driver
            .controller()
            .controllerGetVolumeHealth(request.putSecrets("k", "s3cret").build());
    assertThat(array.get("working")).isEqualTo("Slow");
    assertThat(array.list()).containsEntry("working", "Slow");
  }

  @Test
  void aLookupOverridesAnEarlierScanButNotALaterOne() {
    serveWithSlowVolume();
    array.list();
    array.advance(NANO);
    array.disks.put("slow", HEALTHY);
    assertThat(array.get("slow")).isEmpty();
    assertThat(array.list()).isEqualTo(Map.of("slow", ""));

    array.disks.put("slow", SLOW);
    array.advance(Duration.ofMinutes(1));
    assertThat(array.list()).isEqualTo(Map.of("slow", "Slow"));
  }

  @Test
  void aFailedCheckDoesNotReviveAFaultThatTheScanHasCleared() {
    serveWithSlowVolume();
    array.get("slow");
    array.disks.put("slow", HEALTHY);
    array.advance(Duration.ofMinutes(1));
    assertThat(array.get("slow")).isEmpty();

    array.disks.put("slow", PARTLY_UNKNOWN);
    array.advance(Duration.ofMinutes(1));
    assertThat(array.get("slow")).isEqualTo("Full HealthUnknown");
  }

  @Test
  void scansFindDeletions() {
    serveWithSlowVolume();
    array.disks.remove("working");
    array.advance(Duration.ofMinutes(1));
    assertThat(array.list()).containsEntry("working", "VolumeNotFound");
    assertThat(array.lookups).containsExactly("working", "slow", "working");
  }

  @Test
  void withoutAScanAHundredVolumesAMinuteAreLookedUp() {
    array.create(101);
    failScans();
    array.serve(array.service().scanInBackground(MAX_AGE));
    array.created.forEach(array::get);
    assertThat(array.lookups).hasSize(100);

    array.advance(Duration.ofMinutes(1).minus(NANO));
    assertThat(array.get("v0000")).isEmpty();
    assertThat(array.get("v0100")).isEqualTo("RESOURCE_EXHAUSTED");
    array.advance(NANO);
    assertThat(array.get("v0100")).isEmpty();
  }

  @Test
  void copiesShareOneScanWhichOnlyTheControllerStarts() {
    var health = array.service().scanInBackground(MAX_AGE);
    var copy = health.nodeVolumes(request -> Optional.empty());
    var _ = copy.addTo(emptyNode());
    assertThat(array.scans).hasValue(0);

    var _ = health.addTo(emptyController());
    var _ = copy.addTo(emptyController());
    array.advance(Duration.ofMinutes(1));
    assertThat(array.scans).hasValue(2);
  }

  @Test
  void scansStopWithTheExecutor() {
    array.serve(array.serviceOnExecutor().scanInBackground(MAX_AGE));
    array.executor.shutdown();
    array.advance(Duration.ofMinutes(10));
    assertThatThrownBy(array::list).hasMessageContaining("the scans have stopped");
    assertThat(array.scans).hasValue(1);
  }

  @Test
  void scansPauseAfterAnHourWithoutAnRpc() {
    serveWithSlowVolume();
    array.advance(Duration.ofDays(1));
    assertThat(array.scans).hasValue(60); // From minute 0 to minute 59.

    assertThat(array.list()).isEqualTo(Map.of("slow", "Slow"));
    array.advance(Duration.ofMinutes(1));
    assertThat(array.scans).hasValue(62);
  }

  @Test
  void aScanRunsOnADaemonThreadThatEndsWithIt() throws Exception {
    var scanner = new CompletableFuture<Thread>();
    try (var threads = Executors.newCachedThreadPool()) {
      array.serve(
          HealthService.on(threads)
              .scanInBackground(MAX_AGE)
              .list(request -> {
                scanner.complete(Thread.currentThread());
                return Map.of();
              })
              .volumes(request -> Optional.empty()));

      assertThat(scanner.get().isDaemon()).isTrue();
      scanner.get().join();
    }
  }

  @Test
  void aWrongSetupFailsClearly() {
    serveWithSlowVolume();
    var request = ControllerListVolumeHealthRequest.newBuilder().putSecrets("k", "s3cret").build();
    var withoutList = HealthService.on(Runnable::run).volumes(r -> Optional.empty());

    assertThatThrownBy(() -> array.driver.controller().controllerListVolumeHealth(request))
        .hasMessageStartingWith("FAILED_PRECONDITION: the list request has secrets");
    assertThatThrownBy(() -> withoutList.scanInBackground(MAX_AGE).addTo(emptyController()))
        .hasMessageStartingWith("scanInBackground() needs list()");
    assertThatThrownBy(() -> withoutList.scanInBackground(Duration.ZERO))
        .hasMessage("the maximum age must be positive, not PT0S");
  }
}
