package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Condition;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StatusCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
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

/** A StatefulSet of three replicas, as an operator sees it. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class HealthWatcherTest {
  private static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));

  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T10:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final FakeCluster cluster =
      FakeCluster.on(server).runStatefulSets().bindNewClaims().readyNewPods();
  private final FakeMonitor monitor = cluster.monitor();
  private HealthWatcher watcher;

  @BeforeEach
  void start() throws Exception {
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db"},
         "spec": {"replicas": 3, "template": {"metadata": {"labels": {"app": "db"}}},
           "volumeClaimTemplates": [{"metadata": {"name": "data"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}}
        """);
    cluster.sync();
    watcher = builder(Clients.plain(server.url())).trustHeartbeatsIn("storage").start();
  }

  private HealthWatcher.Builder builder(KubernetesApi api) {
    return HealthWatcher.builder(api).clock(clock).logger(new RecordingLogger());
  }

  @AfterEach
  void close() {
    watcher.close();
    cluster.close();
    server.clearFaults();
    server.close();
  }

  private StatusCondition condition(StatusCondition previous) {
    return watcher.ofPods("shop", "app=db").toCondition("StorageHealthy", 7, previous);
  }

  private void awaitCondition(String status, String reason) {
    eventually(
        status + "/" + reason,
        () -> condition(null).status().equals(status) && condition(null).reason().equals(reason));
  }

  private Decision decide() {
    return watcher.mayReplace("shop", "data-db-0", POLICY);
  }

  private Decision awaitReason(Reason reason) {
    var last = new AtomicReference<Decision>();
    eventually(
        "a decision " + reason, () -> last.updateAndGet(unused -> decide()).reason() == reason);
    return last.get();
  }

  private void failForFiveMinutes() {
    monitor.report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
    awaitCondition("False", "DiskFailure");
    clock.advance(Duration.ofMinutes(5));
  }

  @Test
  void aFailureReachesTheListenerAndTheConditionWithItsTime() {
    var changed = new CopyOnWriteArrayList<String>();
    StatusCondition healthy = condition(null);
    assertThat(healthy.status()).isEqualTo("True");
    watcher.onChange(pod -> changed.add(pod.name() + " " + condition(null).reason()));

    Instant start = clock.advance(Duration.ofSeconds(10));
    monitor.report("shop", "data-db-1", DEGRADED, "Slow");
    eventually("a callback", () -> changed.contains("db-1 Slow"));
    assertThat(watcher.ofPods("shop", "app=db").since()).contains(start);
    StatusCondition degraded = condition(healthy);
    assertThat(degraded)
        .isEqualTo(
            new StatusCondition(
                "StorageHealthy",
                "False",
                7,
                start.toString(),
                "Slow",
                "pod db-1, volume data: Degraded/Slow"));

    clock.advance(Duration.ofSeconds(10));
    assertThat(condition(degraded)).isEqualTo(degraded);
    assertThat(watcher.ofPods("shop", "app=web").state()).isEqualTo(HealthState.NOT_REPORTED);
    assertThat(watcher.ofPods("bank", "").pods()).isEmpty();
  }

  @Test
  void faultsThatANodeReportsReachTheCondition() {
    server.setPodHealth(
        "shop",
        "db-0",
        "data",
        clock.instant(),
        new VolumeHealthCondition(DEGRADED, "PathDown", ""));
    awaitCondition("False", "PathDown");
    server.setStorageHealth(
        server.pod("shop", "db-2").nodeName(),
        FakeCluster.DRIVER,
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_UNREACHABLE, "NoRoute", "", null, null, null));
    awaitCondition("False", "NoRoute");
  }

  @Test
  void anUnreadableNodeReportCausesNoReplacementAndHidesNoFault() {
    server.patch(
        "persistentvolumeclaims",
        "shop",
        "data-db-0",
        "{\"metadata\": {\"annotations\": {\"csiaddons.openshift.io/volumehealth.uid\": \"{\"}}}");
    awaitCondition("Unknown", "UnreadableEntry");

    clock.advance(Duration.ofHours(1));
    var eager = ReplacementPolicy.after(Duration.ofMinutes(1), Set.of(DEGRADED, INACCESSIBLE));
    assertThat(watcher.mayReplace("shop", "data-db-0", eager).reason())
        .isEqualTo(Reason.NOT_FAILED);

    monitor.report("shop", "data-db-0", DEGRADED, "Slow");
    awaitCondition("False", "Slow");
  }

  @Test
  void nothingIsHealthyWithoutEvidence() throws Exception {
    var changed = new CopyOnWriteArrayList<String>();
    watcher.onChange(pod -> changed.add(condition(null).reason()));
    monitor.kill();
    clock.advance(Duration.ofMinutes(2));
    eventually("a callback without any event", () -> changed.contains("HealthStale"));
    monitor.restart();
    awaitCondition("True", "Healthy");

    watcher.close();
    assertThat(condition(null))
        .returns("Unknown", StatusCondition::status)
        .returns("WatchDown", StatusCondition::reason);
    watcher = builder(Clients.plain(server.url())).start();
    awaitCondition("Unknown", "NoHeartbeat");
  }

  @Test
  void aMomentOfStaleHealthIsNoTransition() {
    monitor.kill();
    server.patchStatus(
        "persistentvolumeclaims",
        "shop",
        "data-db-0",
        "{\"status\": {\"capacity\": {\"storage\": \"2Gi\"}}}");
    eventually(
        "it is seen",
        () -> watcher.claim("shop", "data-db-0").get().equals(server.claim("shop", "data-db-0")));
    assertThat(condition(null).status()).isEqualTo("True");
    clock.advance(Duration.ofSeconds(29));
    assertThat(condition(null).status()).isEqualTo("True");

    clock.advance(Duration.ofSeconds(1));
    assertThat(condition(null).reason()).isEqualTo("HealthStale");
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
    monitor.restart();
    assertThat(decide().message())
        .contains("found no working volume", "until 2026-03-01T10:15:00Z");
    clock.advance(Duration.ofMinutes(10));
    awaitReason(Reason.SAFE);
  }

  @Test
  void aReplicaMayHaveASecondVolumeThatNobodyMonitors() {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "backups"}, "spec": {"volumeName": "nfs"}}
        """);
    server.patchStatus(
        "persistentvolumeclaims", "shop", "backups", "{\"status\": {\"phase\": \"Bound\"}}");
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "nfs"},
         "spec": {"nfs": {"server": "nas", "path": "/"}, "claimRef": {"namespace": "shop", "name": "backups", "uid": "%s"}}}
        """
            .formatted(server.claim("shop", "backups").uid()));
    server.patchStatus("persistentvolumes", "", "nfs", "{\"status\": {\"phase\": \"Bound\"}}");
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "log"},
         "spec": {"replicas": 2, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}],
           "template": {"spec": {"volumes": [{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}]}}}}
        """);
    cluster.sync();
    monitor.report("shop", "data-log-0", INACCESSIBLE, "DiskFailure");
    Supplier<Decision> decide = () -> watcher.mayReplace("shop", "data-log-0", POLICY);
    eventually("it is seen", () -> decide.get().reason() == Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(5));
    eventually("it is safe", () -> decide.get().isSafe());
    clock.advance(Duration.ofHours(1)); // Any earlier, a stale volume would suggest an outage.
    monitor.failCalls("shop", "data-log-1");
    assertThat(decide.get().message())
        .endsWith("in pod log-1, no current heartbeat covers PVC data-log-1");
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, SAFE",
    "true, false, UNKNOWN_WORKLOAD",
    "false, true, UNKNOWN_WORKLOAD"
  })
  void aPodWithoutAnOwnerMayBeAStray(boolean isClaimOwned, boolean namesOwners, Reason expected) {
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
    var policy =
        (namesOwners ? POLICY.withReplicaOwners("Database"::equals) : POLICY).allowingOnlyCopy();
    Supplier<Reason> reason = () -> watcher.mayReplace("shop", "solo", policy).reason();
    eventually("it is seen", () -> reason.get() == Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(5));
    eventually("it is " + expected, () -> reason.get() == expected);
  }

  @Test
  void aGapInTheWatchOfPvcsStartsTheSettleTimeAgain() {
    failForFiveMinutes();
    awaitReason(Reason.SAFE);

    server.expireWatches();
    server.boundClaim("bank", "data", "other.example.com", "vol-1");

    assertThat(awaitReason(Reason.SETTLING).message()).contains("not watched");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aRelistIsNoticedOnEachClient(Clients.Kind kind) throws Exception {
    watcher.close();
    try (var client = Clients.open(kind, server.kubeconfig())) {
      watcher = builder(client.api()).trustHeartbeatsIn("storage").start();
      failForFiveMinutes();
      awaitReason(Reason.SAFE);
      server.expireWatches();
      server.boundClaim("bank", "data", "other.example.com", "vol-1");
      assertThat(awaitReason(Reason.SETTLING).message()).contains("not watched");
      clock.advance(Duration.ofMinutes(10));
      awaitReason(Reason.SAFE);
      watcher.close();
    }
  }

  @Test
  void aPvcThatIsDeletedDuringTheListBlocksNoReplacement() throws Exception {
    server.boundClaim("ci", "job", "other.example.com", "scratch");
    KubernetesApi api = Clients.plain(server.url());
    var deletes = new AtomicBoolean();
    var slowLists =
        new StreamInterceptor(
            api,
            path -> {
              var response = api.stream(path);
              if (path.contains("persistentvolumeclaims")
                  && !path.contains("watch=")
                  && deletes.getAndSet(false)) {
                server.delete("persistentvolumeclaims", "ci", "job");
                eventually("the watch is ahead", () -> watcher.claim("ci", "job").isEmpty());
              }
              return response;
            });
    watcher.close();
    watcher = builder(slowLists).trustHeartbeatsIn("storage").start();
    failForFiveMinutes();
    awaitReason(Reason.SAFE);

    deletes.set(true);
    assertThat(decide().reason()).isEqualTo(Reason.SAFE);
    assertThat(watcher.claim("ci", "job")).isEmpty();
  }

  @Test
  void aMissingHeartbeatOrPermissionCanBeWaived() {
    failForFiveMinutes();
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", "leases", ""),
        Fault.status(403, "Forbidden"));
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", "csinodes", ""),
        Fault.status(403, "Forbidden"));
    assertThat(decide().reason()).isEqualTo(Reason.NO_HEARTBEAT);
    ReplacementPolicy policy = POLICY.allowingMissingHeartbeat();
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

  @ParameterizedTest
  @ValueSource(strings = {"list", "watch"})
  void aMissingPermissionFailsTheStart(String verb) {
    server.failNext(
        1,
        ApiRequest.matching(verb, "csinodes", ""),
        Fault.status(403, "Forbidden").withMessage("cannot " + verb));
    assertThatThrownBy(builder(Clients.plain(server.url()))::start)
        .hasMessage("403 cannot " + verb)
        .asString()
        .endsWith(
            "403 cannot %s [GET /apis/storage.k8s.io/v1/csinodes%s]"
                .formatted(verb, verb.equals("watch") ? "?watch=true" : ""));
  }

  /** fabric8's mock server responds like this to a watch that is not a WebSocket. */
  @Test
  void aRejectedWatchWithoutAMessagePointsToTheInMemoryApiServer() {
    KubernetesApi real = Clients.plain(server.url());
    var mock =
        new StreamInterceptor(
            real,
            path ->
                path.contains("watch=true")
                    ? new KubernetesApi.StreamingResponse(
                        400,
                        Map.of(),
                        new ByteArrayInputStream("{}".getBytes(UTF_8)),
                        () -> {},
                        false)
                    : real.stream(path));
    assertThatThrownBy(builder(mock)::start)
        .hasMessageContainingAll("400", "mock server", "InMemoryApiServer")
        .asString()
        .endsWith("instead [GET /api/v1/persistentvolumes?watch=true]");
  }

  @Test
  void aConditionOfFabric8IsReplacedInPlace() {
    var ready = new Condition("2026-01-01T00:00:00Z", "", 1L, "Up", "True", "Ready");
    var old = new Condition("2026-01-02T00:00:00Z", "", 1L, "Old", "True", "StorageHealthy");
    WorkloadHealth health = watcher.ofPods("shop", "app=db");
    assertThat(Fabric8.withCondition(List.of(old, ready), "StorageHealthy", 2, health))
        .containsExactly(
            new Condition(
                "2026-01-02T00:00:00Z",
                "All volumes are healthy",
                2L,
                "Healthy",
                "True",
                "StorageHealthy"),
            ready);
    assertThat(Fabric8.withCondition(List.of(ready), "StorageHealthy", 2, health)).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"disk.example.com, disk.example.com", "'', ebs.csi.aws.com"})
  void anInTreeVolumeIsUnmonitoredButHasTheFaultsOfItsDriversBackend(
      String migratedTo, String driver) {
    server.create(
        """
      {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "old"},
       "spec": {"volumeName": "gp2"}, "status": {"phase": "Bound"}}
      """);
    server.create(
        """
      {"kind": "PersistentVolume", "metadata": {"name": "gp2", "annotations": {"pv.kubernetes.io/migrated-to": "%s"}},
       "spec": {"awsElasticBlockStore": {"volumeID": "1"}, "claimRef": {"namespace": "shop", "name": "old", "uid": "%s"}}, "status": {"phase": "Bound"}}
      """
            .formatted(migratedTo, server.claim("shop", "old").uid()));
    server.runPod("shop", "old", "old-node", "old");
    server.patch("pods", "shop", "old", "{\"metadata\": {\"labels\": {\"app\": \"db\"}}}");
    awaitCondition("Unknown", "NoHeartbeat");

    server.setStorageHealth(
        "old-node",
        driver,
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_UNREACHABLE, "NoRoute", "", null, null, null));
    awaitCondition("False", "NoRoute");
    clock.advance(Duration.ofMinutes(10));
    assertThat(watcher.mayReplace("shop", "old", POLICY).reason()).isEqualTo(Reason.NOT_FAILED);
  }
}
