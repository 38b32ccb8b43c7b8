package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.StatusCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.PodOwner;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.FaultInjector.Callback;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which PVCs a watcher counts, what it trusts, and how it fails. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class WatcherScopeTest {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(10), Set.of(INACCESSIBLE))
          .withReplicaOwners("Database"::equals)
          .allowingOnlyCopy();

  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T10:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final FakeCluster cluster = FakeCluster.on(server);
  private final Gateway gateway = new Gateway(server.url());
  private final FaultInjector faults = new FaultInjector();
  private HealthWatcher watcher;

  @AfterEach
  void close() {
    faults.repair();
    if (watcher != null) {
      watcher.close();
    }
    cluster.close();
    server.clearFaults();
    server.close();
  }

  private void start(UnaryOperator<HealthWatcher.Builder> options) throws Exception {
    if (watcher != null) {
      watcher.close();
    }
    var builder = HealthWatcher.builder(gateway).clock(clock);
    watcher = options.apply(builder.logger(faults.logger())).start();
  }

  private void startWithMonitor(UnaryOperator<HealthWatcher.Builder> options) throws Exception {
    cluster.monitor();
    start(builder -> options.apply(builder.trustHeartbeatsIn("storage")));
  }

  private void claim(String namespace, String name) {
    Provisioned.createClaim(server, namespace, name, FakeCluster.DRIVER, namespace + "-" + name);
  }

  /** A Ready pod of the database, with the new PVC data-NAME and these others. */
  private void replica(String name, String... otherClaims) {
    claim("shop", "data-" + name);
    pod(name, "db", Stream.concat(Stream.of("data-" + name), Stream.of(otherClaims)).toList());
  }

  private void pod(String name, String app, List<String> claims) {
    List<String> volumes =
        IntStream.range(0, claims.size())
            .mapToObj(
                i ->
                    "{\"name\": \"v%s\", \"persistentVolumeClaim\": {\"claimName\": \"%s\"}}"
                        .formatted(i, claims.get(i)))
            .toList();
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%s", "labels": {"app": "%s"}, "ownerReferences":
           [{"apiVersion": "example.com/v1", "kind": "Database", "name": "%2$s", "uid": "u", "controller": true}]},
         "spec": {"nodeName": "node-of-%1$s", "volumes": %3$s}}
        """
            .formatted(name, app, volumes));
    setPhase(name, "Running");
  }

  private void setPhase(String pod, String phase) {
    server.patchStatus(
        "pods",
        "shop",
        pod,
        """
        {"status": {"phase": "%s", "conditions": [{"type": "Ready", "status": "True"}]}}"""
            .formatted(phase));
  }

  private void label(String claim) {
    server.patch(CLAIMS, "shop", claim, "{\"metadata\": {\"labels\": {\"app\": \"db\"}}}");
  }

  private static StatusCondition await(Supplier<WorkloadHealth> health, String expected) {
    Supplier<StatusCondition> condition = () -> health.get().toCondition("StorageHealthy", 1, null);
    eventually(
        expected,
        () -> {
          StatusCondition now = condition.get();
          return (now.status() + "/" + now.reason()).equals(expected);
        });
    return condition.get();
  }

  private StatusCondition awaitPods(String expected) {
    return await(() -> watcher.ofPods("shop", "app=db"), expected);
  }

  private void awaitGone(String pod) {
    eventually(pod + " is gone", () -> !watcher.ofPods("shop", "").pods().containsKey(pod));
  }

  private Decision decide() {
    return watcher.mayReplace("shop", "data-db-0", POLICY);
  }

  private void awaitReason(Reason reason) {
    eventually("a decision " + reason, () -> decide().reason() == reason);
  }

  private void forbid(String resource) {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", resource, ""),
        Fault.status(403, "Forbidden"));
  }

  // ---- The PVCs of a workload

  @ParameterizedTest
  @ValueSource(strings = {"evicted", "deleted", "evicted before the start"})
  void theFaultOfAPvcCountsWithoutItsPodAndReachesItsOwner(String how) throws Exception {
    replica("db-0");
    replica("db-1");
    startWithMonitor(builder -> builder);
    if (how.equals("deleted")) {
      server.delete("pods", "shop", "db-1");
    } else {
      setPhase("db-1", "Failed");
    }
    if (how.endsWith("start")) {
      startWithMonitor(builder -> builder);
    }
    awaitGone("db-1");
    awaitPods("True/Healthy");
    var owners = new CopyOnWriteArrayList<PodOwner>();
    watcher.onOwnerChange(
        owner -> {
          if (watcher.ofPods("shop", "app=db").pods().containsKey("pvc/data-db-1")) {
            owners.add(owner);
          }
        });

    cluster.monitor().report("shop", "data-db-1", DATA_LOSS, "Corrupt");
    assertThat(awaitPods("False/Corrupt").message()).isEqualTo("PVC data-db-1: DataLoss/Corrupt");
    eventually("a callback", () -> owners.contains(new PodOwner("Database", "shop", "db", "u")));
    assertThat(watcher.ofPods("shop", "app=web").pods()).isEmpty();
    Provisioned.deleteClaim(server, "shop", "data-db-1");
    awaitPods("True/Healthy");
  }

  @Test
  void aPodThatReturnsWithAnotherPvcLeavesTheOldOneBehind() throws Exception {
    replica("db-0");
    claim("shop", "new");
    startWithMonitor(builder -> builder);
    cluster.monitor().report("shop", "data-db-0", DATA_LOSS, "Corrupt");
    awaitPods("False/Corrupt");
    server.delete("pods", "shop", "db-0");
    pod("db-0", "db", List.of("new"));
    awaitPods("True/Healthy");
  }

  @Test
  void aLabeledPvcCountsEvenIfItsPodWasNeverSeen() throws Exception {
    replica("db-0");
    claim("shop", "data-db-1");
    label("data-db-1");
    claim("shop", "of-web");
    pod("rescue", "web", List.of("data-db-1", "of-web"));
    startWithMonitor(builder -> builder);
    cluster.monitor().report("shop", "of-web", DATA_LOSS, "NotOurs");
    await(() -> watcher.ofPods("shop", "app=web"), "False/NotOurs");
    await(() -> watcher.ofPods("shop", "app!=web"), "True/Healthy");
    cluster.monitor().report("shop", "data-db-1", DEGRADED, "Slow");
    awaitPods("False/Slow");
  }

  @Test
  void onlyThePodsOfThePodSelectorAreWatched() throws Exception {
    claim("shop", "of-web");
    pod("web-0", "web", List.of("of-web"));
    replica("db-0");
    startWithMonitor(builder -> builder.podSelector("app=db"));

    pod("web-1", "web", List.of("of-web"));
    replica("db-1");

    eventually("db-1 is seen", () -> watcher.ofPods("shop", "").pods().containsKey("db-1"));
    assertThat(watcher.ofPods("shop", "").pods().keySet())
        .contains("db-0")
        .doesNotContain("web-0", "web-1");
  }

  @Test
  void pvcsCanBeSelectedByLabel() throws Exception {
    claim("shop", "scratch");
    claim("shop", "spare");
    replica("db-0", "scratch");
    label("data-db-0");
    label("spare");
    startWithMonitor(builder -> builder);
    Supplier<WorkloadHealth> selected = () -> watcher.ofClaims("shop", "app=db");
    cluster.monitor().report("shop", "scratch", DATA_LOSS, "Corrupt");
    awaitPods("False/Corrupt");
    await(selected, "True/Healthy");
    assertThat(selected.get().pods()).containsOnlyKeys("db-0", "pvc/spare");

    cluster.monitor().failCalls("shop", "spare");
    eventually(
        "it is stale",
        () -> {
          clock.advance(Duration.ofSeconds(31));
          return selected.get().worst().isPresent();
        });
    await(selected, "Unknown/HealthStale");
    var pathDown = new VolumeHealthCondition(DEGRADED, "PathDown", "");
    server.setPodHealth("shop", "db-0", "v0", clock.instant(), pathDown);
    await(selected, "False/PathDown");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "nfs.csi.k8s.io"})
  void volumesThatNothingMonitorsCanBeLeftOut(String driver) throws Exception {
    if (driver.isEmpty()) {
      bindNfs("backups");
    } else {
      server.boundClaim("shop", "backups", driver, "export");
    }
    replica("db-0", "backups");
    pod("backup", "backup", List.of("backups"));
    start(builder -> builder.trustWithoutHeartbeat(FakeCluster.DRIVER));
    awaitPods("Unknown/NoHeartbeat");

    String[] named = driver.isEmpty() ? new String[0] : new String[] {driver};
    start(builder -> builder.trustWithoutHeartbeat(FakeCluster.DRIVER).ignoreUnmonitored(named));
    awaitPods("True/Healthy");
    await(() -> watcher.ofPods("shop", "app=backup"), "Unknown/NoVolumes");
    var stale = new VolumeHealthCondition(INACCESSIBLE, "StaleMount", "");
    server.setPodHealth("shop", "db-0", "v1", clock.instant(), stale);
    awaitPods("False/StaleMount");
  }

  private void bindNfs(String name) {
    String bound = "{\"status\": {\"phase\": \"Bound\"}}";
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "%s"}, "spec": {"volumeName": "nfs"}}"""
            .formatted(name));
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "nfs"},
         "spec": {"nfs": {"server": "nas", "path": "/"}, "claimRef": {"namespace": "shop", "name": "%s", "uid": "%s"}}}"""
            .formatted(name, server.claim("shop", name).uid()));
    server.patchStatus(CLAIMS, "shop", name, bound);
    server.patchStatus("persistentvolumes", "", "nfs", bound);
  }

  // ---- Upstream's sidecar

  @Test
  void healthWithoutAHeartbeatIsTrustedOnRequestAndKeepsItsAge() throws Exception {
    replica("db-0");
    start(builder -> builder.trustWithoutHeartbeat("other.example.com"));
    awaitPods("Unknown/NoHeartbeat");
    start(builder -> builder.trustWithoutHeartbeat(FakeCluster.DRIVER));
    awaitPods("True/Healthy");

    Instant start = clock.advance(Duration.ofMinutes(1));
    for (int minutes = 0; minutes < 10; minutes += 5) {
      String message = "offline for " + minutes + " minutes";
      var offline = new VolumeHealthCondition(INACCESSIBLE, "Offline", message);
      server.setHealth("shop", "data-db-0", clock.instant(), offline);
      eventually(message, () -> awaitPods("False/Offline").message().endsWith(message));
      assertThat(decide().reason()).isEqualTo(Reason.TOO_EARLY);
      clock.advance(Duration.ofMinutes(5));
    }
    assertThat(watcher.ofPods("shop", "app=db").since()).contains(start);
    awaitReason(Reason.SAFE);
    server.delete("pods", "shop", "db-0");
    awaitGone("db-0");
    assertThat(watcher.ofPods("shop", "app=db").since()).contains(start);
  }

  @Test
  void aStaleHeartbeatCountsEvenForATrustedDriver() throws Exception {
    replica("db-0");
    startWithMonitor(builder -> builder.trustWithoutHeartbeat(FakeCluster.DRIVER));
    cluster.monitor().kill();
    clock.advance(Duration.ofMinutes(2));
    awaitPods("Unknown/HealthStale");
  }

  // ---- Namespaces

  @Test
  void aWatcherOfSomeNamespacesReadsNoOtherAndAsksTheMonitorAboutThem() throws Exception {
    replica("db-0");
    claim("bank", "hidden");
    startWithMonitor(builder -> builder.inNamespaces("shop", "empty"));
    awaitPods("True/Healthy");
    cluster.monitor().report("bank", "hidden", INACCESSIBLE, "ArrayDown");
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "ArrayDown");
    awaitReason(Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(10));
    awaitReason(Reason.OUTAGE);

    cluster.monitor().report("bank", "hidden", VolumeHealthReport.HEALTHY);
    clock.advance(Duration.ofSeconds(30));
    awaitReason(Reason.SETTLING);
    clock.advance(Duration.ofMinutes(10));
    awaitReason(Reason.SAFE);
    assertThat(server.requests())
        .filteredOn(request -> request.verb().matches("list|watch"))
        .filteredOn(request -> !request.resource().matches("persistentvolumes|csinodes"))
        .extracting(ApiRequest::namespace)
        .containsOnly("shop", "empty", "storage");
  }

  @Test
  void theFirstListsOfSeveralNamespacesAreNoGap() throws Exception {
    replica("db-0");
    claim("bank", "witness");
    start(
        builder ->
            builder
                .inNamespaces("shop", "bank")
                .trustWithoutHeartbeat(FakeCluster.DRIVER)
                .settleTime(Duration.ofHours(1)));
    Instant now = clock.advance(Duration.ofMinutes(2));
    server.setHealth("shop", "data-db-0", now, new VolumeHealthCondition(INACCESSIBLE, "Gone", ""));
    awaitReason(Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(10));
    awaitReason(Reason.SAFE);
  }

  @Test
  void withoutClusterWidePermissionsThereIsAConditionButNoReplacement() throws Exception {
    replica("db-0");
    server.patch(CLAIMS, "shop", "data-db-0", "{\"metadata\": {\"annotations\": null}}");
    forbid("persistentvolumes");
    forbid("csinodes");
    assertThatThrownBy(() -> startWithMonitor(builder -> builder)).hasMessageStartingWith("403");
    startWithMonitor(builder -> builder.inNamespaces("shop"));
    assertThat(faults.log().has("so no volume can be replaced")).isTrue();
    assertThat(faults.log().has("so a condition misses the faults")).isTrue();
    assertThat(watcher.readiness().isOk()).isTrue();
    awaitPods("Unknown/DriverUnknown");

    server.patch(
        CLAIMS,
        "shop",
        "data-db-0",
        """
        {"metadata": {"annotations": {"volume.kubernetes.io/storage-provisioner": "disk.example.com"}}}""");
    eventually(
        "the heartbeat covers the change",
        () -> {
          clock.advance(Duration.ofSeconds(5));
          return watcher.ofPods("shop", "app=db").worst().isEmpty();
        });
    assertThat(decide().reason()).isEqualTo(Reason.NOT_FAILED);
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "Gone");
    awaitPods("False/Gone");
    assertThat(decide().message()).startsWith("RBAC does not allow watching the PersistentVolumes");
  }

  @Test
  void aQueryAboutAnotherNamespaceIsRejected() throws Exception {
    start(builder -> builder.inNamespaces("bank"));
    for (ThrowingCallable query :
        List.<ThrowingCallable>of(
            this::decide,
            () -> watcher.ofPods("shop", ""),
            () -> watcher.ofClaims("shop", ""),
            () -> VolumeReplacer.on(watcher).reconcile("shop", "data", POLICY))) {
      assertThatIllegalArgumentException()
          .isThrownBy(query)
          .withMessageStartingWith("namespace \"shop\" is not watched");
    }
  }

  @Test
  void noDecisionCausesARequestDuringARelist() throws Exception {
    replica("db-0");
    claim("shop", "healthy");
    startWithMonitor(builder -> builder);
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "Gone");
    awaitReason(Reason.TOO_EARLY);
    server.failNext(1, ApiRequest.matching("list", CLAIMS, ""), Fault.hang());
    server.expireWatches();
    eventually("the list hangs", () -> server.unusedFaults().isEmpty());
    server.clearRequests();
    assertThat(decide().reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(watcher.mayReplace("shop", "healthy", POLICY).reason()).isEqualTo(Reason.NOT_FAILED);
    assertThat(server.requests())
        .noneMatch(request -> request.resource().matches("statefulsets|" + CLAIMS));
  }

  // ---- Probes

  @ParameterizedTest
  @EnumSource(names = {"POD_LISTENER", "OWNER_LISTENER", "CLAIM_LISTENER"})
  @Tag("slow")
  void aListenerThatThrowsStopsNothingAndOneThatHangsFailsTheProbes(Place listener)
      throws Exception {
    replica("db-0");
    startWithMonitor(builder -> builder.stallTimeout(Duration.ofSeconds(1)));
    watcher.onChange(pod -> faults.reach(Callback.POD_LISTENER));
    watcher.onOwnerChange(owner -> faults.reach(Callback.OWNER_LISTENER));
    watcher.onClaimChange(claim -> faults.reach(Callback.CLAIM_LISTENER));
    for (Kind kind : List.of(Kind.EXCEPTION, Kind.ERROR, Kind.HANG)) {
      faults.inject(listener, kind);
      cluster.monitor().report("shop", "data-db-0", DEGRADED, kind.name());
      faults.awaitHit();
    }
    eventually("it says so", () -> watcher.liveness().message().contains("a listener"));
    assertThat(watcher.readiness().isOk()).isFalse();
    assertThat(faults.log().has("a listener of the health watcher failed")).isTrue();
    faults.repair();
    eventually("it is ready", () -> watcher.readiness().isOk());
    watcher.close();
    assertThat(watcher.liveness()).isEqualTo(new ProbeResult(false, "stopped"));
  }

  @Test
  void watchesThatOpenOnlyToFailEndTheLiveness() throws Exception {
    String error = "{\"type\": \"ERROR\", \"object\": {\"code\": 500, \"message\": \"no\"}}";
    gateway.respondTo(Gateway.INFORMER_WATCHES, 200, error);
    start(builder -> builder.stallTimeout(Duration.ofSeconds(1)));
    eventually("it says so", () -> watcher.liveness().message().endsWith("watched: 500 no"));
  }

  @Test
  void eachNamespaceAndEachTrustedNamespaceIsWatched() throws Exception {
    start(builder -> builder.inNamespaces("shop", "bank").trustHeartbeatsIn("storage", "spare"));

    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("list") && !request.namespace().isEmpty())
        .extracting(request -> request.resource() + " in " + request.namespace())
        .containsOnly(
            "persistentvolumeclaims in shop",
            "persistentvolumeclaims in bank",
            "pods in shop",
            "pods in bank",
            "leases in storage",
            "leases in spare");
  }
}
