package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.WatcherFixture.AFTER_FIVE_MINUTES;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StatusCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The status condition that a watcher derives for a StatefulSet of three replicas. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class WatcherConditionTest {
  private static final long GENERATION = 7;
  private static final StorageHealthCondition NO_ROUTE =
      new StorageHealthCondition(
          StorageHealthStatusType.STORAGE_UNREACHABLE,
          "NoRoute",
          "",
          /* accessMode= */ null,
          /* volumeMode= */ null,
          /* lastTransitionTime= */ null);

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

  private StatusCondition conditionAfter(StatusCondition previous) {
    return watcher.ofPods("shop", "app=db").toCondition("StorageHealthy", GENERATION, previous);
  }

  @Test
  void aFailureReachesTheListenerAndTheConditionWithItsTime() {
    var changed = new CopyOnWriteArrayList<String>();
    StatusCondition healthy = conditionAfter(/* previous= */ null);
    assertThat(healthy.status()).isEqualTo("True");
    watcher.onChange(pod -> changed.add(pod.name() + " " + fixture.condition().reason()));

    Instant start = clock.advance(Duration.ofSeconds(10));
    monitor.report("shop", "data-db-1", DEGRADED, "Slow");
    eventually("a callback", () -> changed.contains("db-1 Slow"));
    assertThat(watcher.ofPods("shop", "app=db").since()).contains(start);
    StatusCondition degraded = conditionAfter(healthy);
    assertThat(degraded)
        .isEqualTo(
            new StatusCondition(
                "StorageHealthy",
                "False",
                GENERATION,
                start.toString(),
                "Slow",
                "pod db-1, volume data: Degraded/Slow"));

    clock.advance(Duration.ofSeconds(10));
    assertThat(conditionAfter(degraded)).isEqualTo(degraded);
  }

  @Test
  void aSelectorThatMatchesNoPodHasNoHealth() {
    monitor.report("shop", "data-db-1", DEGRADED, "Slow");
    fixture.awaitCondition("False/Slow");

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
    fixture.awaitCondition("False/PathDown");
    server.setStorageHealth(server.pod("shop", "db-2").nodeName(), FakeCluster.DRIVER, NO_ROUTE);
    fixture.awaitCondition("False/NoRoute");
  }

  @Test
  void anUnreadableNodeReportCausesNoReplacementAndHidesNoFault() {
    // A report of CSI-Addons that is no JSON.
    server.patch(
        "persistentvolumeclaims",
        "shop",
        "data-db-0",
        "{\"metadata\": {\"annotations\": {\"csiaddons.openshift.io/volumehealth.uid\": \"{\"}}}");
    fixture.awaitCondition("Unknown/UnreadableEntry");

    clock.advance(Duration.ofHours(1));
    var eager = ReplacementPolicy.after(Duration.ofMinutes(1), Set.of(DEGRADED, INACCESSIBLE));
    assertThat(watcher.mayReplace("shop", "data-db-0", eager).reason())
        .isEqualTo(Reason.NOT_FAILED);

    monitor.report("shop", "data-db-0", DEGRADED, "Slow");
    fixture.awaitCondition("False/Slow");
  }

  @Test
  void nothingIsHealthyWithoutEvidence() throws Exception {
    var changed = new CopyOnWriteArrayList<String>();
    watcher.onChange(pod -> changed.add(fixture.condition().reason()));
    monitor.kill();
    clock.advance(Duration.ofMinutes(2));
    eventually("a callback without any event", () -> changed.contains("HealthStale"));
    monitor.restart();
    fixture.awaitCondition("True/Healthy");

    watcher.close();
    assertThat(fixture.condition())
        .returns("Unknown", StatusCondition::status)
        .returns("WatchDown", StatusCondition::reason);
    fixture.startWatcher(fixture.builder()); // It trusts the heartbeats of no namespace.
    fixture.awaitCondition("Unknown/NoHeartbeat");
  }

  @Test
  void aPvcThatNoHeartbeatCoversTurnsStaleOnlyAfterThirtySeconds() {
    monitor.kill();
    // Any change gives the PVC a version that the last heartbeat does not cover.
    server.patchStatus(
        "persistentvolumeclaims",
        "shop",
        "data-db-0",
        "{\"status\": {\"capacity\": {\"storage\": \"2Gi\"}}}");
    eventually(
        "it is seen",
        () -> watcher.claim("shop", "data-db-0").get().equals(server.claim("shop", "data-db-0")));
    assertThat(fixture.condition().status()).isEqualTo("True");
    clock.advance(Duration.ofSeconds(29));
    assertThat(fixture.condition().status()).isEqualTo("True");

    clock.advance(Duration.ofSeconds(1));
    assertThat(fixture.condition().reason()).isEqualTo("HealthStale");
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
    fixture.awaitCondition("Unknown/NoHeartbeat");

    server.setStorageHealth("old-node", driver, NO_ROUTE);
    fixture.awaitCondition("False/NoRoute");
    clock.advance(Duration.ofMinutes(10));
    assertThat(watcher.mayReplace("shop", "old", AFTER_FIVE_MINUTES).reason())
        .isEqualTo(Reason.NOT_FAILED);
  }
}
