package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Which failures stop a StatefulSet, beside a health monitor with a heartbeat. */
@Timeout(600)
@ExtendWith(CsiHealthExtension.class)
class FailureCheckTest {
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
  private static final VolumeHealthCondition CORRUPT =
      new VolumeHealthCondition(DATA_LOSS, "Corrupt", "");

  private ManualClock clock;
  private KubernetesClient client;
  private Database database;
  private FakeMonitor monitor;
  private RunningScaler scaler;

  @BeforeEach
  void start(InMemoryApiServer server, FakeCluster cluster, ManualClock clock) {
    this.clock = clock;
    client = TestServer.client(server.kubeconfig());
    database = Database.create(client, "shop");
    database.createClaims();
    monitor = cluster.monitor();
    scaler =
        new RunningScaler(
            client, clock, "--act", "--heartbeat-namespace=" + FakeCluster.MONITOR_NAMESPACE);
  }

  @AfterEach
  void stop() {
    scaler.close();
    client.close();
  }

  @Test
  void aConfirmedFailureStopsTheSetWithoutAnEventForTheWait() {
    reportForMinutes(10, OFFLINE);
    assertReplicasAndEvents(2);
    runForMinutes(1);
    assertReplicasAndEvents(0, "ScaledDown");
  }

  @Test
  void aFaultThatADeadMonitorLeftStopsNothingUntilAMonitorConfirmsIt() {
    reportForMinutes(9, OFFLINE);
    monitor.kill();
    runForMinutes(5);
    assertReplicasAndEvents(2, "NotScalingDown");
    monitor.restart();
    runForMinutes(11);
    assertThat(database.replicas()).isZero();
  }

  @Test
  void aFaultThatNoCallConfirmsStopsNothing() {
    reportForMinutes(1, OFFLINE);
    monitor.failCalls("shop", "data-db-1");
    runForMinutes(12);
    assertReplicasAndEvents(2, "NotScalingDown");
  }

  /** The kubelet's report would end with the pod, and then nothing would clear the PVC's. */
  @Test
  void aPodsFaultDoesNotConfirmWhatADeadMonitorLeft(InMemoryApiServer server) {
    server.runPod("shop", "db-1", "node-1", "data-db-1");
    server.setPodHealth("shop", "db-1", "data-db-1", clock.instant(), OFFLINE);
    reportForMinutes(1, OFFLINE);
    monitor.kill();
    runForMinutes(12);
    assertReplicasAndEvents(2, "NotScalingDown");
  }

  @Test
  void aPodsOlderFaultDoesNotHideAConfirmedOneOnThePvc(InMemoryApiServer server) {
    server.runPod("shop", "db-1", "node-1", "data-db-1");
    server.setPodHealth("shop", "db-1", "data-db-1", clock.instant(), OFFLINE, CORRUPT);
    runForMinutes(11);
    assertReplicasAndEvents(2);
    reportForMinutes(11, OFFLINE);
    assertReplicasAndEvents(0, "ScaledDown");
  }

  /** Kubernetes' own sidecar stores a new transition time with each message. */
  @Test
  void aNewMessageDoesNotRestartTheTenMinutes(InMemoryApiServer server) {
    monitor.kill();
    restartWith("--act", "--trust-without-heartbeat=" + FakeCluster.DRIVER);
    for (int minutes = 0; minutes < 12; minutes += 4) {
      var offline = new VolumeHealthCondition(INACCESSIBLE, "Offline", minutes + " minutes");
      server.setHealth("shop", "data-db-1", clock.instant(), offline);
      runForMinutes(4);
    }
    assertReplicasAndEvents(0, "ScaledDown");
  }

  @Test
  void dataLossDoesNotShortenTheTenMinutes() {
    reportForMinutes(11, CORRUPT);
    reportForMinutes(9, CORRUPT, OFFLINE);
    assertReplicasAndEvents(2);
    runForMinutes(2);
    assertReplicasAndEvents(0, "ScaledDown");
    reportForMinutes(12, CORRUPT);
    assertReplicasAndEvents(2, "ScaledDown", "ScaledUp");
  }

  @Test
  void aHeartbeatInAnotherNamespaceStopsNothing() {
    restartWith("--act", "--heartbeat-namespace=elsewhere");
    reportForMinutes(11, OFFLINE);
    assertReplicasAndEvents(2, "NotScalingDown");
    assertThat(client.v1().events().inNamespace("shop").list().getItems())
        .anyMatch(event -> event.getMessage().contains("--heartbeat-namespace"));
  }

  @Test
  void aStoppedSetIsRestartedWithoutTrust() {
    reportForMinutes(11, OFFLINE);
    restartWith("--act", "--heartbeat-namespace=elsewhere");
    monitor.report("shop", "data-db-1", VolumeHealthReport.HEALTHY).kill();
    runForMinutes(1);
    assertReplicasAndEvents(2, "ScaledDown", "ScaledUp");
  }

  private void restartWith(String... flags) {
    scaler.close();
    scaler = new RunningScaler(client, clock, flags);
  }

  private void reportForMinutes(int minutes, VolumeHealthCondition... conditions) {
    monitor.report("shop", "data-db-1", VolumeHealthReport.of(conditions));
    runForMinutes(minutes);
  }

  private void runForMinutes(int minutes) {
    scaler.runFor(Duration.ofMinutes(minutes));
  }

  private void assertReplicasAndEvents(int replicas, String... events) {
    assertThat(database.replicas()).isEqualTo(replicas);
    assertThat(database.events()).containsExactlyInAnyOrder(events);
  }
}
