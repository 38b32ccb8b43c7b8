package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which PVCs a watcher counts toward a workload's condition. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class WorkloadClaimsTest {
  enum PodLoss {
    EVICTED,
    DELETED,
    EVICTED_BEFORE_THE_WATCHER_STARTS
  }

  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();

  private void labelAsDb(String claim) {
    server.patch(
        "persistentvolumeclaims", "shop", claim, "{\"metadata\": {\"labels\": {\"app\": \"db\"}}}");
  }

  @ParameterizedTest
  @EnumSource
  void theFaultOfAPvcCountsWithoutItsPodAndReachesItsOwner(PodLoss loss) throws Exception {
    fixture.addReplica("db-0");
    fixture.addReplica("db-1");
    fixture.startMonitorAndWatcher();
    if (loss == PodLoss.DELETED) {
      server.delete("pods", "shop", "db-1");
    } else {
      fixture.setPhase("db-1", "Failed");
    }
    if (loss == PodLoss.EVICTED_BEFORE_THE_WATCHER_STARTS) {
      fixture.startMonitorAndWatcher();
    }
    fixture.awaitPodIsGone("db-1");
    fixture.awaitCondition("True/Healthy");
    var owners = new CopyOnWriteArrayList<PodOwner>();
    HealthWatcher watcher = fixture.watcher();
    watcher.onOwnerChange(owner -> {
      // Count a callback only if it can already see the fault.
      if (watcher.ofPods("shop", "app=db").unusedClaims().containsKey("data-db-1")) {
        owners.add(owner);
      }
    });

    cluster.monitor().report("shop", "data-db-1", DATA_LOSS, "Corrupt");
    assertThat(fixture.awaitCondition("False/Corrupt").message())
        .isEqualTo("PVC data-db-1: DataLoss/Corrupt");
    eventually(
        "a callback",
        () -> owners.contains(new PodOwner("Database", "shop", "db", /* uid= */ "u")));
    assertThat(watcher.ofPods("shop", "app=web").pods()).isEmpty();
    assertThat(watcher.ofPods("shop", "app=web").unusedClaims()).isEmpty();
    Provisioned.deleteClaim(server, "shop", "data-db-1");
    fixture.awaitCondition("True/Healthy");
  }

  @Test
  void aPodThatReturnsWithAnotherPvcLeavesTheOldOneBehind() throws Exception {
    fixture.addReplica("db-0");
    fixture.addClaim("shop", "new");
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", "data-db-0", DATA_LOSS, "Corrupt");
    fixture.awaitCondition("False/Corrupt");
    server.delete("pods", "shop", "db-0");
    fixture.addPod("db-0", "db", List.of("new"));
    fixture.awaitCondition("True/Healthy");
  }

  @Test
  void aLabeledPvcCountsEvenIfItsPodWasNeverSeen() throws Exception {
    fixture.addReplica("db-0");
    fixture.addClaim("shop", "data-db-1");
    labelAsDb("data-db-1");
    // A pod of another app mounts the labeled PVC. Its other PVC must count only for that app.
    fixture.addClaim("shop", "of-web");
    fixture.addPod("rescue", "web", List.of("data-db-1", "of-web"));
    fixture.startMonitorAndWatcher();
    cluster.monitor().report("shop", "of-web", DATA_LOSS, "NotOurs");
    fixture.awaitCondition(() -> fixture.watcher().ofPods("shop", "app=web"), "False/NotOurs");
    // This selector also matches the unlabeled "of-web", but that belongs to a pod it excludes.
    fixture.awaitCondition(() -> fixture.watcher().ofPods("shop", "app!=web"), "True/Healthy");
    cluster.monitor().report("shop", "data-db-1", DEGRADED, "Slow");
    fixture.awaitCondition("False/Slow");
  }

  @Test
  void onlyThePodsOfThePodSelectorAreWatched() throws Exception {
    fixture.addClaim("shop", "of-web");
    fixture.addPod("web-0", "web", List.of("of-web"));
    fixture.addReplica("db-0");
    fixture.startMonitorAndWatcher(fixture.builder().podSelector("app=db"));

    fixture.addPod("web-1", "web", List.of("of-web"));
    fixture.addReplica("db-1");

    eventually(
        "db-1 is seen", () -> fixture.watcher().ofPods("shop", "").pods().containsKey("db-1"));
    assertThat(fixture.watcher().ofPods("shop", "").pods().keySet())
        .contains("db-0")
        .doesNotContain("web-0", "web-1");
  }

  @Test
  void pvcsCanBeSelectedByLabel() throws Exception {
    fixture.addClaim("shop", "scratch");
    fixture.addClaim("shop", "spare");
    fixture.addReplica("db-0", "scratch");
    labelAsDb("data-db-0");
    labelAsDb("spare");
    fixture.startMonitorAndWatcher();
    Supplier<WorkloadHealth> selected = () -> fixture.watcher().ofClaims("shop", "app=db");
    cluster.monitor().report("shop", "scratch", DATA_LOSS, "Corrupt");
    fixture.awaitCondition("False/Corrupt");
    fixture.awaitCondition(selected, "True/Healthy");
    assertThat(selected.get().pods()).containsOnlyKeys("db-0");
    assertThat(selected.get().unusedClaims()).containsOnlyKeys("spare");

    cluster.monitor().failCalls("shop", "spare");
    eventually(
        "it is stale",
        () -> {
          clock.advance(Duration.ofSeconds(31)); // Stale health is tolerated for 30 seconds.
          return selected.get().worst().isPresent();
        });
    fixture.awaitCondition(selected, "Unknown/HealthStale");
    var pathDown = new VolumeHealthCondition(DEGRADED, "PathDown", "");
    // The pod's volume v0 is the selected PVC data-db-0.
    server.setPodHealth("shop", "db-0", "v0", clock.instant(), pathDown);
    fixture.awaitCondition(selected, "False/PathDown");
  }

  /**
   * {@code ignoreUnmonitored} always leaves out the volumes without a CSI driver, even if it is
   * given no driver.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void volumesThatNothingMonitorsCanBeLeftOut(boolean hasCsiDriver) throws Exception {
    String[] unmonitoredDrivers = {};
    if (hasCsiDriver) {
      unmonitoredDrivers = new String[] {"nfs.csi.k8s.io"};
      server.boundClaim("shop", "backups", "nfs.csi.k8s.io", "export");
    } else {
      Provisioned.createNfsClaim(server, "backups");
    }
    fixture.addReplica("db-0", "backups");
    fixture.addPod("backup", "backup", List.of("backups"));
    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat(FakeCluster.DRIVER));
    fixture.awaitCondition("Unknown/NoHeartbeat");

    fixture.startWatcher(
        fixture
            .builder()
            .trustWithoutHeartbeat(FakeCluster.DRIVER)
            .ignoreUnmonitored(unmonitoredDrivers));
    fixture.awaitCondition("True/Healthy");
    fixture.awaitCondition(
        () -> fixture.watcher().ofPods("shop", "app=backup"), "Unknown/NoVolumes");
    var stale = new VolumeHealthCondition(INACCESSIBLE, "StaleMount", "");
    // A fault that the node reports for the ignored volume, the pod's v1, still counts.
    server.setPodHealth("shop", "db-0", "v1", clock.instant(), stale);
    fixture.awaitCondition("False/StaleMount");
  }
}
