package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.WatcherFixture.AFTER_FIVE_MINUTES;
import static io.github.csihealth.runtime.StreamInterceptor.isWatch;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.StreamInterceptor;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When {@link HealthWatcher#mayReplace} allows replacing a volume. The default workload is a
 * StatefulSet of three replicas.
 */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MayReplaceTest {
  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();
  private FakeMonitor monitor;
  private HealthWatcher watcher;

  @BeforeEach
  void start() throws Exception {
    fixture.runStatefulSet("db");
    monitor = cluster.monitor();
    watcher = fixture.startMonitorAndWatcher();
  }

  private Decision decide() {
    return fixture.decide("data-db-0", AFTER_FIVE_MINUTES);
  }

  private Decision awaitReason(Reason reason) {
    return fixture.awaitDecision("data-db-0", AFTER_FIVE_MINUTES, reason);
  }

  /** Forces a relist, which finds a change. */
  private void causeAGapInTheWatch() {
    server.expireWatches();
    server.boundClaim("bank", "data", "other.example.com", "vol-1");
  }

  @Test
  void aDecisionNamesItsPvcVersionAndReadsNothingUntilItIsDue() {
    monitor.report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
    Decision early = awaitReason(Reason.TOO_EARLY);
    server.clearRequests();
    clock.advance(Duration.ofMinutes(4));
    assertThat(decide().message()).isEqualTo(early.message());
    assertThat(decide().checkAgain().orElseThrow())
        .isCloseTo(Duration.ofMinutes(1), Duration.ofSeconds(1));
    assertThat(server.requests()).noneMatch(request -> request.verb().equals("list"));

    clock.advance(Duration.ofMinutes(1));
    Decision safe = awaitReason(Reason.SAFE);
    Claim claim = server.claim("shop", "data-db-0");
    assertThat(List.of(safe.claimUid(), safe.claimVersion()))
        .containsExactly(claim.uid(), claim.resourceVersion());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReplacementWaitsAfterAnOutageThatTheMonitorCouldNotReport(boolean wasMonitorDead) {
    monitor.report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
    awaitReason(Reason.TOO_EARLY);
    List<String> peers = List.of("data-db-1", "data-db-2");
    if (wasMonitorDead) {
      monitor.kill();
    }
    peers.forEach(peer -> monitor.failCalls("shop", peer));
    clock.advance(Duration.ofMinutes(5));
    peers.forEach(peer -> monitor.report("shop", peer, VolumeHealthReport.HEALTHY));
    monitor.restart(); // A monitor that is still running just polls.
    assertThat(decide().message())
        .as("the clock began at 10:00, the outage ended at 10:05, and the settle time is 10 min")
        .contains("found no working volume", "until 2026-03-01T10:15:00Z");
    clock.advance(Duration.ofMinutes(10));
    awaitReason(Reason.SAFE);
  }

  @Test
  void aReplicaMayHaveASecondVolumeThatNobodyMonitors() {
    Provisioned.createNfsClaim(server, "backups");
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "log"},
         "spec": {"replicas": 2, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}],
           "template": {"spec": {"volumes": [{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}]}}}}
        """);
    cluster.sync();
    monitor.report("shop", "data-log-0", INACCESSIBLE, "DiskFailure");
    fixture.awaitDecision("data-log-0", AFTER_FIVE_MINUTES, Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(5));
    fixture.awaitDecision("data-log-0", AFTER_FIVE_MINUTES, Reason.SAFE);
    // The peer's monitored volume still needs a heartbeat. Wait first, because a volume that turns
    // stale within an hour of the failure would count as a sign of an outage.
    clock.advance(Duration.ofHours(1));
    monitor.failCalls("shop", "data-log-1");
    assertThat(fixture.decide("data-log-0", AFTER_FIVE_MINUTES).message())
        .endsWith("in pod log-1, no current heartbeat covers PVC data-log-1");
  }

  /** An owner is expected if the PVC has one, or if the policy names kinds of owners. */
  @ParameterizedTest
  @CsvSource({
    // isClaimOwned, policyNamesOwners, expected
    "false, false, SAFE",
    "true, false, UNKNOWN_WORKLOAD",
    "false, true, UNKNOWN_WORKLOAD"
  })
  void aPodWithoutAnOwnerIsAnUnknownWorkloadIfAnOwnerIsExpected(
      boolean isClaimOwned, boolean policyNamesOwners, Reason expected) {
    String owner =
        "{\"apiVersion\": \"example.com/v1\", \"kind\": \"Database\", \"name\": \"db\", \"uid\": \"u\"}";
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "solo", "ownerReferences": [%s]}, "spec": {}}
        """
            .formatted(isClaimOwned ? owner : ""));
    cluster.sync();
    server.runPod("shop", "solo", "node-1", "solo");
    monitor.report("shop", "solo", INACCESSIBLE, "DiskFailure");
    ReplacementPolicy policy = AFTER_FIVE_MINUTES.allowingOnlyCopy();
    if (policyNamesOwners) {
      policy = policy.withReplicaOwners("Database"::equals);
    }
    fixture.awaitDecision("solo", policy, Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(5));
    fixture.awaitDecision("solo", policy, expected);
  }

  @Test
  void aGapInTheWatchOfPvcsStartsTheSettleTimeAgain() {
    fixture.failUntilReplaceable("data-db-0");

    causeAGapInTheWatch();

    assertThat(awaitReason(Reason.SETTLING).message()).contains("not watched");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aRelistIsNoticedOnEachClient(Clients.Kind kind) throws Exception {
    try (var client = Clients.open(kind, server.kubeconfig())) {
      watcher = fixture.startMonitorAndWatcher(fixture.builder(client.api()));
      fixture.failUntilReplaceable("data-db-0");
      causeAGapInTheWatch();
      assertThat(awaitReason(Reason.SETTLING).message()).contains("not watched");
      clock.advance(Duration.ofMinutes(10)); // The settle time.
      awaitReason(Reason.SAFE);
      watcher.close();
    }
  }

  @Test
  void aPvcThatIsDeletedDuringTheListBlocksNoReplacement() throws Exception {
    server.boundClaim("ci", "job", "other.example.com", "scratch");
    KubernetesApi api = Clients.plain(server.url());
    var deletesDuringNextList = new AtomicBoolean();
    var slowLists =
        new StreamInterceptor(
            api,
            path -> {
              var response = api.stream(path);
              if (path.contains("persistentvolumeclaims")
                  && !isWatch(path)
                  && deletesDuringNextList.getAndSet(false)) {
                server.delete("persistentvolumeclaims", "ci", "job");
                eventually("the watch is ahead", () -> watcher.claim("ci", "job").isEmpty());
              }
              return response;
            });
    watcher = fixture.startMonitorAndWatcher(fixture.builder(slowLists));
    fixture.failUntilReplaceable("data-db-0");

    deletesDuringNextList.set(true);
    assertThat(decide().reason()).isEqualTo(Reason.SAFE);
    assertThat(watcher.claim("ci", "job")).isEmpty();
  }

  @Test
  void aMissingHeartbeatOrPermissionCanBeWaived() {
    fixture.failUntilReplaceable("data-db-0");
    fixture.forbidListing("leases");
    fixture.forbidListing("csinodes");
    assertThat(decide().reason()).isEqualTo(Reason.NO_HEARTBEAT);
    ReplacementPolicy policy = AFTER_FIVE_MINUTES.allowingMissingHeartbeat();
    server.clearRequests();
    assertThat(watcher.mayReplace("shop", "data-db-0", policy).reason())
        .isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("list"))
        .extracting(ApiRequest::resource)
        .as("no list after the forbidden one")
        .containsExactly("leases", "pods", "statefulsets", "poddisruptionbudgets", "csinodes");
    assertThat(watcher.mayReplace("shop", "data-db-0", policy.allowingForbiddenCsiNodes()).isSafe())
        .isTrue();
  }

  @Test
  void noDecisionCausesARequestDuringARelist() {
    monitor.report("shop", "data-db-0", INACCESSIBLE, "Gone");
    awaitReason(Reason.TOO_EARLY);
    server.failNext(1, ApiRequest.matching("list", "persistentvolumeclaims", ""), Fault.hang());
    server.expireWatches();
    eventually("the list hangs", () -> server.unusedFaults().isEmpty());
    server.clearRequests();
    assertThat(decide().reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(watcher.mayReplace("shop", "data-db-1", AFTER_FIVE_MINUTES).reason())
        .isEqualTo(Reason.NOT_FAILED);
    assertThat(server.requests())
        .noneMatch(request -> request.resource().matches("statefulsets|persistentvolumeclaims"));
  }
}
