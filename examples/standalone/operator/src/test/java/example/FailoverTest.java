package example;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Calls the reconciler directly, so that no test waits in real time. */
@Timeout(600)
@ExtendWith(CsiHealthExtension.class)
class FailoverTest {
  private final Database database = new Database();
  @AutoClose private KubernetesClient client;
  @AutoClose private HealthWatcher watcher;
  private DatabaseReconciler reconciler;
  private FakeMonitor monitor;
  private ManualClock clock;

  @BeforeEach
  void start(InMemoryApiServer server, FakeCluster cluster, ManualClock clock) throws Exception {
    this.clock = clock;
    server.boundClaim("shop", "data-db", "disk", "vol-1");
    server.boundClaim("shop", "data-spare", "disk", "vol-2");
    server.runPod("shop", "spare", "node-2", "data-spare");
    server.labelPod("shop", "spare", Map.of(Manifests.LABEL, "spare"));
    setStandbyReady(server, "True");
    monitor = cluster.bindNewClaims().readyNewPods().monitor();
    client =
        new KubernetesClientBuilder()
            .withConfig(Config.fromKubeconfig(server.kubeconfig()))
            .build();
    watcher =
        HealthWatcher.builder(Fabric8.api(client))
            .trustHeartbeatsIn(FakeCluster.MONITOR_NAMESPACE)
            .clock(clock)
            .start();
    reconciler = new DatabaseReconciler(client, new StorageHealth(watcher), Duration.ofMinutes(1));
    database.getMetadata().setNamespace("shop");
    database.getMetadata().setName("db");
    database.getMetadata().setUid("uid-of-db");
    database.getMetadata().setGeneration(1L);
    database.setSpec(new Database.Spec("db", /* replaceAfterSeconds= */ null, "spare"));
    assertThat(servedAfterMinutes(1)).isEqualTo("db");
  }

  private static void setStandbyReady(InMemoryApiServer server, String status) {
    String patch =
        """
        {"status": {"conditions": [{"type": "Ready", "status": "%s"}]}}
        """;
    server.patchStatus("pods", "shop", "spare", patch.formatted(status));
  }

  /** Reconciles every 20 seconds, and returns the database that the Service then selects. */
  private String servedAfterMinutes(int minutes) throws Exception {
    watcher.awaitCaughtUp();
    for (int i = 0; i < minutes * 3; i++) {
      clock.advance(Duration.ofSeconds(20));
      watcher.awaitCaughtUp();
      reconciler.reconcile(database, /* context= */ null);
    }
    var service = client.services().inNamespace("shop").withName("db").get();
    return service.getSpec().getSelector().get(Manifests.LABEL);
  }

  @Test
  void aFailedVolumeFailsOverOnceAndIsThenReplaced(InMemoryApiServer server) throws Exception {
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(5)).isEqualTo("db");
    assertThat(servedAfterMinutes(1)).isEqualTo("spare");
    assertThat(servedAfterMinutes(4)).isEqualTo("spare");
    assertThat(server).hasEvent("shop", "db", "FailedOver").hasDeleted("pods", "shop", "db");
    assertThat(server).hasNoEvent("shop", "db", "FailoverBlocked");
    assertThat(server.requestCount("update", "services", "")).isOne();
  }

  @Test
  void aFaultOnThePodFailsOver(InMemoryApiServer server) throws Exception {
    var lost = new VolumeHealthCondition(INACCESSIBLE, "PathLost", "");
    server.setPodHealth("shop", "db", "data", clock.instant(), lost);
    assertThat(servedAfterMinutes(4)).isEqualTo("db");
    assertThat(servedAfterMinutes(1)).isEqualTo("spare");
  }

  @Test
  void aFaultOnTheCsiNodeFailsOver(InMemoryApiServer server) throws Exception {
    var noRoute = new StorageHealthCondition(STORAGE_UNREACHABLE, "NoRoute", "");
    server.setStorageHealth(server.pod("shop", "db").nodeName(), "disk", noRoute);
    assertThat(servedAfterMinutes(4)).isEqualTo("db");
    assertThat(servedAfterMinutes(1)).isEqualTo("spare");
  }

  @Test
  void aFaultThatADeadMonitorLeftDoesNotFailOver(InMemoryApiServer server) throws Exception {
    monitor.report("shop", "data-db", INACCESSIBLE, "Blip").kill();
    assertThat(servedAfterMinutes(7)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void aFaultThatNoCallConfirmsDoesNotFailOver(InMemoryApiServer server) throws Exception {
    monitor.report("shop", "data-db", INACCESSIBLE, "Blip").failCalls("shop", "data-db");
    assertThat(servedAfterMinutes(7)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void aStandbyOfUnknownHealthIsNotChosen(InMemoryApiServer server) throws Exception {
    monitor.failCalls("shop", "data-spare").report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(7)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void aStandbyWhoseStorageHasJustFailedIsNotChosen(InMemoryApiServer server) throws Exception {
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(4)).isEqualTo("db");
    var lost = new VolumeHealthCondition(INACCESSIBLE, "PathLost", "");
    String volume = server.pod("shop", "spare").volumes().getFirst().name();
    server.setPodHealth("shop", "spare", volume, clock.instant(), lost);
    assertThat(servedAfterMinutes(2)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void aDegradedStandbyTakesOver(InMemoryApiServer server) throws Exception {
    monitor.report("shop", "data-spare", DEGRADED, "Slow");
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(6)).isEqualTo("spare");
    assertThat(server).hasNoEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void aStandbyIsChosenOnlyOnceItIsReady(InMemoryApiServer server) throws Exception {
    setStandbyReady(server, "False");
    var lost = new VolumeHealthCondition(INACCESSIBLE, "PathLost", "");
    server.setPodHealth("shop", "db", "data", clock.instant(), lost);
    assertThat(servedAfterMinutes(5)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
    setStandbyReady(server, "True");
    assertThat(servedAfterMinutes(1)).isEqualTo("spare");
  }

  @Test
  void aStandbyOnALostNodeIsNotChosen(InMemoryApiServer server, FakeCluster cluster)
      throws Exception {
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(4)).isEqualTo("db");
    cluster.loseNode("node-2").sync();
    assertThat(servedAfterMinutes(2)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
    assertThat(server).hasEvent("shop", "db", "ReplacingVolume");
  }

  @Test
  void aTerminatingStandbyIsNotChosen(InMemoryApiServer server) throws Exception {
    String keepPod =
        """
        {"metadata": {"finalizers": ["example.com/slow-shutdown"]}}
        """;
    server.patch("pods", "shop", "spare", keepPod);
    server.delete("pods", "shop", "spare");
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(6)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void aStandbyWithoutAPodIsNotChosen(InMemoryApiServer server) throws Exception {
    server.delete("pods", "shop", "spare");
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(6)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked");
  }

  @Test
  void theReplacementWaitsForTheFailover(InMemoryApiServer server) throws Exception {
    server.failNext(
        99, ApiRequest.matching("update", "services", ""), Fault.status(403, "Forbidden"));
    monitor.report("shop", "data-db", INACCESSIBLE, "DiskFailure");
    assertThat(servedAfterMinutes(8)).isEqualTo("db");
    assertThat(server).hasEvent("shop", "db", "FailoverBlocked").hasDeletedNothing();
    server.clearFaults();
    assertThat(servedAfterMinutes(1)).isEqualTo("spare");
  }
}
