package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.runtime.MonitorFixture.LEASE;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.PROBE;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which replica leads and polls while the identity service of its driver fails. The table has each
 * error, at the start or later, with health RPCs that work or fail, and with one replica or two.
 *
 * <p>Each replica has its own driver, and measures how long that has failed with its own ticker.
 * The Lease runs on real time, and expires in no test.
 */
@Timeout(600)
class IdentityFailureTest {
  private static final Duration LEASE_DURATION = Duration.ofMinutes(20);
  private static final String OFFER = "\"csihealth.github.io/successor\":\"wanted\"";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Replica first = new Replica();
  private final Replica second = new Replica();

  @BeforeEach
  void createPvc() {
    Provisioned.createClaim(server, "shop", "data", first.driver.name(), "data");
  }

  @AfterEach
  void close() {
    first.close();
    second.close();
    server.close();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "OK")
  void aDriverThatHasGivenItsNameIsPolledAndKeepsTheLease(Status.Code code) {
    first.startAsLeader();
    second.startAsStandby();

    first.failIdentity(code);
    first.outlastTheLease();
    first.driver.setHealth("data", DISK_SLOW);

    eventually("the fault is stored", this::isFaultStored);
    assertThat(lease()).contains("\"leaseTransitions\":0").doesNotContain("successor");
    assertThat(first.monitor.readiness().isOk()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"OK", "UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
  void aDriverWithItsOwnErrorFromTheStartIsPolled(Status.Code code) {
    first.failIdentity(code);
    first.driver.setHealth("data", DISK_SLOW);

    first.startAsLeader();

    eventually("the fault is stored", this::isFaultStored);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
  void aDriverThatMayBeAnotherLeavesTheLeaseToTheOtherReplica(Status.Code code) {
    first.failIdentity(code);
    first.start();
    eventually("several attempts", () -> first.driver.calls(GET_PLUGIN_INFO) > 1);

    second.startAsLeader();

    assertThat(first.driver.calls(LIST_VOLUME_HEALTH)).isZero();
  }

  @Test
  void aStandbyThatHasSeenTheRightNameTakesOverWhileThatCallFails() {
    first.startAsLeader();
    second.startAsStandby();
    second.failIdentity(Status.Code.UNAVAILABLE);
    second.driver.setHealth("data", DISK_SLOW);

    first.monitor.close();

    eventually("the fault is stored", this::isFaultStored);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "OK")
  void aLeaderWhoseDriverFailsEveryCallGivesTheStandbyItsTurn(Status.Code code) {
    first.startAsLeader();
    second.startAsStandby();
    second.driver.setHealth("data", DISK_SLOW);

    first.failIdentity(code).failHealth(code);
    first.driver.fail(CONTROLLER_GET_CAPABILITIES, code.toStatus());
    first.passTimeUntil(() -> !first.monitor.isLeader());

    eventually("the fault is stored", this::isFaultStored);
    assertThat(lease()).contains("\"leaseTransitions\":1").doesNotContain("successor");
    eventually("the log", () -> first.log.has("neither gives its name nor reports on any volume"));
  }

  @Test
  void aLeaderWhoseDriverGivesItsNameKeepsTheLeaseWhileItsHealthRpcsFail() {
    first.startAsLeader();
    second.startAsStandby();

    first.failHealth(Status.Code.INTERNAL);
    first.outlastTheLease();

    assertThat(lease()).contains("\"leaseTransitions\":0").doesNotContain("successor");
  }

  @Test
  void aLeaderWithoutVolumesKeepsTheLease() {
    Provisioned.deleteClaim(server, "shop", "data");
    first.failIdentity(Status.Code.INTERNAL);
    first.startAsLeader();

    first.outlastTheLease();

    assertThat(lease()).doesNotContain("successor");
  }

  @Test
  void aFailureShorterThanTheLeaseIsNoReasonToOfferIt() {
    first.failIdentity(Status.Code.INTERNAL).failHealth(Status.Code.INTERNAL);
    first.startAsLeader();

    first.ticker.advance(LEASE_DURATION.minusSeconds(1));
    awaitRenewals();
    assertThat(lease()).doesNotContain("successor");

    first.ticker.advance(Duration.ofSeconds(1));
    eventually("it is offered", () -> lease().contains(OFFER));
  }

  @ParameterizedTest
  @CsvSource({
    // code, fails from the start
    "INTERNAL, true",
    "UNIMPLEMENTED, true",
    "INTERNAL, false",
    "UNAVAILABLE, false"
  })
  void theOnlyReplicaKeepsLeadingAndResumesWithItsDriver(Status.Code code, boolean failsAtStart) {
    if (failsAtStart) {
      first.failIdentity(code).failHealth(code);
    }
    first.startAsLeader();
    first.failIdentity(code).failHealth(code);
    first.passTimeUntil(() -> lease().contains(OFFER));
    awaitRenewals();

    first.driver.setHealth("data", DISK_SLOW).recover(LIST_VOLUME_HEALTH);

    eventually("the fault is stored", this::isFaultStored);
    eventually("the offer is withdrawn", () -> !lease().contains("successor"));
    assertThat(first.log.has("released")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void ifAllDriversFailTheLeaseMovesOnceAndThenToTheFirstThatRecovers(boolean failsAtStart) {
    Runnable outage =
        () ->
            List.of(first, second)
                .forEach(each ->
                    each.failIdentity(Status.Code.INTERNAL).failHealth(Status.Code.INTERNAL));
    if (failsAtStart) {
      outage.run();
    }
    first.startAsLeader();
    second.startAsStandby();
    outage.run();
    first.passTimeUntil(() -> !first.monitor.isLeader());
    eventually("the second leads", second.monitor::isLeader);
    second.passTimeUntil(() -> lease().contains(OFFER));
    first.awaitChecks();
    assertThat(lease()).contains("\"leaseTransitions\":1", OFFER);

    first.driver.setHealth("data", DISK_SLOW).recover(LIST_VOLUME_HEALTH).recover(GET_PLUGIN_INFO);
    first.awaitChecks();
    first.ticker.advance(LEASE_DURATION.minusSeconds(1));
    first.awaitChecks();
    assertThat(lease()).as("after a brief recovery").contains("\"leaseTransitions\":1", OFFER);
    first.ticker.advance(Duration.ofSeconds(1));

    eventually("the fault is stored", this::isFaultStored);
    assertThat(lease()).contains("\"leaseTransitions\":2");
  }

  private boolean isFaultStored() {
    return !server.claim("shop", "data").health().isHealthy();
  }

  private String lease() {
    return server.get("leases", "storage", LEASE).orElse("");
  }

  private void awaitRenewals() {
    long renewals = server.requestCount("update", "leases", "");
    eventually("renewals", () -> server.requestCount("update", "leases", "") > renewals + 5);
  }

  private final class Replica {
    final FakeDriver driver = FakeDriver.start().healthy("data");
    final ManualTicker ticker = new ManualTicker();
    final RecordingLogger log = new RecordingLogger();
    HealthMonitor monitor;

    void start() {
      var election =
          LeaderElection.in("storage")
              .withLeaseName(LEASE)
              .withTiming(LEASE_DURATION, LEASE_DURATION.minusMillis(1), Duration.ofMillis(20));
      monitor =
          HealthMonitor.builder(Clients.plain(server.url()), driver.name())
              .source(CsiSource.of(driver.channel()))
              .interval(Duration.ofMillis(10))
              .timeout(NEVER)
              .stallTimeout(NEVER)
              .leaderElection(election)
              .withoutHeartbeat()
              .probeTicker(ticker)
              .logger(log)
              .start();
    }

    void startAsLeader() {
      start();
      eventually("it polls", () -> driver.calls(CONTROLLER_GET_CAPABILITIES) > 1);
    }

    void startAsStandby() {
      start();
      eventually("it stands by", () -> monitor.readiness().isOk());
    }

    Replica failIdentity(Status.Code code) {
      driver.fail(GET_PLUGIN_INFO, code.toStatus()).fail(PROBE, code.toStatus());
      return this;
    }

    Replica failHealth(Status.Code code) {
      driver.fail(LIST_VOLUME_HEALTH, code.toStatus()).fail(GET_VOLUME_HEALTH, code.toStatus());
      return this;
    }

    /** Waits until this standby has checked its driver, and read the Lease, a few times. */
    void awaitChecks() {
      int calls = driver.calls(GET_PLUGIN_INFO);
      eventually("checks", () -> driver.calls(GET_PLUGIN_INFO) > calls + 3);
    }

    /** Passes enough time for this leader to offer the Lease, if it had a reason. */
    void outlastTheLease() {
      awaitRenewals();
      ticker.advance(LEASE_DURATION);
      awaitRenewals();
    }

    /** Passes a lease duration, and then seconds in case the failure was not noticed before. */
    void passTimeUntil(BooleanSupplier isDone) {
      outlastTheLease();
      eventually(
          "the driver has failed for long enough",
          () -> {
            ticker.advance(Duration.ofSeconds(1));
            return isDone.getAsBoolean();
          });
    }

    void close() {
      if (monitor != null) {
        monitor.close();
      }
      driver.close();
    }
  }
}
