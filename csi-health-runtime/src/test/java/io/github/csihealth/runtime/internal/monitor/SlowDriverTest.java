package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A driver that needs time for each volume: when it is asked, and when its reports count. */
@Timeout(600)
class SlowDriverTest {

  private static final Duration LONG = Duration.ofHours(1);

  private MonitorRig rig;

  @BeforeEach
  void open() throws Exception {
    rig = new MonitorRig();
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
  }

  @AfterEach
  void close() throws Exception {
    rig.close();
  }

  @Test
  void aHungDriverDoesNotRespond() {
    var driver =
        new DriverSource(
            new DriverSource.Options(
                rig.fake.channel(), poller -> poller, Optional.empty(), false, Optional.empty()));
    rig.fake.ready(false);
    assertThat(driver.respondsWithin(Duration.ofMinutes(1))).isTrue();
    rig.fake.delay(CsiMethods.GET_PLUGIN_INFO, Duration.ofMinutes(10));
    assertThat(driver.respondsWithin(Duration.ofMillis(50))).isFalse();
  }

  @Test
  void aReportReachesItsClaimWhileOtherVolumesAreAskedFor() {
    rig.claim("hanging", SLOW);
    rig.claim("data", SLOW);
    rig.fake.fail(
        GET_VOLUME_HEALTH, DriverFault.hang(), get -> get.getVolumeId().equals("hanging"));
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(rig.polls()).isEqualTo(1);
    assertThat(rig.successfulPolls()).isZero();
  }

  @Test
  void thereAreAsManyCallsAtOnceAsWorkers() {
    for (int i = 0; i < 3 * MonitorRig.WORKERS; i++) {
      rig.claim("data-" + i, SLOW);
    }
    rig.fake.fail(GET_VOLUME_HEALTH, DriverFault.hang());
    rig.start();
    eventually("calls", () -> rig.fake.calls(GET_VOLUME_HEALTH) >= MonitorRig.WORKERS);
    letTimePass();
    assertThat(rig.fake.calls(GET_VOLUME_HEALTH)).isEqualTo(MonitorRig.WORKERS);
  }

  /** As much as the monitor needs to see another claim. */
  private void letTimePass() {
    long before = rig.monitor().snapshot().monitoredClaims();
    rig.claim("another");
    eventually("another claim is seen", () -> rig.monitor().snapshot().monitoredClaims() > before);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheFirstPollIsAsQuickAsTheDriver(boolean hasFailingLists) {
    if (hasFailingLists) {
      rig.fake.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
      rig.fake.fail(CsiMethods.LIST_VOLUME_HEALTH, Status.INTERNAL);
    }
    rig.interval = LONG;
    for (int i = 0; i < 3; i++) {
      rig.claim("data-" + i, SLOW);
    }
    rig.start();
    for (int i = 0; i < 3; i++) {
      rig.awaitHealth("data-" + i, "Degraded/DiskSlow");
    }
    eventually("the second poll asks", () -> rig.fake.calls(GET_VOLUME_HEALTH) > 3);
    letTimePass();
    assertThat(rig.fake.calls(GET_VOLUME_HEALTH)).isEqualTo(4);
    assertThat(rig.polls()).isEqualTo(2);
  }

  @Test
  void aPollWithoutVolumesIsNotMadeAgainAtOnce() {
    rig.interval = LONG;
    rig.start();
    eventually("two polls", () -> rig.successfulPolls() == 2);
    letTimePass();
    assertThat(rig.polls()).isEqualTo(2);
  }

  @Test
  void aPvcThatIsBoundDuringAPollGetsTheReportOfThatPoll() {
    rig.fake.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    rig.interval = LONG;
    rig.claim("early", SLOW);
    rig.fake.setHealth("late", SLOW).pageSize(1);
    var isBound = new AtomicBoolean();
    rig.fake.betweenPages(
        request -> {
          rig.claim("late", SLOW);
          isBound.set(true);
        });
    rig.start();
    eventually("the second page", isBound::get);
    rig.awaitHealth("late", "Degraded/DiskSlow");
    assertThat(rig.polls()).isEqualTo(1);
  }

  @Test
  void aReportThatTheNextPollDoesNotConfirmReachesNoNewClaim() {
    rig.claim("data", SLOW);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");
    rig.fake.fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    rig.awaitPolls(2);
    rig.server.boundClaim("shop", "second", rig.fake.name(), "data");
    rig.awaitPolls(2);
    assertThat(rig.conditions("second")).isEmpty();
    rig.fake.recover(GET_VOLUME_HEALTH);
    rig.awaitHealth("second", "Degraded/DiskSlow");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheIntervalForTheKindOfPollApplies(boolean lists) {
    if (lists) {
      rig.fake.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    }
    rig.interval = lists ? Duration.ofMillis(10) : LONG;
    rig.source = rig.source.withPerVolumeInterval(lists ? LONG : Duration.ofMillis(10));
    rig.claim("data", SLOW);
    rig.claim("logs", SLOW);
    rig.start();

    rig.awaitPolls(3);
  }

  @Test
  void theWholeListIntervalPassesAfterTheCallsThatReplaceAListBeginToFail() {
    rig.fake.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    rig.fake.fail(CsiMethods.LIST_VOLUME_HEALTH, Status.INTERNAL);
    rig.interval = LONG;
    rig.source = rig.source.withPerVolumeInterval(Duration.ofMillis(10));
    rig.claim("data", SLOW);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");

    rig.fake.fail(GET_VOLUME_HEALTH, Status.RESOURCE_EXHAUSTED);
    eventually("it waits", () -> rig.log.has("the next poll is in 3600 s"));
  }
}
