package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.FilterInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a leader leaves behind, for each way in which its term can end. */
@Timeout(600)
class EndOfTermTest {
  private static final LeaderElection ELECTION =
      LeaderElection.in("storage").withLeaseName("lease");

  @AutoClose private final MonitorRig rig = new MonitorRig();

  private void compete(Duration leaseDuration) {
    rig.election =
        Optional.of(
            ELECTION.withTiming(
                leaseDuration, leaseDuration.minusMillis(1), Duration.ofMillis(20)));
    rig.claim("data", SLOW);
    rig.launch("");
  }

  private void lead(Duration leaseDuration) {
    compete(leaseDuration);
    rig.awaitHealth("data", "Degraded/DiskSlow");
    eventually("the heartbeat covers the PVC", this::isHeartbeatCovering);
  }

  private boolean isHeartbeatCovering() {
    return rig.server.list("leases").toString().matches("(?s).*claims-up-to\":\"\\d.*");
  }

  private String lease() {
    return rig.server.get("leases", "storage", "lease").orElseThrow();
  }

  @Test
  void aReplacedDriverStopsTheMonitorAndFreesTheLease() {
    lead(Duration.ofHours(1));

    rig.fake.named("other.example.com");

    assertThat(rig.end().reason()).isEqualTo(MonitorException.Reason.OTHER_DRIVER);
    assertThat(lease()).doesNotContain("holderIdentity");
  }

  @Test
  void closingWithdrawsTheHeartbeatAndFreesTheLease() {
    lead(Duration.ofHours(1));

    eventuallyReturns("the monitor closes", rig.monitor()::close);

    assertThat(rig.log.has("leaving 1 unhealthy PVCs")).isTrue();
    assertThat(lease()).doesNotContain("holderIdentity");
    eventually("the heartbeat is withdrawn", () -> !isHeartbeatCovering());
  }

  @Test
  void aLostLeaseEndsTheTermUntilItIsFreeAgain() {
    lead(Duration.ofHours(1));

    takeLease();
    eventually("the term has ended", () -> rig.log.has("leaving 1 unhealthy PVCs"));
    eventually("it stands by", () -> rig.monitor().readiness().message().endsWith("standing by"));
    assertThat(rig.monitor().isLeader()).isFalse();
    assertThat(lease()).contains("\"holderIdentity\":\"x\"");

    rig.fake.healthy("data");
    rig.server.delete("leases", "storage", "lease");
    rig.awaitHealth("data");
  }

  @Test
  void aLeaderWhoseDriverDoesNotRespondStaysOutOfTheElection() {
    lead(Duration.ofSeconds(1));

    rig.fake.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE);
    eventually(
        "it says why",
        () -> rig.monitor().readiness().message().startsWith("waiting for the driver"));
    eventually("it has yielded", () -> !rig.monitor().isLeader());
    int checks = rig.fake.calls(GET_PLUGIN_INFO);
    eventually("more checks", () -> rig.fake.calls(GET_PLUGIN_INFO) > checks + 6);
    assertThat(rig.monitor().isLeader()).isFalse();

    rig.fake.healthy("data").recover(GET_PLUGIN_INFO);
    rig.awaitHealth("data");
    eventually("it is ready", () -> rig.monitor().readiness().isOk());
  }

  @ParameterizedTest
  @EnumSource(names = {"INTERNAL", "UNKNOWN", "FAILED_PRECONDITION", "UNIMPLEMENTED"})
  void aDriverThatRespondsWithItsOwnErrorIsPolled(Status.Code code) {
    rig.fake.fail(GET_PLUGIN_INFO, code.toStatus());

    lead(Duration.ofHours(1));

    assertThat(rig.log.has("waiting for the driver")).isFalse();
  }

  @Test
  void anErrorOfTheChannelIsNoResponseOfTheDriver() {
    Status broken = Status.INTERNAL.withCause(new IOException("not HTTP/2"));
    ClientInterceptor failEachCall =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            throw broken.asRuntimeException();
          }
        };
    rig.source = CsiSource.of(ClientInterceptors.intercept(rig.fake.channel(), failEachCall));

    compete(Duration.ofSeconds(1));

    eventually("it is logged", () -> rig.log.has("WARNING waiting for the driver"));
  }

  @Test
  void aReplicaIsNoLeaderWhileItsCallbackForTheLostLeaseRuns() {
    var seen = new CompletableFuture<List<Object>>();
    rig.onLeadershipLost =
        () -> seen.complete(List.of(rig.monitor().isLeader(), rig.monitor().snapshot()));
    // The term itself ends only after the callback, or after this retry period.
    Duration retryPeriod = Duration.ofSeconds(1);
    rig.election = Optional.of(ELECTION.withTiming(NEVER.multipliedBy(2), NEVER, retryPeriod));
    rig.claim("data", SLOW);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");

    takeLease();

    eventually("the callback runs", seen::isDone);
    assertThat(seen.join()).containsExactly(false, ControllerSnapshot.EMPTY);
  }

  @Test
  void aReplicaWhoseDriverHasNeverRespondedSaysSo() {
    rig.fake.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE);

    compete(Duration.ofSeconds(1));

    eventually("it is logged", () -> rig.log.has("WARNING waiting for the driver"));
    assertThat(rig.monitor().readiness().message()).startsWith("waiting for the driver");
    assertThat(rig.server.list("leases")).isEmpty();
  }

  @Test
  void anExceptionAtTheStartOfATermStopsTheMonitor() {
    var bug = new IllegalStateException("in the user's options");
    rig.pollerOptions =
        poller -> {
          throw bug;
        };

    compete(Duration.ofHours(1));

    assertThat(rig.end()).hasRootCause(bug);
  }

  @Test
  void aLostTermClosesItsWatches() {
    Set<String> open = ConcurrentHashMap.newKeySet();
    KubernetesApi api = rig.api;
    rig.api =
        new StreamInterceptor(
            api,
            path -> {
              var response = api.stream(path);
              if (!path.contains("allowWatchBookmarks")) {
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
              return new StreamingResponse(200, Map.of(), body, response.abort(), true);
            });
    lead(Duration.ofHours(1));
    eventually("it watches PVCs and PVs", () -> open.size() == 2);

    takeLease();

    eventually("both watches are closed", open::isEmpty);
  }

  /** The write lasts longer than the three seconds that the Lease waits for a stalled term. */
  @Test
  void theLeaseIsHeldUntilAWriteInFlightHasEnded() {
    var isWriting = new AtomicBoolean();
    var leaseAfterTheWrite = new CompletableFuture<String>();
    KubernetesApi api = rig.api;
    rig.api =
        new StreamInterceptor(api, api::stream) {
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
        };
    compete(Duration.ofHours(1));
    eventually("a write begins", isWriting::get);

    eventuallyReturns("the monitor closes", rig.monitor()::close);

    assertThat(leaseAfterTheWrite.join()).contains("holderIdentity");
  }

  private void takeLease() {
    rig.server.patch("leases", "storage", "lease", "{\"spec\": {\"holderIdentity\": \"x\"}}");
  }
}
