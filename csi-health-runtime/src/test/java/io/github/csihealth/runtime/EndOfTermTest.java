package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.runtime.MonitorFixture.LEASE;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.FilterInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a leader leaves behind, for each way in which its term can end. */
@Timeout(600)
class EndOfTermTest {

  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();

  @BeforeEach
  void prepare() {
    fixture.enableElection();
    fixture.addClaim("data", DISK_SLOW);
  }

  /** Starts the monitor, and waits until it has stored a fault and its heartbeat covers the PVC. */
  private void startAndAwaitFirstPoll() {
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    eventually("the heartbeat covers the PVC", () -> Leases.isHeartbeatCovering(server));
  }

  private String lease() {
    return server.get("leases", "storage", LEASE).orElseThrow();
  }

  @Test
  void aReplacedDriverStopsTheMonitorAndFreesTheLease() {
    startAndAwaitFirstPoll();

    driver.named("other.example.com");

    assertThat(fixture.awaitFailure().reason()).isEqualTo(MonitorException.Reason.OTHER_DRIVER);
    assertThat(lease()).doesNotContain("holderIdentity");
  }

  @Test
  void closingWithdrawsTheHeartbeatAndFreesTheLease() {
    startAndAwaitFirstPoll();

    eventuallyReturns("the monitor closes", fixture.monitor()::close);

    assertThat(log.has("leaving 1 unhealthy PVCs")).isTrue();
    assertThat(lease()).doesNotContain("holderIdentity");
    eventually("the heartbeat is withdrawn", () -> !Leases.isHeartbeatCovering(server));
  }

  @Test
  void aLostLeaseEndsTheTermUntilItIsFreeAgain() {
    startAndAwaitFirstPoll();

    Leases.giveToAnotherReplica(server, LEASE);
    eventually("the term has ended", () -> log.has("leaving 1 unhealthy PVCs"));
    eventually(
        "it stands by", () -> fixture.monitor().readiness().message().endsWith("standing by"));
    assertThat(fixture.monitor().isLeader()).isFalse();
    assertThat(lease()).contains("\"holderIdentity\":\"other\"");

    driver.healthy("data");
    server.delete("leases", "storage", LEASE);
    fixture.awaitHealthy("data");
  }

  @Test
  void aReplicaIsNoLeaderWhileItsCallbackForTheLostLeaseRuns() {
    var wasLeader = new CompletableFuture<Boolean>();
    var snapshot = new CompletableFuture<ControllerSnapshot>();
    Runnable recordState =
        () -> {
          wasLeader.complete(fixture.monitor().isLeader());
          snapshot.complete(fixture.monitor().snapshot());
        };
    // The term itself ends only after the callback, or after this retry period.
    Duration retryPeriod = Duration.ofSeconds(1);
    var election =
        LeaderElection.in("storage")
            .withLeaseName(LEASE)
            .withTiming(NEVER.multipliedBy(2), NEVER, retryPeriod);
    fixture.configure(monitor -> monitor.leaderElection(election).onLeadershipLost(recordState));
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");

    Leases.giveToAnotherReplica(server, LEASE);

    eventually("the callback runs", snapshot::isDone);
    assertThat(wasLeader.join()).isFalse();
    assertThat(snapshot.join()).isEqualTo(ControllerSnapshot.EMPTY);
  }

  @Test
  void anExceptionAtTheStartOfATermStopsTheMonitor() {
    var bug = new IllegalStateException("in the user's options");
    fixture.setPollerOptions(poller -> {
      throw bug;
    });

    fixture.startWithoutWaiting();

    assertThat(fixture.awaitFailure()).hasRootCause(bug);
  }

  @Test
  void aLostTermClosesItsWatches() {
    Set<String> open = ConcurrentHashMap.newKeySet();
    KubernetesApi api = Clients.plain(server.url());
    fixture.setApi(
        new StreamInterceptor(
            api,
            path -> {
              var response = api.stream(path);
              if (!StreamInterceptor.isInformerWatch(path)) {
                return response;
              }
              open.add(path);
              var body =
                  new FilterInputStream(response.body()) {
                    @Override
                    public void close() throws IOException {
                      open.remove(path);
                      super.close();
                    }
                  };
              return new StreamingResponse(
                  200, Map.of(), body, response.abort(), /* isPinged= */ true);
            }));
    startAndAwaitFirstPoll();
    eventually("it watches PVCs and PVs", () -> open.size() == 2);

    Leases.giveToAnotherReplica(server, LEASE);

    eventually("both watches are closed", open::isEmpty);
  }

  /** The write lasts longer than the three seconds that the Lease waits for a stalled term. */
  @Test
  void theLeaseIsHeldUntilAWriteInFlightHasEnded() {
    var isWriting = new AtomicBoolean();
    var leaseAfterTheWrite = new CompletableFuture<String>();
    fixture.setApi(
        new StreamInterceptor(Clients.plain(server.url())) {
          @Override
          public ApiAnswer send(String method, String path, String type, String body)
              throws IOException, InterruptedException {
            if (method.equals("PATCH") && body.contains("DiskSlow")) {
              isWriting.set(true);
              Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(4));
              leaseAfterTheWrite.complete(lease());
            }
            return super.send(method, path, type, body);
          }
        });
    fixture.startWithoutWaiting();
    eventually("a write begins", isWriting::get);

    eventuallyReturns("the monitor closes", fixture.monitor()::close);

    assertThat(leaseAfterTheWrite.join()).contains("holderIdentity");
  }
}
