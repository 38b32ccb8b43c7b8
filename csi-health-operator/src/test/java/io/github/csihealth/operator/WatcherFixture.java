package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.Lists;
import io.github.csihealth.model.StatusCondition;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A watcher of a fake cluster with a manual clock. Its workloads are in the namespace "shop". */
final class WatcherFixture implements AutoCloseable {
  /** Replaces a volume that has been inaccessible for five minutes. */
  static final ReplacementPolicy AFTER_FIVE_MINUTES =
      ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));

  /** Replaces a volume of {@link #addReplica} after ten minutes, even if it has no peer. */
  static final ReplacementPolicy AFTER_TEN_MINUTES =
      ReplacementPolicy.after(Duration.ofMinutes(10), Set.of(INACCESSIBLE))
          .withReplicaOwners("Database"::equals)
          .allowingOnlyCopy();

  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T10:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final FakeCluster cluster = FakeCluster.on(server);
  private final RecordingLogger log = new RecordingLogger();
  private HealthWatcher watcher;

  ManualClock clock() {
    return clock;
  }

  InMemoryApiServer server() {
    return server;
  }

  FakeCluster cluster() {
    return cluster;
  }

  RecordingLogger log() {
    return log;
  }

  HealthWatcher watcher() {
    return watcher;
  }

  HealthWatcher.Builder builder() {
    return builder(Clients.plain(server.url()));
  }

  HealthWatcher.Builder builder(KubernetesApi api) {
    return HealthWatcher.builder(api).clock(clock).logger(log);
  }

  /** Closes the previous watcher, if there is one. */
  HealthWatcher startWatcher(HealthWatcher.Builder builder) throws Exception {
    closeWatcher();
    watcher = builder.start();
    return watcher;
  }

  /** Starts the cluster's fake monitor, whose heartbeat is in the namespace "storage". */
  void startMonitor() {
    var unused = cluster.monitor();
  }

  HealthWatcher startMonitorAndWatcher() throws Exception {
    return startMonitorAndWatcher(builder());
  }

  /** The watcher trusts the monitor's heartbeat. */
  HealthWatcher startMonitorAndWatcher(HealthWatcher.Builder builder) throws Exception {
    startMonitor();
    return startWatcher(builder.trustHeartbeatsIn("storage"));
  }

  /** Runs the Ready pods NAME-0 to NAME-2, labeled app=NAME, on the PVCs data-NAME-0 to -2. */
  void runStatefulSet(String name) {
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "%1$s"},
         "spec": {"replicas": 3, "template": {"metadata": {"labels": {"app": "%1$s"}}},
           "volumeClaimTemplates": [{"metadata": {"name": "data"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}}
        """
            .formatted(name));
    cluster.runStatefulSets().bindNewClaims().readyNewPods();
  }

  void forbidListing(String resource) {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", resource, ""),
        Fault.status(403, "Forbidden"));
  }

  void addClaim(String namespace, String name) {
    Provisioned.createClaim(server, namespace, name, FakeCluster.DRIVER, namespace + "-" + name);
  }

  /** Adds a pod of the app "db", with the new PVC data-NAME and these others. */
  void addReplica(String name, String... otherClaims) {
    addClaim("shop", "data-" + name);
    addPod(name, "db", Lists.asList("data-" + name, otherClaims));
  }

  /**
   * Adds a Ready pod, labeled app=APP and owned by the Database APP. Its volumes are v0, v1 and so
   * on.
   */
  void addPod(String name, String app, List<String> claims) {
    List<String> volumes =
        IntStream.range(0, claims.size())
            .mapToObj(i ->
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

  void setPhase(String pod, String phase) {
    server.patchStatus(
        "pods",
        "shop",
        pod,
        """
        {"status": {"phase": "%s", "conditions": [{"type": "Ready", "status": "True"}]}}\
        """
            .formatted(phase));
  }

  /** The condition of the pods with the label app=db. */
  StatusCondition condition() {
    return conditionOf(watcher.ofPods("shop", "app=db"));
  }

  /** Waits until {@link #condition} has this status and reason, such as {@code True/Healthy}. */
  StatusCondition awaitCondition(String expected) {
    return awaitCondition(() -> watcher.ofPods("shop", "app=db"), expected);
  }

  StatusCondition awaitCondition(Supplier<WorkloadHealth> health, String expected) {
    eventually(
        expected,
        () -> {
          StatusCondition now = conditionOf(health.get());
          return (now.status() + "/" + now.reason()).equals(expected);
        });
    return conditionOf(health.get());
  }

  private static StatusCondition conditionOf(WorkloadHealth health) {
    return health.toCondition("StorageHealthy", /* generation= */ 1, /* previous= */ null);
  }

  void awaitPodIsGone(String pod) {
    eventually(pod + " is gone", () -> !watcher.ofPods("shop", "").pods().containsKey(pod));
  }

  Decision decide(String claim, ReplacementPolicy policy) {
    return watcher.mayReplace("shop", claim, policy);
  }

  Decision awaitDecision(String claim, ReplacementPolicy policy, Reason reason) {
    var last = new AtomicReference<Decision>();
    eventually(
        "a decision " + reason,
        () -> {
          last.set(decide(claim, policy));
          return last.get().reason() == reason;
        });
    return last.get();
  }

  /** Reports a failed disk, and passes the five minutes after which it is safe to replace. */
  void failUntilReplaceable(String claim) {
    cluster.monitor().report("shop", claim, INACCESSIBLE, "DiskFailure");
    awaitDecision(claim, AFTER_FIVE_MINUTES, Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(5));
    awaitDecision(claim, AFTER_FIVE_MINUTES, Reason.SAFE);
  }

  private void closeWatcher() {
    if (watcher != null) {
      watcher.close();
    }
  }

  @Override
  public void close() {
    closeWatcher();
    cluster.close();
    server.clearFaults();
    server.close();
  }
}
