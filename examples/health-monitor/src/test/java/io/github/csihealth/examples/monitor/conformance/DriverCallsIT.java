package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static io.github.csihealth.testkit.internal.DriverInternals.recordedCalls;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

/** The deadlines, order and choice of the calls that the packaged sidecar makes to its driver. */
@TestInstance(Lifecycle.PER_CLASS)
@Tag("slow")
class DriverCallsIT {

  @AutoClose private final SidecarFixture sidecar = new SidecarFixture();

  @AfterEach
  void resetDriver() {
    sidecar.driver.recover(GET_VOLUME_HEALTH);
    sidecar.offerListAndGet();
  }

  /** Strict servers refuse a call whose :authority is the path of the socket. */
  @Test
  void eachCallHasADeadlineAndALegalAuthority() throws Exception {
    sidecar.bind("called", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("called", "Degraded/DiskSlow");
    // The volume leaves the list, so the sidecar confirms its recovery with a Get call.
    sidecar.makeHealthy("called");
    sidecar.untilCleared("called");
    assertThat(sidecar.driver.calls(LIST_VOLUME_HEALTH)).isPositive();
    assertThat(sidecar.getCallsFor("called")).isPositive();
    assertThat(recordedCalls(sidecar.driver))
        .allSatisfy(call -> {
          assertThat(call.timeLeft()).as(call.method()).isPresent();
          assertThat(call.authority()).isEqualTo("localhost");
        });
  }

  @Test
  void callsForOneVolumeDoNotOverlap() throws Exception {
    sidecar.offerOnlyGet();
    sidecar.bind("slow");
    var free = new Semaphore(1);
    var overlap = new AtomicBoolean();
    var checkedCalls = new AtomicInteger();
    sidecar.driver.answer(
        GET_VOLUME_HEALTH,
        (ControllerGetVolumeHealthRequest request) -> {
          if (request.getVolumeId().equals("slow")) {
            if (!free.tryAcquire()) {
              overlap.set(true);
            }
            checkedCalls.incrementAndGet();
            // Many poll intervals, but less than the timeout of a call.
            Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(4));
            free.release();
          }
          return ControllerGetVolumeHealthResponse.newBuilder()
              .setVolumeHealth(health(request.getVolumeId()))
              .build();
        });
    sidecar.start();
    sidecar.until("the volume is polled again", () -> checkedCalls.get() > 1);
    assertThat(overlap).isFalse();
  }

  @Test
  void aDriverWithGetAloneIsAskedForEachVolume() throws Exception {
    sidecar.offerOnlyGet();
    sidecar.start();
    sidecar.awaitPolls(1);
    int lists = sidecar.driver.calls(LIST_VOLUME_HEALTH);
    sidecar.bind("got", degraded("DiskSlow"));
    sidecar.untilStored("got", "Degraded/DiskSlow");
    assertThat(sidecar.driver.calls(LIST_VOLUME_HEALTH)).isEqualTo(lists);
  }
}
