package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClusterSnapshot;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.ClusterView;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The age, the heartbeat and the lists that a replacement needs. */
class ReplacementEvidenceTest extends ReplacementFixture {
  private static final String POLL_START = "csihealth.github.io/poll-start";
  private static final String LAST_CONTACT = "csihealth.github.io/last-contact";

  @BeforeEach
  void start() {
    shop.database(STATEFUL_SET, 2, "data");
  }

  private void storeHeartbeatsWithout(String... annotations) {
    shop.editHeartbeat =
        lease -> lease.withObject("/metadata/annotations").remove(List.of(annotations));
  }

  /** A renewal without a poll. */
  private Decision renewAndCheck() {
    shop.now = shop.now.plusSeconds(20);
    shop.heartbeat().withObject("/spec").put("renewTime", shop.now.toString());
    return shop.check(DATA, policy);
  }

  @Test
  void aLoneFailureIsSafeOnceItIsDue() {
    expect(Reason.NOT_FAILED);
    shop.health(DATA, INACCESSIBLE);
    shop.pass(4);
    expect(Reason.TOO_EARLY);
    shop.pass(1);
    Decision safe = shop.decide(DATA, policy);
    assertDecision(safe, Reason.SAFE, "at least 300s");
    assertThat(safe.claimVersion())
        .isEqualTo(shop.get(CLAIMS, DATA).at("/metadata/resourceVersion").asText());
  }

  @ParameterizedTest
  @EnumSource(names = {"DEGRADED", "DATA_LOSS", "UNKNOWN"})
  void aStatusThatThePolicyDoesNotNameIsNoFailure(VolumeHealthStatusType status) {
    shop.health(DATA, status);
    shop.pass(10);
    expect(Reason.NOT_FAILED);
  }

  @Test
  void aFaultThatOnlyThePodAndItsCsiNodeReportIsNoFailure() {
    shop.set(
        PODS,
        "db-0",
        "/status",
        "{'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s', 'healthConditions': [{'status': 'Inaccessible', 'reason': 'X'}]}]}",
        shop.now);
    shop.put(
        CSI_NODES,
        Shop.json(
            "{'metadata': {'name': 'node-of-db-0'}, 'spec': {'drivers': [{'name': 'disk'}]}, 'status': {'storageHealth': [{'name': 'disk', 'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'X'}]}]}}"));
    shop.pass(10);
    expect(Reason.NOT_FAILED);
  }

  @Test
  void aPvcThatIsUnknownOrTerminatingIsNotCalledHealthy() {
    fail();
    assertDecision(shop.check("typo", policy), Reason.NO_CLAIM, "shop/typo");
    shop.terminate(CLAIMS, DATA);
    expect(Reason.NO_CLAIM, "being deleted");
    shop.remove(CLAIMS, DATA);
    expect(Reason.NO_CLAIM, "There is no PVC");
  }

  @Test
  void aPollMustHaveBegunWhenThePvcWasDue() {
    shop.health(DATA, INACCESSIBLE);
    Instant due = shop.now.plusSeconds(300);
    shop.now = due;
    for (int i = 0; i < 10; i++) {
      assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    }
    shop.heartbeat()
        .withObject("/metadata/annotations")
        .put(POLL_START, due.minusMillis(1).toString());
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    shop.heartbeat().withObject("/metadata/annotations").put(POLL_START, due.toString());
    assertDecision(renewAndCheck(), Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHeartbeatInFormat4NeedsTwoContactsAfterThePvcWasDue(boolean isWaived) {
    policy = isWaived ? POLICY.allowingMissingHeartbeat() : POLICY;
    storeHeartbeatsWithout(POLL_START);
    fail();
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    shop.poll(); // It may have begun long ago.
    shop.check(DATA, policy);
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    shop.now = shop.now.plusSeconds(1);
    shop.poll();
    assertDecision(shop.check(DATA, policy), Reason.SAFE);
  }

  @Test
  void aHeartbeatInFormat3ShowsNoPoll() {
    storeHeartbeatsWithout(POLL_START, LAST_CONTACT);
    fail();
    expect(Reason.NO_HEARTBEAT, "Upgrade the health monitor", "allowingMissingHeartbeat");
    policy = POLICY.allowingMissingHeartbeat();
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
    expect(Reason.SAFE);
  }

  @Test
  void aHeartbeatInFormat4ShowsNoPollIfNoVolumeWorks() {
    storeHeartbeatsWithout(POLL_START);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    shop.remove(CLAIMS, "data-db-1");
    policy = POLICY.allowingOnlyCopy();
    fail();
    expect(Reason.NO_HEARTBEAT, "Upgrade the health monitor");
  }

  @Test
  void theHeartbeatMustBeRenewedAfterEachChangeOfHealth() {
    fail();
    shop.poll();
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
    assertDecision(renewAndCheck(), Reason.SAFE);

    shop.health(DATA, INACCESSIBLE, DEGRADED);
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
  }

  @Test
  void theHeartbeatMustBeRenewedAfterTheHealthWasStale() {
    fail();
    expect(Reason.SAFE);
    shop.reports.put(DATA, null);
    expect(Reason.STALE, "health is stale");
    shop.reports.clear();
    shop.poll();
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
  }

  @Test
  void aStaleHeartbeatCannotBeWaivedButAMissingOneCan() {
    fail();
    shop.isMonitoring = false;
    policy = POLICY.allowingMissingHeartbeat();
    expect(Reason.STALE, "health is stale");
    shop.remove(HEARTBEATS, Heartbeat.leaseName(Shop.DRIVER, ""));
    expect(Reason.SAFE);
    policy = POLICY.allowingOnlyCopy().allowingForbiddenCsiNodes();
    expect(Reason.NO_HEARTBEAT, "none for it in storage", "allowingMissingHeartbeat");
    shop.forbidden.add(HEARTBEATS);
    expect(Reason.NO_HEARTBEAT, "RBAC");
  }

  @Test
  void withoutATrustedNamespaceAHeartbeatCanOnlyBlock() {
    shop.trusted = Set.of();
    shop.restart();
    fail();
    expect(Reason.NO_HEARTBEAT, "trustHeartbeatsIn");
    policy = POLICY.allowingMissingHeartbeat();
    expect(Reason.SAFE);

    ObjectNode forged = shop.heartbeat().deepCopy();
    forged.withObject("/metadata").put("namespace", "shop").put("name", "forged");
    shop.put(HEARTBEATS, forged);
    shop.heartbeat().withObject("/metadata/annotations").put(POLL_START, Instant.EPOCH.toString());
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
  }

  @Test
  void anotherLeaseDoesNotProveThePoll() {
    shop.health(DATA, INACCESSIBLE);
    shop.now = shop.now.plusSeconds(300);
    renewAndCheck();
    for (String field : List.of("driver", "claims-up-to")) {
      ObjectNode other = shop.heartbeat().deepCopy();
      other.withObject("/metadata").put("name", field);
      other
          .withObject("/metadata/annotations")
          .put(POLL_START, shop.now.toString())
          .put("csihealth.github.io/" + field, "1");
      shop.put(HEARTBEATS, other);
    }
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, SAFE", "DEGRADED, STALE", "UNKNOWN, STALE"})
  void withAFailedCheckOnlyAFailureThatWasFoundAgainIsFresh(
      VolumeHealthStatusType found, Reason reason) {
    shop.health(DATA, INACCESSIBLE, DEGRADED);
    shop.reports.put(
        DATA, VolumeHealthReport.combine(List.of(Shop.report(found), VolumeHealthReport.UNKNOWN)));
    shop.pass(10);
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"DATA_LOSS, SAFE", "DEGRADED, STALE"})
  void withAFailedCheckOnlyADataLossThatWasFoundAgainIsFresh(
      VolumeHealthStatusType found, Reason reason) {
    policy = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(DATA_LOSS));
    shop.health(DATA, DATA_LOSS, DEGRADED);
    shop.reports.put(
        DATA, VolumeHealthReport.combine(List.of(Shop.report(found), VolumeHealthReport.UNKNOWN)));
    shop.pass(10);
    expect(reason);
  }

  @Test
  void aDegradedVolumeWithAFailedCheckIsFreshButNotKnownToWork() {
    shop.tenants(5);
    var partial =
        VolumeHealthReport.combine(List.of(Shop.report(DEGRADED), VolumeHealthReport.UNKNOWN));
    shop.reports.put("data-db-1", partial);
    shop.health("data-db-1", DEGRADED);
    shop.pass(10);
    var onDegraded = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(DEGRADED));
    assertDecision(shop.decide("data-db-1", onDegraded), Reason.SAFE);
    fail();
    expect(Reason.REPLICA_UNAVAILABLE, "no current heartbeat covers PVC data-db-1");
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "VOLUMES")
  void eachListIsNeeded(Resource resource) {
    fail();
    expect(Reason.SAFE);
    ClusterSnapshot without = shop.snapshot(EnumSet.complementOf(EnumSet.of(resource)));
    policy = POLICY.allowingMissingHeartbeat().allowingForbiddenCsiNodes();
    assertDecision(
        shop.view.checkReplacement("shop", DATA, policy, without, shop.now),
        Reason.INCOMPLETE_VIEW,
        "list of " + resource);

    shop.forbidden.add(resource);
    expect(Set.of(HEARTBEATS, CSI_NODES).contains(resource) ? Reason.SAFE : Reason.INCOMPLETE_VIEW);
    policy = POLICY;
    expect(
        resource == HEARTBEATS ? Reason.NO_HEARTBEAT : Reason.INCOMPLETE_VIEW,
        "RBAC does not allow listing the " + resource);
  }

  /** The lists that the view names, one after the other, until it needs no more. */
  private List<Resource> neededLists() {
    var lists = new ArrayList<Resource>();
    while (true) {
      Optional<Resource> next =
          shop.view.neededList("shop", DATA, policy, shop.snapshot(Set.copyOf(lists)), shop.now);
      if (next.isEmpty()) {
        return lists;
      }
      assertThat(lists).doesNotContain(next.get());
      lists.add(next.get());
    }
  }

  @Test
  void theViewNamesOnlyListsThatCanChangeTheDecision() {
    assertThat(neededLists()).isEmpty();
    fail();
    expect(Reason.SAFE);
    assertThat(neededLists())
        .containsExactly(
            HEARTBEATS, PODS, STATEFUL_SETS, Resource.DISRUPTION_BUDGETS, CSI_NODES, CLAIMS);

    shop.forbidden.add(CSI_NODES);
    assertThat(neededLists()).endsWith(CSI_NODES);

    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    policy = policy.allowingOnlyCopy();
    assertThat(neededLists()).endsWith(Resource.DISRUPTION_BUDGETS, CLAIMS);

    shop.view.listStarted(CLAIMS);
    assertThat(neededLists()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"change", "creation", "deletion"})
  void aStalledWatchBlocks(String missed) {
    shop.tenants(2);
    fail();
    expect(Reason.SAFE);
    shop.isWatching = false;
    switch (missed) {
      case "change" -> shop.health("t0", INACCESSIBLE);
      case "creation" -> shop.claim("bank", "new");
      default -> shop.remove(CLAIMS, "t0");
    }
    shop.isMonitoring = false;
    expect(Reason.INCOMPLETE_VIEW, "catch up");
  }

  @Test
  void aWatchThatDeliveredADeletionDuringTheListDoesNotBlock() {
    deleteDuringTheList("t0");
    assertDecision(shop.check(DATA, policy), Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"1000, SAFE", "1001, INCOMPLETE_VIEW"})
  void aThousandPvcsMayBeDeletedDuringTheList(int deletions, Reason reason) {
    deleteDuringTheList("t0");
    for (int i = 1; i < deletions; i++) {
      shop.put(CLAIMS, Shop.json("{'metadata': {'namespace': 'bank', 'name': 'scratch'}}"));
      shop.remove(CLAIMS, "scratch");
    }
    assertDecision(shop.check(DATA, policy), reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"change", "creation", "deletion", "recreation", "no UID"})
  void aDeliveredDeletionExcusesNothingElse(String missed) {
    deleteDuringTheList("t0");
    shop.isWatching = false;
    switch (missed) {
      case "change" -> shop.health("t1", INACCESSIBLE);
      case "creation" -> shop.claim("bank", "new");
      case "deletion" -> shop.remove(CLAIMS, "t1");
      case "recreation" -> shop.get(CLAIMS, "t0").withObject("/metadata").put("uid", "next");
      default -> {
        ObjectNode withoutUid = shop.get(CLAIMS, "t0");
        withoutUid.withObject("/metadata").remove("uid");
        shop.view.observe(CLAIMS, withoutUid, shop.now);
        shop.view.forget(CLAIMS, "bank", "t0", shop.now);
      }
    }
    assertDecision(shop.check(DATA, policy), Reason.INCOMPLETE_VIEW, "catch up");
  }

  /** Makes a replacement due, and then removes another PVC from the view, but not from lists. */
  private void deleteDuringTheList(String claim) {
    shop.tenants(2);
    fail();
    expect(Reason.SAFE);
    shop.view.forget(CLAIMS, "bank", claim, shop.now);
  }

  @Test
  void aListInProgressOrAMissingPvBlocks() {
    fail();
    expect(Reason.SAFE);
    shop.view.listStarted(CLAIMS);
    expect(Reason.INCOMPLETE_VIEW, "being listed");
    shop.view.listEnded(CLAIMS, shop.now);
    expect(Reason.SETTLING, "not watched");
    shop.pass(10);
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    expect(Reason.INCOMPLETE_VIEW, "known PersistentVolume");
    shop.view = new ClusterView(shop.trusted, Duration.ZERO);
    expect(Reason.INCOMPLETE_VIEW, "being listed");
  }

  @Test
  void aWaiverDoesNotSkipThePollOfTheOnlyVolume() {
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    shop.remove(CLAIMS, "data-db-1");
    shop.forbidden.add(CSI_NODES); // No replica needs them.
    policy = POLICY.allowingOnlyCopy().allowingMissingHeartbeat();
    shop.pollInterval = Duration.ofMinutes(5);
    fail();
    renewAndCheck();
    assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    shop.pass(60); // Without other volumes, a time without contact hides nothing.
    expect(Reason.SAFE);
  }

  @Test
  void aTenantsHeartbeatDoesNotShowThatAReplicaWorks() {
    shop.tenants(5);
    shop.health("data-db-1", DEGRADED);
    fail();
    shop.poll();
    ObjectNode forged = shop.heartbeat().deepCopy();
    forged.withObject("/metadata").put("namespace", "shop").put("name", "forged");
    shop.put(HEARTBEATS, forged);
    shop.reports.put(
        "data-db-1",
        VolumeHealthReport.combine(List.of(Shop.report(DEGRADED), VolumeHealthReport.UNKNOWN)));
    expect(Reason.REPLICA_UNAVAILABLE);
  }

  @Test
  void aPvThatIsBoundToAnotherPvcBlocksTheReplacement() {
    fail();
    shop.set(VOLUMES, shop.volumeOf(DATA), "/spec/claimRef", "{'uid': 'other'}");
    policy = POLICY.allowingMissingHeartbeat();
    expect(Reason.INCOMPLETE_VIEW, "known PersistentVolume");
  }

  @Test
  void aStalledWatchThatMissedTheDeletionOfANewerPvcBlocks() {
    shop.claim("bank", "a");
    fail();
    shop.claim("bank", "m");
    shop.set(CLAIMS, "a", "/metadata", "{'labels': {}}");
    expect(Reason.SAFE);
    shop.isWatching = false;
    shop.remove(CLAIMS, "m");
    expect(Reason.INCOMPLETE_VIEW, "catch up");
  }

  @Test
  void theContactsOfTwoLeasesInFormat4AreNotMixed() {
    storeHeartbeatsWithout(POLL_START);
    fail();
    shop.poll();
    ObjectNode other = shop.heartbeat().deepCopy();
    other.withObject("/metadata").put("name", "zzz");
    other.withObject("/metadata/annotations").put("csihealth.github.io/driver", "another");
    for (int i = 0; i < 4; i++) {
      other.withObject("/metadata/annotations").put(LAST_CONTACT, shop.now.toString());
      shop.put(HEARTBEATS, other.deepCopy());
      assertDecision(renewAndCheck(), Reason.STALE, "next poll");
    }
  }

  @Test
  void aCheckThatReadNoHeartbeatDoesNotStartTheWaitForARenewal() {
    fail();
    shop.poll();
    var unused = shop.view.checkReplacement("shop", DATA, policy, ClusterSnapshot.EMPTY, shop.now);
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
  }

  @ParameterizedTest
  @CsvSource({"CSI_NODES, true", "PODS, false"})
  void onlyTheListOfCsiNodesCanBeWaived(Resource resource, boolean namesTheOption) {
    fail();
    shop.forbidden.add(resource);
    assertThat(shop.decide(DATA, policy).message().contains("allowingForbiddenCsiNodes"))
        .isEqualTo(namesTheOption);
  }

  @Test
  void aDriverThatIsTrustedWithoutAHeartbeatNeedsNone() {
    shop.isMonitoring = false;
    fail();
    expect(Reason.NO_HEARTBEAT, "trustWithoutHeartbeat");
    shop.view.setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    expect(Reason.SAFE);
  }

  @Test
  void duringAListAHealthyPvcIsStillReportedAsNotFailed() {
    shop.view.listStarted(CLAIMS);
    assertDecision(shop.check(DATA, policy), Reason.NOT_FAILED);
    shop.terminate(CLAIMS, DATA);
    assertDecision(shop.check(DATA, policy), Reason.INCOMPLETE_VIEW, "being listed");
    shop.view.setVolumesForbidden();
    assertDecision(shop.check(DATA, policy), Reason.INCOMPLETE_VIEW, "RBAC");
  }

  @Test
  void aMissingOrTerminatingPvcIsRecognizedWithoutPvs() {
    shop.view = new ClusterView(shop.trusted, Duration.ZERO);
    shop.view.setVolumesForbidden();
    assertDecision(shop.check("new", policy), Reason.INCOMPLETE_VIEW);

    shop.view.listEnded(CLAIMS, shop.now);
    assertDecision(shop.check("new", policy), Reason.NO_CLAIM);
    fail();
    assertDecision(shop.check(DATA, policy), Reason.INCOMPLETE_VIEW, "RBAC");
    shop.terminate(CLAIMS, DATA);
    assertDecision(shop.check(DATA, policy), Reason.NO_CLAIM, "being deleted");
  }

  @Test
  void theRenewalOfAnotherDriversHeartbeatDoesNotShowThatTheMonitorRuns() {
    fail();
    shop.poll();
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
    shop.now = shop.now.plusSeconds(20);
    ObjectNode other = shop.heartbeat().deepCopy();
    other.withObject("/metadata").put("name", "other");
    other.withObject("/metadata/annotations").put("csihealth.github.io/driver", "another");
    other.withObject("/spec").put("renewTime", shop.now.toString());
    shop.put(HEARTBEATS, other);
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
  }

  @Test
  void theWaitOfOnePvcForARenewalDoesNotCountForAnother() {
    shop.claim("shop", "elsewhere", "other-driver");
    shop.health("elsewhere", INACCESSIBLE);
    fail();
    assertDecision(shop.check("elsewhere", policy), Reason.NO_HEARTBEAT);
    shop.poll();
    assertDecision(shop.check(DATA, policy), Reason.STALE, "next heartbeat");
  }

  @Test
  void vsphereHealthNeedsTheWaiverEvenIfTheDriverHasAHeartbeat() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata/annotations",
        "{'%s': 'inaccessible', '%1$s-timestamp': 'Sun Mar  1 00:00:00 UTC 2026'}",
        "volumehealth.storage.kubernetes.io/health");
    shop.pass(20);
    expect(Reason.NO_HEARTBEAT);
  }

  @ParameterizedTest
  @CsvSource({"DEGRADED, SAFE", "INACCESSIBLE, NOT_FAILED"})
  void onlyAPolicyForDegradedActsOnTheReportOfANode(VolumeHealthStatusType status, Reason reason) {
    policy =
        ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(status)).allowingMissingHeartbeat();
    shop.isMonitoring = false;
    shop.pass(20);
    shop.set(
        CLAIMS,
        DATA,
        "/metadata/annotations",
        "{'csiaddons.openshift.io/volumehealth.n': '{\\'state\\': \\'unhealthy\\', \\'since\\': \\'%s\\', \\'lastChecked\\': \\'%s\\'}'}",
        shop.now.minusSeconds(300),
        shop.now);
    expect(reason);
  }

  @Test
  void aRestoredStatusGetsTheTimeOfItsConfirmation() {
    var rig = new ControllerRig("data");
    var restored =
        new VolumeHealthStatus(ControllerRig.OFFLINE.conditions(), rig.now.minusSeconds(7200));
    rig.api.patch(
        "data",
        "{'metadata': {'creationTimestamp': '%s', 'labels': {'velero.io/restore-name': 'r'}}, 'status': {'healthStatus': %s}}"
            .formatted(rig.now.minusSeconds(3600), restored.toJson()));
    rig.deliver();
    rig.report("data", ControllerRig.OFFLINE);
    rig.run(0);
    assertThat(rig.stored("data").lastTransitionTime()).isEqualTo(rig.now);
  }
}
