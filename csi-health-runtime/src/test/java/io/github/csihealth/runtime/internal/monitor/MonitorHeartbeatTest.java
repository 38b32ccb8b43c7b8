package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.VolumeSource;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A monitor's heartbeat makes a PVC's health fresh only while polls of its volume succeed. */
@Timeout(600)
class MonitorHeartbeatTest {
  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final FakeDriver driver = fixture.driver();

  @Test
  void aFailedPollIsNotCountedAndMakesHealthStale() {
    fixture.addClaim("data", DISK_SLOW);
    fixture.start();
    eventually("fresh", () -> freshness("data") == Freshness.FRESH);
    driver
        .fail(CsiMethods.LIST_VOLUME_HEALTH, Status.INTERNAL)
        .fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    eventually("stale", () -> freshness("data") == Freshness.STALE);
    Leases.assertHeartbeatHasNotTimedOut(server);
    fixture.awaitPolls(1);
    double counted = fixture.successfulPolls();
    fixture.awaitPolls(3);
    assertThat(fixture.successfulPolls()).isEqualTo(counted).isPositive();
  }

  @Test
  void closingTheMonitorMakesHealthStale() {
    fixture.addClaim("data", DISK_SLOW);
    fixture.start();
    eventually("fresh", () -> freshness("data") == Freshness.FRESH);
    eventuallyReturns("the monitor closes", fixture.monitor()::close);
    assertThat(freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void aFailedCallEndsFreshnessBeforeItsPollEnds() {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    fixture.addClaim("data", DISK_SLOW);
    fixture.addClaim("hanging", DISK_SLOW);
    fixture.start();
    eventually(
        "fresh",
        () -> freshness("data") == Freshness.FRESH && freshness("hanging") == Freshness.FRESH);
    // Both faults must begin in the same poll, so they wait for one that has not begun yet.
    var firstBadPoll = new AtomicInteger(Integer.MAX_VALUE);
    BooleanSupplier isBadPoll = () -> fixture.polls() >= firstBadPoll.get();
    driver.fail(
        GET_VOLUME_HEALTH,
        DriverFault.status(Status.INTERNAL),
        get -> get.getVolumeId().equals("data") && isBadPoll.getAsBoolean());
    driver.fail(
        GET_VOLUME_HEALTH,
        DriverFault.hang(),
        get -> get.getVolumeId().equals("hanging") && isBadPoll.getAsBoolean());
    firstBadPoll.set(fixture.polls() + 2);
    eventually("stale", () -> freshness("data") == Freshness.STALE);
    assertThat(freshness("hanging")).isEqualTo(Freshness.FRESH);
  }

  /** A replacement waits for a poll that began after the failure had reached the minimum age. */
  @Test
  void theHeartbeatSaysWhenTheLastPollBegan() {
    var calledAt = new CompletableFuture<Instant>();
    fixture.addClaim("data");
    VolumeSource slowSource =
        handles -> {
          calledAt.complete(Instant.now());
          Thread.sleep(50); // Sets the end of the poll apart from its start.
          return Map.of("data", VolumeHealthReport.HEALTHY);
        };
    fixture.configure(monitor -> monitor.source(slowSource).interval(NEVER));
    fixture.start();

    eventually("it is fresh", () -> freshness("data") == Freshness.FRESH);
    Matcher pollStart =
        Pattern.compile("poll-start\":\"([^\"]+)").matcher(server.list("leases").get(0));
    assertThat(pollStart.find()).isTrue();
    assertThat(Instant.parse(pollStart.group(1)))
        .isAfter(Instant.EPOCH)
        .isBeforeOrEqualTo(calledAt.join());
  }

  private Freshness freshness(String claim) {
    return Leases.freshness(server, claim);
  }
}
