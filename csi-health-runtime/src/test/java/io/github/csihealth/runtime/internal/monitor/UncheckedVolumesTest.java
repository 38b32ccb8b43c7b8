package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log and the metrics show what a monitor checks, and what it does not. */
@Timeout(600)
class UncheckedVolumesTest {
  @AutoClose private final MonitorRig rig = new MonitorRig();

  @BeforeEach
  void bind() {
    rig.claim("east");
    rig.claim("west");
  }

  private boolean hasGauge(Metric metric, int value) {
    return rig.monitor()
        .metrics()
        .contains(new Metric.Sample(metric, List.of(rig.fake.name()), value));
  }

  @Test
  void onlyThreePollsInARowCount() {
    var polls = new MissedPolls();
    polls.record(List.of("a", "b"));
    polls.record(List.of("a"));
    assertThat(polls.overdue()).isEmpty();
    for (int poll = 0; poll < 2; poll++) {
      polls.record(List.of("a", "b"));
      assertThat(polls.overdue()).containsExactly("a");
    }
  }

  @ParameterizedTest
  @CsvSource({"LIST_VOLUME_HEALTH, 10 ms", "GET_CAPACITY, 7 ms"})
  void theFirstPollIsLoggedWithTheIntervalThatApplies(RPC.Type capability, String interval) {
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH, capability);
    rig.source = rig.source.withPerVolumeInterval(Duration.ofMillis(7));
    rig.start();
    rig.awaitPolls(3);
    assertThat(rig.log.lines)
        .containsOnlyOnce(
            "INFO monitoring 2 PVCs of driver fake.csihealth.example, with a poll every "
                + interval);
  }

  @Test
  void aFailingVolumeIsUncheckedButNotOmitted() {
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH).forget("west");
    rig.start();
    eventually("it counts", () -> hasGauge(Metric.UNCHECKED_VOLUMES, 1));
    assertThat(hasGauge(Metric.OMITTED_VOLUMES, 0)).isTrue();
    assertThat(rig.log.lines).anyMatch(line -> line.endsWith("; 1 of 2 volumes are unchecked"));

    rig.fake.healthy("west");
    eventually("it is checked", () -> hasGauge(Metric.UNCHECKED_VOLUMES, 0));
  }

  @Test
  void aVolumeThatIsListedAsUnknownIsLogged() {
    rig.fake.setHealth("west", FakeDriver.entry(0, "HealthUnknown", ""));
    rig.start();
    eventually(
        "a warning", () -> rig.log.has("WARNING 1 of 2 volumes are unchecked, such as west"));
  }

  @Test
  void aPauseIsLogged() {
    rig.interval = Duration.ofMinutes(5);
    rig.fake.fail(LIST_VOLUME_HEALTH, Status.RESOURCE_EXHAUSTED);
    rig.start();
    eventually(
        "a warning",
        () -> rig.log.has("2 of 2 volumes are unchecked, and the next poll is in 300 s"));
  }

  @Test
  void aFailedListIsLoggedEvenIfAllVolumesAreChecked() {
    rig.fake.fail(LIST_VOLUME_HEALTH, Status.NOT_FOUND);
    rig.start();
    eventually(
        "a warning", () -> rig.log.has("health poll failed in part, but left no volume unchecked"));
    assertThat(rig.log.lines)
        .anyMatch(line -> line.contains("in part") && line.contains("NOT_FOUND"));
  }

  @Test
  void aFailedPollWithoutVolumesCountsNone() throws Exception {
    var empty = new MonitorRig();
    try {
      empty.fake.fail(LIST_VOLUME_HEALTH, Status.NOT_FOUND);
      empty.start();
      eventually("a warning", () -> empty.log.has("health poll failed"));
      assertThat(empty.log.lines).anyMatch(line -> line.contains("there are no volumes to check"));
    } finally {
      empty.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"NOT_FOUND, false", "INTERNAL, true"})
  void aPvcThatIsDeletedDuringAPollIsNoFailure(Status.Code code, boolean isLogged)
      throws Exception {
    failAndDeleteDuringAPoll(code.toStatus());
    assertThat(rig.log.has("health poll failed")).isEqualTo(isLogged);
  }

  @Test
  void aCodeThatTheDriverQuotesDoesNotMakeADeletedPvcAFailure() throws Exception {
    failAndDeleteDuringAPoll(Status.NOT_FOUND.withDescription("disk state: UNKNOWN"));
    assertThat(rig.log.has("health poll failed")).isFalse();
  }

  /** Deletes the PVC "west" while its call is running, and then fails that call. */
  private void failAndDeleteDuringAPoll(Status status) throws Exception {
    var isPolling = new CountDownLatch(1);
    var isDeleted = new CountDownLatch(1);
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    rig.fake.fail(
        GET_VOLUME_HEALTH,
        DriverFault.status(status),
        get -> {
          isPolling.countDown();
          Uninterruptibles.awaitUninterruptibly(isDeleted);
          return get.getVolumeId().equals("west");
        });
    rig.start();
    isPolling.await();
    rig.deleteClaim("west");
    eventually("the PVC is gone", () -> rig.monitor().snapshot().monitoredClaims() == 1);
    isDeleted.countDown();
    rig.awaitPolls(2);
  }
}
