package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.reconcile.fixtures.Shop.DATABASE;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.ClusterView;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.PodOwner;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.Shop;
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

/** What a {@link ClusterView} shows about the storage of pods and PVCs. */
class WorkloadHealthViewTest {
  private static final String DATA = "data-db-0";
  private static final String PROVISIONER = "volume.kubernetes.io/storage-provisioner";

  private final Shop shop = new Shop().database(STATEFUL_SET, 2, "data");
  private final ClusterView view = shop.view;

  @BeforeEach
  void start() {
    shop.poll();
    view.refresh(shop.now);
    assertThat(changed()).containsExactly("db-0", "db-1");
  }

  private WorkloadHealth ofPods(String selector) {
    return view.ofPods("shop", LabelSelector.parse(selector), shop.now);
  }

  private WorkloadHealth ofClaims(String selector) {
    return view.ofClaims("shop", LabelSelector.parse(selector), shop.now);
  }

  private static String reason(WorkloadHealth health) {
    return health.toCondition("StorageHealthy", 1, null).reason();
  }

  private String reason() {
    return reason(ofPods("app=db"));
  }

  private List<String> changed() {
    return view.takeChangedPods().stream().map(Pod::name).toList();
  }

  private void label(String claim, String app) {
    shop.set(CLAIMS, claim, "/metadata", "{'labels': {'app': '%s'}}", app);
  }

  private void stopMonitor() {
    shop.isMonitoring = false;
    shop.remove(HEARTBEATS, Heartbeat.leaseName(Shop.DRIVER, ""));
    shop.pass(1);
  }

  private void failNode() {
    shop.put(
        CSI_NODES,
        Shop.json(
            "{'metadata': {'name': 'node-of-db-0'}, 'spec': {'drivers': [{'name': 'disk'}]}, 'status': {'storageHealth': [{'name': 'disk', 'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'NoPath'}]}]}}"));
  }

  @Test
  void theMatchingPodsAreHealthyUntilAFaultIsReported() {
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-0", "db-1");
    assertThat(ofPods("app=web").pods()).isEmpty();
    assertThat(reason()).isEqualTo("Healthy");
    assertThat(changed()).isEmpty();
    shop.health(DATA, DEGRADED);
    assertThat(changed()).containsExactly("db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-0", "db-1");
    assertThat(reason()).isEqualTo("Fault");
    assertThat(view.claim("shop", DATA).orElseThrow().health().has(DEGRADED)).isTrue();
  }

  @Test
  void aPvcMayBeStaleForThirtySeconds() {
    label(DATA, "db");
    shop.now = shop.now.plusSeconds(29);
    assertThat(reason()).isEqualTo("Healthy");
    shop.now = shop.now.plusSeconds(1);
    view.refresh(shop.now);
    assertThat(changed()).containsExactly("db-0");
    assertThat(reason()).isEqualTo("HealthStale");
  }

  @Test
  void theGracePeriodOfAnUnusedPvcBeginsWithTheLastRefresh() {
    shop.remove(PODS, "db-0");
    shop.now = shop.now.plusSeconds(25);
    view.refresh(shop.now);
    label(DATA, "db");
    shop.now = shop.now.plusSeconds(25);
    assertThat(reason(ofClaims("app=db"))).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRecreatedPvcInheritsNoGracePeriod(boolean isDeletionSeen) {
    if (isDeletionSeen) {
      shop.remove(CLAIMS, DATA);
    }
    shop.claim("shop", DATA);
    assertThat(reason()).isEqualTo("HealthStale");
  }

  @Test
  void withoutAHeartbeatOnlyATrustedDriverIsHealthy() {
    stopMonitor();
    assertThat(reason()).isEqualTo("NoHeartbeat");
    view.setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    assertThat(reason()).isEqualTo("Healthy");
  }

  @Test
  void aMissingHeartbeatNamesItsCure() {
    stopMonitor();
    assertThat(ofPods("app=db").toCondition("StorageHealthy", 1, null).message())
        .contains("Check that its driver's health monitor", "trustWithoutHeartbeat");
  }

  @Test
  void aViewThatTrustsNoNamespaceSaysSo() {
    shop.trusted = Set.of();
    shop.restart();
    var health = shop.view.ofClaims("shop", LabelSelector.parse(""), shop.now);
    assertThat(reason(health)).isEqualTo("NoHeartbeat");
    assertThat(health.toCondition("StorageHealthy", 1, null).message())
        .contains("no namespace is trusted", "trustHeartbeatsIn");
  }

  @Test
  void aStaleHeartbeatCountsForATrustedDriverToo() {
    view.setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    shop.pass(2);
    assertThat(reason()).isEqualTo("HealthStale");
  }

  @Test
  void nothingIsHealthyWhileAWatchIsDownAndNoGracePeriodSurvivesThat() {
    view.setWatched(false);
    assertThat(reason()).isEqualTo("WatchDown");
    label(DATA, "db");
    view.setWatched(true);
    assertThat(reason()).isEqualTo("HealthStale");
  }

  @Test
  void anUnmonitoredVolumeCountsOnlyIfSomethingIsReportedAboutIt() {
    shop.claim("shop", DATA, "nfs");
    assertThat(reason()).isEqualTo("NoHeartbeat");
    view.setUnmonitoredDrivers(Set.of("nfs"));
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
    shop.health(DATA, DEGRADED);
    assertThat(reason()).isEqualTo("Fault");
  }

  @ParameterizedTest
  @CsvSource({
    "disk, Healthy",
    "other, NoHeartbeat",
    "example.com/nfs, NoVolumes",
    ", DriverUnknown"
  })
  void withoutAccessToPvsTheProvisionerNamesTheDriver(String provisioner, String reason) {
    label(DATA, "db");
    shop.set(CLAIMS, DATA, "/metadata", "{'annotations': {}}");
    if (provisioner != null) {
      shop.set(CLAIMS, DATA, "/metadata/annotations", "{'%s': '%s'}", PROVISIONER, provisioner);
    }
    shop.pass(1);
    shop.poll();
    view.setVolumesForbidden();
    view.setUnmonitoredDrivers(Set.of(""));
    assertThat(reason(ofClaims("app=db"))).isEqualTo(reason);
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
    assertThat(changed()).containsExactly("db-0");
    assertThat(ofPods("app=db").state()).isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void aFaultOfANodeCountsForItsPodsUntilItsCsiNodeIsDeleted() {
    failNode();
    assertThat(changed()).containsExactly("db-0");
    assertThat(reason()).isEqualTo("NoPath");
    shop.remove(CSI_NODES, "node-of-db-0");
    assertThat(reason()).isEqualTo("Healthy");
  }

  @Test
  void aFaultOfANodeCountsOnceThePvNamesItsDriver() {
    ObjectNode volume = shop.get(VOLUMES, shop.volumeOf(DATA));
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    failNode();
    shop.put(VOLUMES, volume);
    assertThat(reason()).isEqualTo("NoPath");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAgeSurvivesAnotherConditionUnlessAListShowsIt(boolean isListed) {
    Instant start = shop.now;
    shop.health(DATA, INACCESSIBLE);
    shop.pass(5);
    if (isListed) {
      view.listStarted(CLAIMS);
    }
    shop.health(DATA, INACCESSIBLE, DEGRADED);
    assertThat(ofPods("app=db").since()).hasValue(isListed ? shop.now : start);
    shop.remove(PODS, "db-0");
    assertThat(ofPods("app=db").since()).hasValue(isListed ? shop.now : start);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theFaultOfAPvcCountsWhileItsPodIsEvictedOrMissing(boolean isEvicted) {
    if (isEvicted) {
      shop.podStatus("db-0", "Failed");
    } else {
      shop.remove(PODS, "db-0");
    }
    assertThat(changed()).containsExactly("db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
    label(DATA, "other");
    assertThat(changed()).isEmpty();
    shop.health(DATA, INACCESSIBLE);
    assertThat(changed()).containsExactly("db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1", "pvc/" + DATA);
    assertThat(ofPods("app=web").pods()).isEmpty();
    shop.remove(CLAIMS, DATA);
    assertThat(changed()).containsExactly("db-0");
    assertThat(Reachable.strings(view)).doesNotContain("shop/" + DATA, "shop/db-0");
  }

  @Test
  void thePvcOfAPodThatWasFirstSeenEvictedCountsForItsWorkload() {
    shop.isWatching = false;
    shop.pod("old", STATEFUL_SET, DATA);
    shop.set(PODS, "old", "/metadata", "{'labels': {'app': 'old'}}");
    shop.isWatching = true;
    shop.podStatus("old", "Failed");
    shop.health(DATA, INACCESSIBLE);
    assertThat(ofPods("app=old").pods()).containsOnlyKeys("pvc/" + DATA);
  }

  @Test
  void aFormerPodsPvcNoLongerCountsOnceAPodOfTheSameNameUsesAnother() {
    shop.health(DATA, INACCESSIBLE);
    shop.claim("shop", "data-new");
    shop.pod("db-0", STATEFUL_SET, "data-new");
    shop.poll();
    assertThat(reason()).isEqualTo("Healthy");
    label(DATA, "db");
    assertThat(reason()).as("with the labels of the pod").isEqualTo("Fault");
  }

  @Test
  void aNegativeSelectorDoesNotMatchThePvcsOfThePodsThatItExcludes() {
    shop.set(PODS, "db-0", "/metadata", "{'labels': {'canary': 'true'}}");
    assertThat(changed()).containsExactly("db-0");
    shop.health(DATA, INACCESSIBLE);
    assertThat(reason(ofPods("!canary"))).isEqualTo("Healthy");
    shop.claim("shop", "unused");
    shop.health("unused", INACCESSIBLE);
    assertThat(ofPods("!canary").pods()).containsOnlyKeys("db-1", "pvc/unused");
  }

  @Test
  void aGenericEphemeralVolumeNoLongerCountsOnceItsPodIsDeleted() {
    shop.set(PODS, "db-0", "/spec", "{'volumes': [{'name': 'tmp', 'ephemeral': {}}]}");
    shop.claim("shop", "db-0-tmp");
    label("db-0-tmp", "db");
    shop.set(CLAIMS, "db-0-tmp", "/metadata", "{'ownerReferences': [%s]}", Shop.owner("v1", "Pod"));
    shop.health("db-0-tmp", INACCESSIBLE);
    shop.remove(PODS, "db-0");
    assertThat(ofPods("app=db").pods()).containsOnlyKeys("db-1");
  }

  @Test
  void manyPodsOfJobsDisplaceTheirOldestButNoReplica() {
    shop.remove(PODS, "db-0");
    for (int i = 0; i < 20; i++) {
      shop.pod("job-" + i, Shop.owner("batch/v1", "Job"), DATA);
      shop.remove(PODS, "job-" + i);
    }
    assertThat(changed()).hasSize(21);
    shop.health(DATA, INACCESSIBLE);
    assertThat(changed()).hasSize(9).contains("db-0", "job-19").doesNotContain("job-0");
  }

  @Test
  void selectedPvcsCountWithOrWithoutAPodAndOthersOfThePodDoNot() {
    shop.claim("shop", "log-db-0");
    shop.pod("db-0", STATEFUL_SET, DATA, "log-db-0");
    shop.claim("shop", "unused");
    List.of(DATA, "unused").forEach(claim -> label(claim, "db"));
    shop.health("log-db-0", INACCESSIBLE);
    assertThat(ofClaims("app=db").pods()).containsOnlyKeys("db-0", "pvc/unused");
    assertThat(reason(ofClaims("app=db"))).isEqualTo("Healthy");
    failNode();
    assertThat(reason(ofClaims("app=db"))).isEqualTo("NoPath");
  }

  @Test
  void aChangedPodComesWithItsOwnerIfItHasOne() {
    shop.set(PODS, "db-0", "/metadata", "{'ownerReferences': [%s]}", DATABASE);
    shop.pod("bare", "", DATA);
    shop.pod("stateless", "");
    assertThat(view.takeChangedPodsWithOwners().values())
        .containsExactly(
            Optional.of(new PodOwner("Database", "shop", "db", "Database")), Optional.empty());
  }

  @Test
  void anUpdateThatChangesNoHealthIsNoChange() {
    shop.podStatus("db-0", "Running");
    assertThat(changed()).isEmpty();
  }

  @Test
  void aDeletedPodLeavesNothingBehindOnceItsPvcIsGone() {
    String uid = shop.get(PODS, "db-0").at("/metadata/uid").asText();
    shop.health(DATA, INACCESSIBLE);
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    shop.remove(CLAIMS, DATA);
    shop.remove(PODS, "db-0");
    assertThat(changed()).containsExactly("db-0");
    assertThat(Reachable.strings(view)).doesNotContain(uid, "db-0", DATA, "shop/" + DATA);
  }

  @Test
  void aQueryAboutANamespaceThatIsNotWatchedIsRejected() {
    view.setNamespaces(Set.of("bank"));
    var policy = ReplacementFixture.POLICY;
    assertThatThrownBy(() -> ofPods("app=db")).hasMessageContaining("\"shop\" is not watched");
    assertThatThrownBy(() -> shop.check(DATA, policy)).hasMessageContaining("is not watched");
    assertThatThrownBy(
            () ->
                ReplacementEngine.on(view)
                    .reconcile("shop", DATA, () -> null, request -> null, shop.now))
        .hasMessageContaining("is not watched");
  }

  @Test
  void aViewIsSyncedOnceThePvsAndThePvcsOfEachNamespaceAreListed() {
    var partial = new ClusterView(Set.of(), Duration.ZERO);
    partial.listEnded(VOLUMES, shop.now);
    assertThat(partial.isSynced()).isFalse();
    partial.setNamespaces(Set.of("shop", "bank"));
    partial.listEnded(CLAIMS, "shop", shop.now);
    assertThat(partial.isSynced()).isFalse();
    partial.listEnded(CLAIMS, "bank", shop.now);
    partial.listStarted(PODS, "shop");
    assertThat(partial.isSynced()).isTrue();
    partial.listStarted(CLAIMS, "bank");
    assertThat(partial.isSynced()).isFalse();
  }

  @Test
  void thePodsOfAPvcOrANodeChangeInTheOrderInWhichTheyWereObserved() {
    shop.claim("shop", "shared");
    List<String> readers = IntStream.range(0, 20).mapToObj(i -> "reader-" + i).toList();
    for (String reader : readers) {
      shop.pod(reader, DATABASE, "shared");
      shop.set(PODS, reader, "/spec", "{'nodeName': 'node'}");
    }
    assertThat(changed()).isEqualTo(readers);

    shop.health("shared", DEGRADED);
    assertThat(changed()).isEqualTo(readers);

    shop.put(
        CSI_NODES,
        Shop.json(
            """
            {'metadata': {'name': 'node'}, 'status': {'storageHealth': [{'name': '%s',
              'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'Down'}]}]}}
            """,
            Shop.DRIVER));
    assertThat(changed()).isEqualTo(readers);
  }
}
