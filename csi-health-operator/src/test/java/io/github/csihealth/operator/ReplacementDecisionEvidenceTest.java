package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementDecisionFixture.DATA;
import static io.github.csihealth.operator.ReplacementDecisionFixture.POLICY;
import static io.github.csihealth.operator.ReplacementDecisionFixture.assertDecision;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static io.github.csihealth.reconcile.fixtures.Conditions.reportOf;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.reconcile.Heartbeat;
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

/**
 * The evidence that a replacement needs: a lasting failure, a recent poll, and a full view. A PVC
 * is <em>due</em> once it has failed for the policy's five minutes. The heartbeat's Lease has the
 * start of the last poll, and the last <em>contact</em>: the end of a poll that found a working
 * volume.
 *
 * <p>The view remembers the heartbeats that a check has read. The first check of a due PVC always
 * waits, and only a renewal after it shows that the monitor runs. So a check matters even if a test
 * ignores its result. A <em>failed check</em> is something else: one of the driver's health checks
 * of a volume has no result.
 *
 * <p>A <em>waiver</em> is an option of the policy that does without some evidence, such as {@code
 * allowingMissingHeartbeat}.
 */
class ReplacementDecisionEvidenceTest {
  private static final String POLL_START = "csihealth.github.io/poll-start";
  private static final int SECONDS_UNTIL_DUE = 300;

  private final Shop shop = new Shop();
  private final ReplacementDecisionFixture fixture = new ReplacementDecisionFixture(shop);

  @BeforeEach
  void start() {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");
  }

  /** Stores a copy of the heartbeat whose poll begins now, and which differs in one annotation. */
  private void putLeaseWithCurrentPoll(String name, String annotation, String value) {
    ObjectNode copy = shop.heartbeat().deepCopy();
    copy.withObject("/metadata").put("name", name);
    copy.withObject("/metadata/annotations")
        .put(POLL_START, shop.now().toString())
        .put(annotation, value);
    shop.put(HEARTBEATS, copy);
  }

  /** Renews the Lease 20 seconds later, as a monitor does between two polls, and checks once. */
  private Decision renewWithoutPollAndCheck() {
    shop.passSeconds(20);
    shop.heartbeat().withObject("/spec").put("renewTime", shop.now().toString());
    return fixture.check();
  }

  /** The lists that the view names, one after the other, until it needs no more. */
  private List<Resource> neededLists() {
    var lists = new ArrayList<Resource>();
    while (true) {
      Optional<Resource> next =
          shop.view()
              .neededList(
                  "shop", DATA, fixture.policy(), shop.snapshot(Set.copyOf(lists)), shop.now());
      if (next.isEmpty()) {
        return lists;
      }
      assertThat(lists).doesNotContain(next.get());
      lists.add(next.get());
    }
  }

  /**
   * Adds the tenants t0 and t1, and fails data-db-0 until its replacement is safe. Then the watch
   * delivers the deletion of a tenant's PVC that lists still have, as if the PVC was deleted just
   * after they were read.
   */
  private void failVolumeAndDeleteDuringTheList(String claim) {
    shop.addTenants(2);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.view().forget(CLAIMS, "bank", claim, shop.now());
  }

  // The failure

  @Test
  void aLoneFailureIsSafeOnceItIsDue() {
    fixture.pollAndExpect(Reason.NOT_FAILED);
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(4);
    fixture.pollAndExpect(Reason.TOO_EARLY);
    shop.pollAndPassMinutes(1);
    Decision safe = fixture.pollAndDecide(DATA, fixture.policy());
    assertDecision(safe, Reason.SAFE, "at least 300s");
    assertThat(safe.claimVersion())
        .isEqualTo(shop.get(CLAIMS, DATA).at("/metadata/resourceVersion").asText());
  }

  @ParameterizedTest
  @EnumSource(names = {"DEGRADED", "DATA_LOSS", "UNKNOWN"})
  void aStatusThatThePolicyDoesNotNameIsNoFailure(VolumeHealthStatusType status) {
    shop.storeHealthAndPoll(DATA, status);
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.NOT_FAILED);
  }

  @Test
  void aFaultThatOnlyThePodAndItsCsiNodeReportIsNoFailure() {
    shop.set(
        PODS,
        "db-0",
        "/status",
        "{'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s', 'healthConditions': [{'status': 'Inaccessible', 'reason': 'X'}]}]}",
        shop.now());
    shop.failNode("node-of-db-0", Shop.DRIVER);
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.NOT_FAILED);
  }

  @Test
  void aPvcThatIsUnknownOrTerminatingIsNotCalledHealthy() {
    fixture.failVolumeForTenMinutes();
    assertDecision(shop.check("typo", fixture.policy()), Reason.NO_CLAIM, "shop/typo");
    shop.terminate(CLAIMS, DATA);
    fixture.pollAndExpect(Reason.NO_CLAIM, "being deleted");
    shop.remove(CLAIMS, DATA);
    fixture.pollAndExpect(Reason.NO_CLAIM, "There is no PVC");
  }

  @ParameterizedTest
  @CsvSource({"DEGRADED, SAFE", "INACCESSIBLE, NOT_FAILED"})
  void onlyAPolicyForDegradedActsOnTheReportOfANode(VolumeHealthStatusType status, Reason reason) {
    fixture.usePolicy(
        ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(status)).allowingMissingHeartbeat());
    shop.monitor.stop();
    shop.pollAndPassMinutes(20);
    shop.annotate(
        CLAIMS,
        DATA,
        "csiaddons.openshift.io/volumehealth.n",
        "{'state': 'unhealthy', 'since': '%s', 'lastChecked': '%s'}"
            .formatted(shop.now().minusSeconds(SECONDS_UNTIL_DUE), shop.now()));
    fixture.pollAndExpect(reason);
  }

  // The heartbeat and the poll

  @Test
  void aPollMustHaveBegunWhenThePvcWasDue() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    Instant due = shop.now().plusSeconds(SECONDS_UNTIL_DUE);
    shop.advanceTo(due);
    // No number of renewals replaces a poll.
    for (int i = 0; i < 10; i++) {
      assertDecision(renewWithoutPollAndCheck(), Reason.STALE, "next poll");
    }
    shop.heartbeat()
        .withObject("/metadata/annotations")
        .put(POLL_START, due.minusMillis(1).toString());
    assertDecision(renewWithoutPollAndCheck(), Reason.STALE, "next poll");
    shop.heartbeat().withObject("/metadata/annotations").put(POLL_START, due.toString());
    assertDecision(renewWithoutPollAndCheck(), Reason.SAFE);
  }

  @Test
  void aHeartbeatWithoutPollStartShowsNoPoll() {
    shop.monitor.editHeartbeats(
        lease -> lease.withObject("/metadata/annotations").remove(POLL_START));
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(
        Reason.NO_HEARTBEAT, "Upgrade the health monitor", "allowingMissingHeartbeat");
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void theHeartbeatMustBeRenewedAfterEachChangeOfHealth() {
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    // Checking again does not help, but a renewal does.
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
    assertDecision(renewWithoutPollAndCheck(), Reason.SAFE);

    shop.storeHealthAndPoll(DATA, INACCESSIBLE, DEGRADED);
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
  }

  @Test
  void theHeartbeatMustBeRenewedAfterTheHealthWasStale() {
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.monitor.failCheckOf(DATA);
    fixture.pollAndExpect(Reason.STALE, "health is stale");
    shop.monitor.repairChecks();
    shop.monitor.poll();
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
  }

  @Test
  void aStaleHeartbeatCannotBeWaivedButAMissingOneCan() {
    fixture.failVolumeForTenMinutes();
    shop.monitor.stop();
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    fixture.pollAndExpect(Reason.STALE, "health is stale");
    shop.remove(HEARTBEATS, Heartbeat.leaseName(Shop.DRIVER, /* shard= */ ""));
    fixture.pollAndExpect(Reason.SAFE);
    // The other options do not waive a missing heartbeat.
    fixture.usePolicy(POLICY.allowingOnlyCopy().allowingForbiddenCsiNodes());
    fixture.pollAndExpect(
        Reason.NO_HEARTBEAT, "none for it in storage", "allowingMissingHeartbeat");
    shop.forbid(HEARTBEATS);
    fixture.pollAndExpect(Reason.NO_HEARTBEAT, "RBAC");
  }

  @Test
  void withoutATrustedNamespaceAHeartbeatCanOnlyBlock() {
    shop.restartTrustingNoHeartbeat();
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.NO_HEARTBEAT, "trustHeartbeatsIn");
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    fixture.pollAndExpect(Reason.SAFE);

    // A copy of the Lease in another namespace keeps the current poll start. The original's poll
    // start is then set back, and that is enough to block.
    ObjectNode forged = shop.heartbeat().deepCopy();
    forged.withObject("/metadata").put("namespace", "shop").put("name", "forged");
    shop.put(HEARTBEATS, forged);
    shop.heartbeat().withObject("/metadata/annotations").put(POLL_START, Instant.EPOCH.toString());
    assertDecision(renewWithoutPollAndCheck(), Reason.STALE, "next poll");
  }

  @ParameterizedTest
  @CsvSource({"true, SAFE", "false, OUTAGE"})
  void onlyATrustedHeartbeatShowsThatAnUnwatchedVolumeWorks(boolean isTrusted, Reason reason) {
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    shop.remove(CLAIMS, "data-db-1");
    shop.addTenants(1);
    if (!isTrusted) {
      shop.restartTrustingNoHeartbeat();
    }
    shop.restartWatchingOnly("shop");
    fixture.usePolicy(POLICY.allowingOnlyCopy().allowingMissingHeartbeat());
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @Test
  void anUntrustedHeartbeatDoesNotHideAGapThatAnotherOneLists() {
    fixture.addWorkingMajority();
    shop.restartTrustingNoHeartbeat();
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);

    // According to the forged Lease, t0 turned stale long after the failure, for another cause.
    ObjectNode real = shop.heartbeat();
    shop.remove(HEARTBEATS, real.at("/metadata/name").asText());
    shop.passSeconds(2 * 3600);
    shop.monitor.poll();
    ObjectNode forged = shop.heartbeat().deepCopy();
    forged.withObject("/metadata").put("namespace", "shop").put("name", "forged");
    shop.put(HEARTBEATS, forged);
    shop.put(HEARTBEATS, real);
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  @Test
  void anotherLeaseDoesNotProveThePoll() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.passSeconds(SECONDS_UNTIL_DUE);
    renewWithoutPollAndCheck(); // Starts the wait for a renewal.
    putLeaseWithCurrentPoll("of-another-driver", "csihealth.github.io/driver", "another");
    // This Lease covers only PVCs up to resourceVersion 1, so not data-db-0.
    putLeaseWithCurrentPoll("of-older-pvcs", "csihealth.github.io/claims-up-to", "1");
    assertDecision(renewWithoutPollAndCheck(), Reason.STALE, "next poll");
  }

  @Test
  void aLostPvcHasNotFailedAndAFaultAfterItsRestoreIsNew() {
    fixture.failVolumeForTenMinutes();
    shop.set(CLAIMS, DATA, "/status", "{'phase': 'Lost', 'healthStatus': null}");
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.NOT_FAILED);

    shop.set(CLAIMS, DATA, "/status", "{'phase': 'Bound'}");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    fixture.pollAndExpect(Reason.TOO_EARLY);
  }

  /** One of the driver's checks fails, and the others find only this status. */
  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, SAFE", "DEGRADED, STALE", "UNKNOWN, STALE"})
  void withAFailedCheckOnlyAFailureThatWasFoundAgainIsFresh(
      VolumeHealthStatusType found, Reason reason) {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE, DEGRADED);
    shop.monitor.setReport(DATA, withFailedCheck(reportOf(found)));
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(reason);
  }

  @ParameterizedTest
  @CsvSource({"DATA_LOSS, SAFE", "DEGRADED, STALE"})
  void withAFailedCheckOnlyADataLossThatWasFoundAgainIsFresh(
      VolumeHealthStatusType found, Reason reason) {
    fixture.usePolicy(ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(DATA_LOSS)));
    shop.storeHealthAndPoll(DATA, DATA_LOSS, DEGRADED);
    shop.monitor.setReport(DATA, withFailedCheck(reportOf(found)));
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(reason);
  }

  @Test
  void aDegradedVolumeWithAFailedCheckIsFreshButNotKnownToWork() {
    fixture.addWorkingMajority();
    var partial = withFailedCheck(reportOf(DEGRADED));
    shop.monitor.setReport("data-db-1", partial);
    shop.storeHealthAndPoll("data-db-1", DEGRADED);
    shop.pollAndPassMinutes(10);
    var onDegraded = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(DEGRADED));
    // The health of data-db-1 is fresh enough to replace it, but not to rely on it as a copy.
    assertDecision(fixture.pollAndDecide("data-db-1", onDegraded), Reason.SAFE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "no current heartbeat covers PVC data-db-1");
  }

  @Test
  void aWaiverDoesNotSkipThePollOfTheOnlyVolume() {
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    shop.remove(CLAIMS, "data-db-1");
    shop.forbid(CSI_NODES); // Only the check of a replica needs the CSINodes.
    fixture.usePolicy(POLICY.allowingOnlyCopy().allowingMissingHeartbeat());
    shop.monitor.setPollInterval(Duration.ofMinutes(5));
    fixture.failVolumeForTenMinutes();
    renewWithoutPollAndCheck(); // Starts the wait for a renewal.
    assertDecision(renewWithoutPollAndCheck(), Reason.STALE, "next poll");
    // An hour without a working volume starts no settle time, as the driver has no other volume.
    shop.pollAndPassMinutes(60);
    fixture.pollAndExpect(Reason.SAFE);
  }

  /** Only an untrusted copy of the Lease still says that all checks of the replica succeed. */
  @Test
  void anUntrustedHeartbeatDoesNotShowThatAReplicaWorks() {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll("data-db-1", DEGRADED);
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    ObjectNode forged = shop.heartbeat().deepCopy();
    forged.withObject("/metadata").put("namespace", "shop").put("name", "forged");
    shop.put(HEARTBEATS, forged);
    shop.monitor.setReport("data-db-1", withFailedCheck(reportOf(DEGRADED)));
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE);
  }

  @Test
  void aCheckThatReadNoHeartbeatDoesNotStartTheWaitForARenewal() {
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    var unused = fixture.checkWithoutLists();
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
  }

  @Test
  void aDriverThatIsTrustedWithoutAHeartbeatNeedsNone() {
    shop.monitor.stop();
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.NO_HEARTBEAT, "trustWithoutHeartbeat");
    shop.view().setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void theRenewalOfAnotherDriversHeartbeatDoesNotShowThatTheMonitorRuns() {
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
    shop.passSeconds(20);
    ObjectNode other = shop.heartbeat().deepCopy();
    other.withObject("/metadata").put("name", "other");
    other.withObject("/metadata/annotations").put("csihealth.github.io/driver", "another");
    other.withObject("/spec").put("renewTime", shop.now().toString());
    shop.put(HEARTBEATS, other);
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
  }

  @Test
  void theWaitOfOnePvcForARenewalDoesNotCountForAnother() {
    shop.addClaim("shop", "elsewhere", "other-driver");
    shop.storeHealthAndPoll("elsewhere", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    // This check starts the wait for a renewal, but only for the PVC that it is about.
    assertDecision(shop.check("elsewhere", fixture.policy()), Reason.NO_HEARTBEAT);
    shop.monitor.poll();
    assertDecision(fixture.check(), Reason.STALE, "next heartbeat");
  }

  @Test
  void vsphereHealthNeedsTheWaiverEvenIfTheDriverHasAHeartbeat() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata/annotations",
        "{'%1$s': 'inaccessible', '%1$s-timestamp': 'Sun Mar  1 00:00:00 UTC 2026'}",
        "volumehealth.storage.kubernetes.io/health");
    shop.pollAndPassMinutes(20);
    fixture.pollAndExpect(Reason.NO_HEARTBEAT);
  }

  // The view and the lists

  /**
   * A list that was not read blocks under any policy. If RBAC forbids a list, a policy can waive
   * only that of the heartbeats and that of the CSINodes.
   */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "VOLUMES")
  void eachListIsNeeded(Resource resource) {
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    ClusterSnapshot without = shop.snapshot(EnumSet.complementOf(EnumSet.of(resource)));
    fixture.usePolicy(POLICY.allowingMissingHeartbeat().allowingForbiddenCsiNodes());
    assertDecision(
        shop.view().checkReplacement("shop", DATA, fixture.policy(), without, shop.now()),
        Reason.INCOMPLETE_VIEW,
        "list of " + resource);

    shop.forbid(resource);
    boolean isWaived = resource == HEARTBEATS || resource == CSI_NODES;
    fixture.pollAndExpect(isWaived ? Reason.SAFE : Reason.INCOMPLETE_VIEW);
    fixture.usePolicy(POLICY);
    fixture.pollAndExpect(
        resource == HEARTBEATS ? Reason.NO_HEARTBEAT : Reason.INCOMPLETE_VIEW,
        "RBAC does not allow listing the " + resource);
  }

  @Test
  void theViewNamesOnlyListsThatCanChangeTheDecision() {
    assertThat(neededLists()).as("for a healthy PVC").isEmpty();
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    assertThat(neededLists())
        .containsExactly(
            HEARTBEATS, PODS, STATEFUL_SETS, Resource.DISRUPTION_BUDGETS, CSI_NODES, CLAIMS);

    shop.forbid(CSI_NODES);
    assertThat(neededLists()).as("nothing follows a forbidden list").endsWith(CSI_NODES);

    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    fixture.usePolicy(fixture.policy().allowingOnlyCopy());
    assertThat(neededLists())
        .as("without a replica, no CSINodes")
        .endsWith(Resource.DISRUPTION_BUDGETS, CLAIMS);

    shop.view().listStarted(CLAIMS, /* namespace= */ "");
    assertThat(neededLists()).as("while the view is incomplete").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"change", "creation", "deletion"})
  void aStalledWatchBlocks(String missed) {
    shop.addTenants(2);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.pauseWatch();
    switch (missed) {
      case "change" -> shop.storeHealthAndPoll("t0", INACCESSIBLE);
      case "creation" -> shop.addClaim("bank", "new");
      case "deletion" -> shop.remove(CLAIMS, "t0");
      default -> throw new AssertionError(missed);
    }
    // The last heartbeat stays valid without further polls. The list of PVCs reveals the stall.
    shop.monitor.stop();
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "catch up");
  }

  @Test
  void aWatchThatDeliveredADeletionDuringTheListDoesNotBlock() {
    failVolumeAndDeleteDuringTheList("t0");
    assertDecision(fixture.check(), Reason.SAFE);
  }

  /**
   * The view remembers the last 1,000 deleted PVCs. Once it forgets t0, the watch seems to have
   * missed the creation of t0.
   */
  @ParameterizedTest
  @CsvSource({"1000, SAFE", "1001, INCOMPLETE_VIEW"})
  void aThousandPvcsMayBeDeletedDuringTheList(int deletions, Reason reason) {
    failVolumeAndDeleteDuringTheList("t0");
    // t0 was the first deletion.
    for (int i = 1; i < deletions; i++) {
      shop.put(CLAIMS, Shop.json("{'metadata': {'namespace': 'bank', 'name': 'scratch'}}"));
      shop.remove(CLAIMS, "scratch");
    }
    assertDecision(fixture.check(), reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"change", "creation", "deletion", "recreation", "no UID"})
  void aDeliveredDeletionExcusesNothingElse(String missed) {
    failVolumeAndDeleteDuringTheList("t0");
    shop.pauseWatch();
    switch (missed) {
      case "change" -> shop.storeHealthAndPoll("t1", INACCESSIBLE);
      case "creation" -> shop.addClaim("bank", "new");
      case "deletion" -> shop.remove(CLAIMS, "t1");
      case "recreation" -> {
        // Only the UID changes, because a new version would reveal the stalled watch by itself.
        shop.get(CLAIMS, "t0").withObject("/metadata").put("uid", "next");
      }
      case "no UID" -> {
        // Without a UID, the deleted PVC cannot be matched with the listed one.
        ObjectNode withoutUid = shop.get(CLAIMS, "t0");
        withoutUid.withObject("/metadata").remove("uid");
        shop.view().observe(CLAIMS, withoutUid, shop.now());
        shop.view().forget(CLAIMS, "bank", "t0", shop.now());
      }
      default -> throw new AssertionError(missed);
    }
    assertDecision(fixture.check(), Reason.INCOMPLETE_VIEW, "catch up");
  }

  @Test
  void aListInProgressOrAMissingPvBlocks() {
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.view().listStarted(CLAIMS, /* namespace= */ "");
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "being listed");
    shop.view().listEnded(CLAIMS, /* namespace= */ "", shop.now());
    // The list may have hidden an outage, so the settle time of ten minutes starts.
    fixture.pollAndExpect(Reason.SETTLING, "not watched");
    shop.pollAndPassMinutes(10);
    shop.remove(VOLUMES, shop.volumeOf(DATA));
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "known PersistentVolume");
    shop.restartWithoutListing(/* settleTime= */ Duration.ZERO);
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "being listed");
  }

  @Test
  void aPvThatIsBoundToAnotherPvcBlocksTheReplacement() {
    fixture.failVolumeForTenMinutes();
    shop.set(VOLUMES, shop.volumeOf(DATA), "/spec/claimRef", "{'uid': 'other'}");
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "known PersistentVolume");
  }

  @Test
  void aStalledWatchThatMissedTheDeletionOfANewerPvcBlocks() {
    shop.addClaim("bank", "a");
    fixture.failVolumeForTenMinutes();
    shop.addClaim("bank", "m");
    // Only a listed PVC with a higher resourceVersion shows that "m" was deleted, and is not just
    // newer than the list. Give "a" that version. It is listed first, so the view must take the
    // highest version in the list, and not that of the last item.
    shop.set(CLAIMS, "a", "/metadata", "{'labels': {}}");
    fixture.pollAndExpect(Reason.SAFE);
    shop.pauseWatch();
    shop.remove(CLAIMS, "m");
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "catch up");
  }

  @ParameterizedTest
  @CsvSource({
    // the forbidden list, whether the message names the option
    "CSI_NODES, true",
    "PODS, false"
  })
  void onlyAForbiddenListOfCsiNodesNamesItsWaiver(Resource resource, boolean namesTheOption) {
    fixture.failVolumeForTenMinutes();
    shop.forbid(resource);
    assertThat(
            fixture
                .pollAndDecide(DATA, fixture.policy())
                .message()
                .contains("allowingForbiddenCsiNodes"))
        .isEqualTo(namesTheOption);
  }

  @Test
  void duringAListAHealthyPvcIsStillReportedAsNotFailed() {
    shop.view().listStarted(CLAIMS, /* namespace= */ "");
    assertDecision(fixture.check(), Reason.NOT_FAILED);
    shop.terminate(CLAIMS, DATA);
    assertDecision(fixture.check(), Reason.INCOMPLETE_VIEW, "being listed");
    shop.view().setVolumesForbidden();
    assertDecision(fixture.check(), Reason.INCOMPLETE_VIEW, "RBAC");
  }

  @Test
  void aMissingOrTerminatingPvcIsRecognizedWithoutPvs() {
    shop.restartWithoutListing(/* settleTime= */ Duration.ZERO);
    shop.view().setVolumesForbidden();
    assertDecision(shop.check("new", fixture.policy()), Reason.INCOMPLETE_VIEW);

    shop.view().listEnded(CLAIMS, /* namespace= */ "", shop.now());
    assertDecision(shop.check("new", fixture.policy()), Reason.NO_CLAIM);
    fixture.failVolumeForTenMinutes();
    assertDecision(fixture.check(), Reason.INCOMPLETE_VIEW, "RBAC");
    shop.terminate(CLAIMS, DATA);
    assertDecision(fixture.check(), Reason.NO_CLAIM, "being deleted");
  }
}
