package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.Shop.DATABASE;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a {@link ClusterView} shows about the storage of pods and PVCs. Each condition that a test
 * stores in a PVC has the reason Fault.
 *
 * <p>A PVC that turns stale still counts as healthy for a <em>grace period</em> of 30 seconds. A
 * <em>former pod</em> has ended or was deleted. The view remembers it, so that a fault of its PVC
 * still counts for its workload.
 */
class WorkloadHealthViewTest {
  private static final String DATA = "data-db-0";
  private static final String PROVISIONER = "volume.kubernetes.io/storage-provisioner";

  private final Shop shop = new Shop().withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");

  @BeforeEach
  void pollAndTakeTheInitialChanges() {
    shop.monitor.poll();
    shop.view().refresh(shop.now());
    assertThat(takeChangedPods()).containsExactly("db-0", "db-1");
  }

  private WorkloadHealth ofPods(String selector) {
    return shop.view().ofPods("shop", LabelSelector.parse(selector), shop.now());
  }

  private WorkloadHealth ofClaims(String selector) {
    return shop.view().ofClaims("shop", LabelSelector.parse(selector), shop.now());
  }

  private static String reason(WorkloadHealth health) {
    return health.toCondition("StorageHealthy", /* generation= */ 1, /* previous= */ null).reason();
  }

  private String reasonOfDatabase() {
    return reason(ofPods("app=db"));
  }

  private List<String> takeChangedPods() {
    return shop.view().takeChangedPodsWithOwners().keySet().stream().map(Pod::name).toList();
  }

  private void setAppLabel(String claim, String app) {
    shop.set(CLAIMS, claim, "/metadata", "{'labels': {'app': '%s'}}", app);
  }

  private void stopMonitorAndRemoveItsHeartbeat() {
    shop.monitor.stop();
    shop.remove(HEARTBEATS, Heartbeat.leaseName(Shop.DRIVER, /* shard= */ ""));
    shop.pollAndPassMinutes(1); // Past the grace period of 30 seconds.
  }

  @Test
  void theMatchingPodsAreHealthyUntilAFaultIsReported() {
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-0", "db-1");
    assertThat(ofPods("app=db").unusedClaims()).isEmpty();
    assertThat(ofPods("app=web").pods()).isEmpty();
    assertThat(ofPods("app=web").unusedClaims()).isEmpty();
    assertThat(reasonOfDatabase()).isEqualTo("Healthy");
    assertThat(takeChangedPods()).isEmpty();
    shop.storeHealthAndPoll(DATA, DEGRADED);
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-0", "db-1");
    assertThat(ofPods("app=db").unusedClaims()).isEmpty();
    assertThat(reasonOfDatabase()).isEqualTo("Fault");
    assertThat(shop.view().claim("shop", DATA).orElseThrow().health().has(DEGRADED)).isTrue();
  }

  /** Any change of a PVC, such as a label, makes it stale until the next heartbeat. */
  @Test
  void aPvcMayBeStaleForThirtySeconds() {
    setAppLabel(DATA, "db");
    shop.passSeconds(29);
    assertThat(reasonOfDatabase()).isEqualTo("Healthy");
    shop.passSeconds(1);
    shop.view().refresh(shop.now());
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(reasonOfDatabase()).isEqualTo("HealthStale");
  }

  @Test
  void theGracePeriodOfAnUnusedPvcBeginsWithTheLastRefresh() {
    shop.remove(PODS, "db-0");
    shop.passSeconds(25);
    shop.view().refresh(shop.now());
    setAppLabel(DATA, "db");
    shop.passSeconds(25);
    assertThat(reason(ofClaims("app=db"))).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRecreatedPvcInheritsNoGracePeriod(boolean isDeletionSeen) {
    if (isDeletionSeen) {
      shop.remove(CLAIMS, DATA);
    }
    shop.addClaim("shop", DATA);
    assertThat(reasonOfDatabase()).isEqualTo("HealthStale");
  }

  @Test
  void withoutAHeartbeatOnlyATrustedDriverIsHealthy() {
    stopMonitorAndRemoveItsHeartbeat();
    assertThat(reasonOfDatabase()).isEqualTo("NoHeartbeat");
    shop.view().setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    assertThat(reasonOfDatabase()).isEqualTo("Healthy");
  }

  @Test
  void aMissingHeartbeatNamesItsCure() {
    stopMonitorAndRemoveItsHeartbeat();
    assertThat(
            ofPods("app=db")
                .toCondition("StorageHealthy", /* generation= */ 1, /* previous= */ null)
                .message())
        .contains("Check that its driver's health monitor", "trustWithoutHeartbeat");
  }

  @Test
  void aViewThatTrustsNoNamespaceSaysSo() {
    shop.restartTrustingNoHeartbeat();
    var health = shop.view().ofClaims("shop", LabelSelector.parse(""), shop.now());
    assertThat(reason(health)).isEqualTo("NoHeartbeat");
    assertThat(
            health
                .toCondition("StorageHealthy", /* generation= */ 1, /* previous= */ null)
                .message())
        .contains("no namespace is trusted", "trustHeartbeatsIn");
  }

  @Test
  void aStaleHeartbeatCountsForATrustedDriverToo() {
    shop.view().setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    shop.pollAndPassMinutes(2); // The heartbeat expires after one minute.
    assertThat(reasonOfDatabase()).isEqualTo("HealthStale");
  }

  @Test
  void nothingIsHealthyWhileAWatchIsDownAndNoGracePeriodSurvivesThat() {
    shop.view().setWatched(false);
    assertThat(reasonOfDatabase()).isEqualTo("WatchDown");
    setAppLabel(DATA, "db");
    shop.view().setWatched(true);
    assertThat(reasonOfDatabase()).isEqualTo("HealthStale");
  }

  @Test
  void anUnmonitoredVolumeCountsOnlyIfSomethingIsReportedAboutIt() {
    shop.addClaim("shop", DATA, "nfs");
    assertThat(reasonOfDatabase()).isEqualTo("NoHeartbeat");
    shop.view().setUnmonitoredDrivers(Set.of("nfs"));
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
    assertThat(ofPods("app=db").unusedClaims()).isEmpty();
    shop.storeHealthAndPoll(DATA, DEGRADED);
    assertThat(reasonOfDatabase()).isEqualTo("Fault");
  }

  /** A provisioner with a slash is in-tree, so its volume has no CSI driver. */
  @ParameterizedTest
  @CsvSource({
    "disk, Healthy",
    "other, NoHeartbeat",
    "example.com/nfs, NoVolumes",
    ", DriverUnknown" // The PVC names no provisioner.
  })
  void withoutAccessToPvsTheProvisionerNamesTheDriver(String provisioner, String reason) {
    setAppLabel(DATA, "db");
    shop.set(CLAIMS, DATA, "/metadata", "{'annotations': {}}");
    if (provisioner != null) {
      shop.set(CLAIMS, DATA, "/metadata/annotations", "{'%s': '%s'}", PROVISIONER, provisioner);
    }
    shop.pollAndPassMinutes(1); // Past the grace period, in which the PVC would count as healthy.
    shop.monitor.poll(); // Renews the heartbeat, which has expired in that minute.
    shop.view().setVolumesForbidden();
    shop.view().setUnmonitoredDrivers(Set.of("")); // Volumes without a CSI driver.
    assertThat(reason(ofClaims("app=db"))).isEqualTo(reason);
  }

  @Test
  void withoutAccessToCsiNodesAPodOnANodeIsUnknown() {
    setAppLabel(DATA, "db");
    shop.monitor.poll();
    shop.view().setCsiNodesForbidden();
    assertThat(reasonOfDatabase()).isEqualTo("CsiNodesForbidden");
    assertThat(reason(ofClaims("app=db"))).isEqualTo("CsiNodesForbidden");
    shop.remove(PODS, "db-0");
    assertThat(reason(ofClaims("app=db"))).as("no node uses the PVC").isEqualTo("Healthy");
  }

  @Test
  void anUnmonitoredVolumeNeedsNoAccessToCsiNodes() {
    shop.view().setCsiNodesForbidden();
    shop.view().setUnmonitoredDrivers(Set.of(Shop.DRIVER));
    assertThat(reasonOfDatabase()).isEqualTo("NoVolumes");
  }

  @Test
  void anUnboundPvcHasOnlyTheFindingClaimNotBound() {
    shop.put(CLAIMS, Shop.json("{'metadata': {'namespace': 'shop', 'name': '%s'}}", DATA));
    assertThat(ofPods("app=db").pods().get("db-0").findings())
        .extracting(finding -> finding.condition().reason())
        .containsExactly("ClaimNotBound");
  }

  @Test
  void aDeletedPvcChangesItsPod() {
    shop.remove(CLAIMS, DATA);
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(ofPods("app=db").state()).isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void aFaultOfANodeCountsForItsPodsUntilItsCsiNodeIsDeleted() {
    shop.failNode("node-of-db-0", Shop.DRIVER);
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(reasonOfDatabase()).isEqualTo("NoPath");
    shop.remove(CSI_NODES, "node-of-db-0");
    assertThat(reasonOfDatabase()).isEqualTo("Healthy");
  }

  @Test
  void aFaultOfANodeCountsOnceThePvNamesItsDriver() {
    ObjectNode volume = shop.get(VOLUMES, shop.volumeOf(DATA));
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    shop.failNode("node-of-db-0", Shop.DRIVER);
    shop.put(VOLUMES, volume);
    assertThat(reasonOfDatabase()).isEqualTo("NoPath");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAgeSurvivesAnotherConditionUnlessAListShowsIt(boolean isListed) {
    Instant start = shop.now();
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(5);
    if (isListed) {
      shop.view().listStarted(CLAIMS, /* namespace= */ "");
    }
    shop.storeHealthAndPoll(DATA, INACCESSIBLE, DEGRADED);
    assertThat(ofPods("app=db").since()).hasValue(isListed ? shop.now() : start);
    shop.remove(PODS, "db-0");
    assertThat(ofPods("app=db").since()).hasValue(isListed ? shop.now() : start);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theFaultOfAPvcCountsWhileItsPodIsEvictedOrMissing(boolean isEvicted) {
    if (isEvicted) {
      shop.setPodStatus("db-0", "Failed");
    } else {
      shop.remove(PODS, "db-0");
    }
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
    assertThat(ofPods("app=db").unusedClaims()).isEmpty();
    setAppLabel(DATA, "other");
    assertThat(takeChangedPods()).as("only new health of the PVC changes its former pod").isEmpty();
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
    assertThat(ofPods("app=db").unusedClaims()).containsOnlyKeys(DATA);
    assertThat(ofPods("app=web").pods()).isEmpty();
    assertThat(ofPods("app=web").unusedClaims()).isEmpty();
    shop.remove(CLAIMS, DATA);
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(Reachable.strings(shop.view())).doesNotContain("shop/" + DATA, "shop/db-0");
  }

  @Test
  void thePvcOfAPodThatWasFirstSeenEvictedCountsForItsWorkload() {
    shop.pauseWatch();
    shop.putPod("old", STATEFUL_SET, DATA);
    shop.set(PODS, "old", "/metadata", "{'labels': {'app': 'old'}}");
    shop.resumeWatch();
    shop.setPodStatus("old", "Failed");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    assertThat(ofPods("app=old").pods()).isEmpty();
    assertThat(ofPods("app=old").unusedClaims()).containsOnlyKeys(DATA);
  }

  @Test
  void aFormerPodsPvcNoLongerCountsOnceAPodOfTheSameNameUsesAnother() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.addClaim("shop", "data-new");
    shop.putPod("db-0", STATEFUL_SET, "data-new");
    shop.monitor.poll();
    assertThat(reasonOfDatabase()).isEqualTo("Healthy");
    setAppLabel(DATA, "db");
    assertThat(reasonOfDatabase()).as("with the labels of the pod").isEqualTo("Fault");
  }

  @Test
  void aNegativeSelectorDoesNotMatchThePvcsOfThePodsThatItExcludes() {
    shop.set(PODS, "db-0", "/metadata", "{'labels': {'canary': 'true'}}");
    assertThat(takeChangedPods()).containsExactly("db-0");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    assertThat(reason(ofPods("!canary"))).isEqualTo("Healthy");
    shop.addClaim("shop", "unused");
    shop.storeHealthAndPoll("unused", INACCESSIBLE);
    assertThat(ofPods("!canary").pods()).containsOnlyKeys("db-1");
    assertThat(ofPods("!canary").unusedClaims()).containsOnlyKeys("unused");
  }

  @Test
  void aGenericEphemeralVolumeNoLongerCountsOnceItsPodIsDeleted() {
    shop.set(PODS, "db-0", "/spec", "{'volumes': [{'name': 'tmp', 'ephemeral': {}}]}");
    shop.addClaim("shop", "db-0-tmp");
    setAppLabel("db-0-tmp", "db");
    shop.makeEphemeral("db-0-tmp");
    shop.storeHealthAndPoll("db-0-tmp", INACCESSIBLE);
    shop.remove(PODS, "db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
    assertThat(ofPods("app=db").unusedClaims()).isEmpty();
  }

  @Test
  void manyPodsOfJobsDisplaceTheirOldestButNoReplica() {
    shop.remove(PODS, "db-0");
    for (int i = 0; i < 20; i++) {
      shop.putPod("job-" + i, Shop.owner("batch/v1", "Job"), DATA);
      shop.remove(PODS, "job-" + i);
    }
    assertThat(takeChangedPods()).as("db-0 and the 20 Jobs").hasSize(21);
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    // The view remembers 8 former pods of a PVC for each kind of owner.
    assertThat(takeChangedPods()).hasSize(1 + 8).contains("db-0", "job-19").doesNotContain("job-0");
  }

  @Test
  void selectedPvcsCountWithOrWithoutAPodAndOthersOfThePodDoNot() {
    shop.addClaim("shop", "log-db-0");
    shop.putPod("db-0", STATEFUL_SET, DATA, "log-db-0");
    shop.addClaim("shop", "unused");
    List.of(DATA, "unused").forEach(claim -> setAppLabel(claim, "db"));
    shop.storeHealthAndPoll("log-db-0", INACCESSIBLE);
    assertThat(ofClaims("app=db").pods()).containsOnlyKeys("db-0");
    assertThat(ofClaims("app=db").unusedClaims()).containsOnlyKeys("unused");
    assertThat(reason(ofClaims("app=db"))).isEqualTo("Healthy");
    shop.failNode("node-of-db-0", Shop.DRIVER);
    assertThat(reason(ofClaims("app=db"))).isEqualTo("NoPath");
  }

  @Test
  void aChangedPodComesWithItsOwnerIfItHasOne() {
    shop.set(PODS, "db-0", "/metadata", "{'ownerReferences': [%s]}", DATABASE);
    shop.putPod("bare", Shop.NO_OWNER, DATA);
    shop.putPod("stateless", Shop.NO_OWNER);
    assertThat(shop.view().takeChangedPodsWithOwners().values())
        .containsExactly(
            Optional.of(new PodOwner("Database", "shop", "db", "Database")), Optional.empty());
  }

  @Test
  void anUpdateThatChangesNoHealthIsNoChange() {
    shop.makeUnready("db-0");
    assertThat(takeChangedPods()).isEmpty();
  }

  @Test
  void aDeletedPodLeavesNothingBehindOnceItsPvcIsGone() {
    String uid = shop.get(PODS, "db-0").at("/metadata/uid").asText();
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    shop.remove(CLAIMS, DATA);
    shop.remove(PODS, "db-0");
    assertThat(takeChangedPods()).containsExactly("db-0");
    assertThat(Reachable.strings(shop.view())).doesNotContain(uid, "db-0", DATA, "shop/" + DATA);
  }

  @Test
  void aQueryAboutANamespaceThatIsNotWatchedIsRejected() {
    shop.view().setNamespaces(Set.of("bank"));
    var policy = ReplacementDecisionFixture.POLICY;
    assertThatThrownBy(() -> ofPods("app=db")).hasMessageContaining("\"shop\" is not watched");
    assertThatThrownBy(() -> shop.check(DATA, policy)).hasMessageContaining("is not watched");
    assertThatThrownBy(() ->
            ReplacementEngine.on(shop.view())
                .reconcile("shop", DATA, () -> null, request -> null, shop.now()))
        .hasMessageContaining("is not watched");
  }

  /** Only a view that has all PVCs can say that one does not exist. */
  private boolean isSynced(ClusterView view) {
    Decision decision =
        view.checkReplacement(
            "shop",
            "missing",
            ReplacementDecisionFixture.POLICY,
            ClusterSnapshot.EMPTY,
            shop.now());
    return decision.reason() == Decision.Reason.NO_CLAIM;
  }

  @Test
  void aViewIsSyncedOnceThePvsAndThePvcsOfEachNamespaceAreListed() {
    var partial = new ClusterView(Set.of(), Duration.ZERO);
    partial.listEnded(VOLUMES, /* namespace= */ "", shop.now());
    assertThat(isSynced(partial)).isFalse();
    partial.setNamespaces(Set.of("shop", "bank"));
    partial.listEnded(CLAIMS, "shop", shop.now());
    assertThat(isSynced(partial)).isFalse();
    partial.listEnded(CLAIMS, "bank", shop.now());
    partial.listStarted(PODS, "shop");
    assertThat(isSynced(partial)).isTrue();
    partial.listStarted(CLAIMS, "bank");
    assertThat(isSynced(partial)).isFalse();
  }

  @Test
  void thePodsOfAPvcOrANodeChangeInTheOrderInWhichTheyWereObserved() {
    shop.addClaim("shop", "shared");
    List<String> readers = IntStream.range(0, 20).mapToObj(i -> "reader-" + i).toList();
    for (String reader : readers) {
      shop.putPod(reader, DATABASE, "shared");
      shop.set(PODS, reader, "/spec", "{'nodeName': 'node'}");
    }
    assertThat(takeChangedPods()).isEqualTo(readers);

    shop.storeHealthAndPoll("shared", DEGRADED);
    assertThat(takeChangedPods()).isEqualTo(readers);

    shop.put(
        CSI_NODES,
        Shop.json(
            """
            {'metadata': {'name': 'node'}, 'status': {'storageHealth': [{'name': '%s',
              'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'Down'}]}]}}
            """,
            Shop.DRIVER));
    assertThat(takeChangedPods()).isEqualTo(readers);
  }
}
