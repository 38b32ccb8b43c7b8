package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementDecisionFixture.DATA;
import static io.github.csihealth.operator.ReplacementDecisionFixture.POLICY;
import static io.github.csihealth.operator.ReplacementDecisionFixture.assertDecision;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.reportOf;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How the decision tells one failure from an outage. The pod db-0 has the PVCs data-db-0, which is
 * to be replaced, and log-db-0. The settle time is ten minutes. The driver is disk, and only
 * heartbeats in the namespace storage are trusted.
 *
 * <p>The decision counts <em>domains</em>: the volumes of one node are one domain, and so are those
 * of one pod. There is an outage if:
 *
 * <ul>
 *   <li>more than ten domains have failed;
 *   <li>at least two have failed, and they are more than half of all;
 *   <li>another domain failed less than a day from data-db-0. This ends once the domains that have
 *       recovered from the outage outnumber those that are still failed;
 *   <li>the driver has other domains, and no other volume is known to work. The section "Evidence
 *       that the backend works" has the details.
 * </ul>
 *
 * <p>A volume is <em>stale</em> if no heartbeat confirms its health. The heartbeat lists a
 * <em>gap</em> for each volume that the monitor fails to check, and such a volume counts as failed
 * if it turned stale within an hour of the failure. A deselected volume is stale too, but has no
 * open gap, so its staleness is no failure.
 */
class ReplacementDecisionOutageTest {
  /** Failures that begin at least a day apart are unrelated. */
  private static final int MINUTES_OVER_A_DAY = 2000;

  /** A volume that turns stale more than an hour from a failure is unrelated to it. */
  private static final int MINUTES_OVER_AN_HOUR = 120;

  /** How many unchecked volumes a heartbeat can list. */
  private static final int HEARTBEAT_LIMIT = 32;

  /**
   * A heartbeat's Lease holds the stale PVCs in a Bloom filter of 11,000 characters. This limit
   * leaves 2,000 for the gaps and the rest of the Lease.
   */
  private static final int MAX_LEASE_LENGTH = 13_000;

  private final Shop shop = new Shop();
  private final ReplacementDecisionFixture fixture = new ReplacementDecisionFixture(shop);

  @BeforeEach
  void start() {
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 1, "data", "log");
  }

  /** A node selector term with one requirement. */
  private static String term(String key, String operator, String values) {
    String field = key.equals("metadata.name") ? "matchFields" : "matchExpressions";
    return "{'%s': [{'key': '%s', 'operator': '%s', 'values': [%s]}]}"
        .formatted(field, key, operator, values);
  }

  /**
   * Removes log-db-0, adds t0 in the namespace bank, and restarts the view for only the namespace
   * shop. The view then has the PV of t0, but not its PVC.
   */
  private void replaceLogByAnUnwatchedTenant() {
    shop.remove(CLAIMS, "log-db-0");
    shop.addTenants(1);
    shop.restartWatchingOnly("shop");
  }

  /** Of the other volumes, only t0 is then left to show that the backend works. */
  private void deselectAllButDataAndT0() {
    shop.monitor.deselect("log-db-0", "t1", "t2", "t3", "t4");
  }

  private void pinFirstTenantsToOneNode(int tenants) {
    IntStream.range(0, tenants).forEach(i -> shop.pin("t" + i, term("node", "In", "'a'")));
  }

  /**
   * Stores a copy of the heartbeat, with the annotation set to the current time. Nothing renews the
   * copy, so it stands for a second monitor that stops now.
   */
  private ObjectNode putCopyOfHeartbeat(String namespace, String driver, String annotation) {
    ObjectNode copy = shop.heartbeat().deepCopy();
    copy.withObject("/metadata")
        .put("namespace", namespace)
        .put("name", "copy")
        .withObject("/annotations")
        .put("csihealth.github.io/driver", driver)
        .put("csihealth.github.io/" + annotation, shop.now().toString());
    return shop.put(HEARTBEATS, copy);
  }

  /**
   * Adds the tenants, and deselects t0. Returns the current heartbeat of the monitor that takes t0
   * over, without storing it.
   *
   * @param claimsUpTo the highest resourceVersion that it covers; empty for no PVC
   */
  private ObjectNode addTenantsAndMoveT0ToAnotherShard(String claimsUpTo) {
    fixture.addWorkingMajority();
    shop.monitor.poll();
    ObjectNode shard = shop.heartbeat().deepCopy();
    shard.withObject("/metadata").put("name", "shard");
    shard.withObject("/metadata/annotations").put("csihealth.github.io/claims-up-to", claimsUpTo);
    shop.monitor.deselect("t0");
    return shard;
  }

  // Volumes that count as one failure

  @Test
  void theVolumesOfOnePodAreOneFailure() {
    shop.storeHealthAndPoll("log-db-0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.addTenants(3);
    fixture.pollAndExpect(Reason.SAFE);
    shop.recoverAndPoll("log-db-0");
    fixture.pollAndExpect(Reason.SETTLING, "recovered recently");
  }

  /** One of these pods is listed before db-0, and one after it. */
  @ParameterizedTest
  @ValueSource(strings = {"backup", "export"})
  void aVolumeThatOtherPodsShareIsAFailureOfItsOwn(String pod) {
    fixture.addWorkingMajority();
    shop.putPod(pod, Shop.NO_OWNER, "log-db-0");
    shop.storeHealthAndPoll("log-db-0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);
    shop.setPodStatus(pod, "Succeeded");
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aPvcOfTheSameNameInAnotherNamespaceIsASeparateFailure() {
    fixture.addWorkingMajority();
    // The pod names a PVC t0 in the shop, but the t0 that fails is in the bank.
    shop.set(
        PODS,
        "db-0",
        "/spec",
        "{'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': 'data-db-0'}}, {'name': 'x', 'persistentVolumeClaim': {'claimName': 't0'}}]}");
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  /** The 15 failed tenants are an outage, unless they are pinned to data-db-0's node. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        // key | operator | values for data-db-0 | values for the failed tenants | reason
        "kubernetes.io/hostname | In | 'a' | 'a' | SAFE",
        "topology.topolvm.io/node | In | 'a' | 'a' | SAFE",
        "openebs.io/nodename | In | 'a' | 'a' | SAFE",
        "example.com/nodeName | In | 'a' | 'a' | SAFE",
        "example.com/host-id | In | 'a' | 'a' | SAFE",
        "metadata.name | In | 'a' | 'a' | SAFE",
        "kubernetes.io/hostname | In | 'a' | 'b' | OUTAGE",
        "kubernetes.io/hostname | In | 'a', 'b' | 'a', 'b' | OUTAGE",
        "kubernetes.io/hostname | NotIn | 'a' | 'a' | OUTAGE",
        "topology.kubernetes.io/zone | In | 'a' | 'a' | OUTAGE",
        "example.com/nodepool | In | 'a' | 'a' | OUTAGE"
      })
  void theVolumesOfOneNodeAreOneFailure(
      String key, String operator, String own, String other, Reason reason) {
    shop.addTenants(20);
    shop.pin(DATA, term(key, operator, own));
    for (int i = 0; i < 15; i++) {
      shop.pin("t" + i, term(key, operator, other));
      shop.storeHealthAndPoll("t" + i, INACCESSIBLE);
    }
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @Test
  void aVolumeWithAlternativeAffinitiesIsNotPinned() {
    fixture.addWorkingMajority();
    String node = term("kubernetes.io/hostname", "In", "'a'");
    shop.pin(DATA, node);
    shop.pin("t0", node);
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.pin("t0", node + "," + term("kubernetes.io/hostname", "In", "'b'"));
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  /** If the ended pod counted as a user of data-db-0, the volumes of db-0 would be two domains. */
  @Test
  void aFailedBackupPodDoesNotSplitAFailure() {
    fixture.addWorkingMajority();
    shop.putPod("backup", Shop.owner("example.com/v1", "Workflow"), DATA);
    shop.setPodStatus("backup", "Failed");
    shop.storeHealthAndPoll("log-db-0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void volumesThatTheSameTwoPodsUseAreOneFailure() {
    fixture.addWorkingMajority();
    shop.putPod("backup", Shop.NO_OWNER, "log-db-0", DATA);
    shop.storeHealthAndPoll("log-db-0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    // The workload is checked after the outage, so this reason shows that there is no outage.
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "different owners");
  }

  @Test
  void aVolumeIsPinnedByAnyRequirementOfItsTerm() {
    fixture.addWorkingMajority();
    String zoneAndNode =
        "{'matchExpressions': [{'key': 'zone', 'operator': 'In', 'values': ['z']}, {'key': 'node', 'operator': 'In', 'values': ['a']}]}";
    List.of(DATA, "t0").forEach(name -> shop.pin(name, zoneAndNode));
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  /** Two of three domains have failed: db-0 and t5. The third is the node of t0 to t4. */
  @Test
  void theWorkingVolumesOfOneNodeCountAsOne() {
    shop.addTenants(6);
    pinFirstTenantsToOneNode(5);
    shop.storeHealthAndPoll("t5", INACCESSIBLE);
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  /** Only two of four domains have failed: db-0, and the node of t0 to t10. t11 and t12 work. */
  @Test
  void theFailedVolumesOfAnotherNodeCountAsOne() {
    shop.addTenants(13);
    pinFirstTenantsToOneNode(11);
    IntStream.range(0, 11).forEach(i -> shop.storeHealthAndPoll("t" + i, INACCESSIBLE));
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  /**
   * Two failures are left: db-0 and t3. Three recoveries would outnumber them, but t0 to t2 share a
   * node.
   */
  @Test
  void theRecoveredVolumesOfOneNodeCountAsOne() {
    shop.addTenants(10);
    pinFirstTenantsToOneNode(3);
    List.of("t0", "t1", "t2", "t3").forEach(name -> shop.storeHealthAndPoll(name, INACCESSIBLE));
    fixture.failVolumeForTenMinutes();
    List.of("t0", "t1", "t2").forEach(shop::recoverAndPoll);
    shop.pollAndPassMinutes(20); // Past the settle time.
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  // Other failures

  @ParameterizedTest
  @CsvSource({
    // status, actedOn, reason
    "INACCESSIBLE, INACCESSIBLE, OUTAGE",
    "DATA_LOSS, INACCESSIBLE, OUTAGE",
    "UNKNOWN, INACCESSIBLE, OUTAGE",
    "DEGRADED, INACCESSIBLE, SAFE",
    "DEGRADED, DEGRADED, OUTAGE"
  })
  void anotherVolumeCountsAsFailedIfItIsUnusableOrThePolicyActsOnItsStatus(
      VolumeHealthStatusType status, VolumeHealthStatusType actedOn, Reason reason) {
    fixture.usePolicy(
        ReplacementPolicy.after(Duration.ofMinutes(5), EnumSet.of(INACCESSIBLE, actedOn))
            .allowingOnlyCopy());
    fixture.addWorkingMajority();
    shop.monitor.deselect("t0"); // So that only its stored health counts.
    shop.storeHealthAndPoll("t0", status);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @ParameterizedTest
  @CsvSource({"t0, t1", "t1, t0"})
  void anOldFailureDoesNotHideOneThatBeganWithThisFailure(String old, String recent) {
    shop.addTenants(20);
    shop.storeHealthAndPoll(old, INACCESSIBLE);
    shop.pollAndPassMinutes(2 * 24 * 60);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.storeHealthAndPoll(recent, INACCESSIBLE);
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  /** Volumes in two namespaces cannot share a pod, so the decision needs no list of pods. */
  @Test
  void anOutageInSeveralNamespacesCostsNoRequest() {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    assertDecision(fixture.checkWithoutLists(), Reason.OUTAGE);
  }

  /**
   * data-db-0 and t0 fail in minute 0, and stay failed. The recoveries of t1 to t3 outnumber them,
   * and so end the outage. But a recovery counts only if its volume failed within ten minutes of
   * minute 0, and recovered after minute 0.
   */
  @ParameterizedTest
  @CsvSource({
    // failureMinute, recoveryMinute, reason
    "-5, 1, SAFE",
    "-5, -1, OUTAGE",
    "-5, 0, OUTAGE",
    "-10, 1, SAFE",
    "-11, 1, OUTAGE",
    "10, 11, SAFE",
    "11, 12, OUTAGE"
  })
  void recoveriesCountOnlyIfTheyBelongToTheSameOutage(
      int failureMinute, int recoveryMinute, Reason reason) {
    shop.addTenants(20);
    for (int minute = -11; minute <= 12; minute++) {
      for (String name : List.of("t1", "t2", "t3")) {
        if (minute == failureMinute) {
          shop.storeHealthAndPoll(name, INACCESSIBLE);
        } else if (minute == recoveryMinute) {
          shop.recoverAndPoll(name);
        }
      }
      if (minute == 0) {
        List.of(DATA, "t0").forEach(name -> shop.storeHealthAndPoll(name, INACCESSIBLE));
      }
      shop.pollAndPassMinutes(1);
    }
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(reason);
  }

  @Test
  void aFailureOfAnotherDriverIsNoOutageWhicheverIsSeenFirst() {
    shop.addClaim("bank", "elsewhere", "other-driver");
    shop.storeHealthAndPoll("elsewhere", INACCESSIBLE);
    shop.restart(); // The new view sees the failed PVC before the PV that names its driver.
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aTerminatingPvcOfThePodDoesNotMakeAnOutageCostRequests() {
    fixture.addWorkingMajority();
    List.of("t0", "log-db-0").forEach(name -> shop.storeHealthAndPoll(name, INACCESSIBLE));
    shop.terminate(CLAIMS, "log-db-0");
    fixture.failVolumeForTenMinutes();
    assertDecision(fixture.checkWithoutLists(), Reason.OUTAGE);
  }

  /**
   * The decision assumes that a pod has at most 64 volumes. Up to 64 failures may therefore be
   * those of one pod, and only the list of pods can show that.
   */
  @ParameterizedTest
  @CsvSource({"64, INCOMPLETE_VIEW", "65, OUTAGE"})
  void moreFailuresInANamespaceThanAPodHasVolumesCostNoRequest(int failures, Reason reason) {
    String health = new VolumeHealthStatus(OFFLINE.faults(), shop.now()).toJson();
    // The remaining failure is that of data-db-0.
    for (int i = 1; i < failures; i++) {
      shop.put(
          CLAIMS,
          Shop.json(
              "{'metadata': {'namespace': 'shop', 'name': 'v%s'}, 'status': {'phase': 'Bound', 'healthStatus': %s}}",
              i, health));
    }
    shop.monitor.stop();
    fixture.failVolumeForTenMinutes();
    assertDecision(fixture.checkWithoutLists(), reason);
  }

  /** Two of three domains have failed: db-0 and t0. With log-db-0 as a fourth, it would be half. */
  @Test
  void theVolumesOfTheSamePodDoNotCountAsWorking() {
    shop.addTenants(2);
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE, "unhealthy too");
  }

  /** Two failures are left, so it would take three other recoveries to end the outage. */
  @Test
  void theVolumesOfTheSamePodDoNotCountAsRecovered() {
    shop.addTenants(12);
    shop.pollAndPassMinutes(20);
    List.of("t0", "t1", "t2", "log-db-0", DATA)
        .forEach(name -> shop.storeHealthAndPoll(name, INACCESSIBLE));
    shop.pollAndPassMinutes(1);
    List.of("t1", "t2", "log-db-0").forEach(shop::recoverAndPoll);
    shop.pollAndPassMinutes(20); // Past the settle time.
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  // Volumes that the monitor cannot check

  /** t0 turns stale with the failure, as on the same array, while the other tenants work. */
  @Test
  void aWorkingVolumeOnAnotherArrayHidesNoOutage() {
    fixture.addWorkingMajority();
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
    // Neither two days nor a restart and its settle time end the outage.
    shop.pollAndPassMinutes(3000);
    shop.restart();
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
    shop.monitor.repairChecks();
    fixture.pollAndExpect(Reason.SETTLING, "recovered recently");
    shop.pollAndPassMinutes(9);
    fixture.pollAndExpect(Reason.SETTLING);
    shop.pollAndPassMinutes(1);
    fixture.pollAndExpect(Reason.SAFE);
  }

  /** The failure begins a minute later, so the volumes turn stale 60 or 61 minutes before it. */
  @ParameterizedTest
  @CsvSource({"59, OUTAGE", "60, SAFE"})
  void aVolumeThatTurnedStaleLongBeforeDoesNotCount(int minutes, Reason reason) {
    fixture.addWorkingMajority();
    List.of("t0", "t1", "t2", "t3")
        .forEach(name -> shop.monitor.setReport(name, VolumeHealthReport.UNKNOWN));
    shop.pollAndPassMinutes(minutes);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @ParameterizedTest
  @CsvSource({"60, OUTAGE", "61, SAFE"})
  void aVolumeThatTurnedStaleMoreThanAnHourLaterDoesNotCount(int minutes, Reason reason) {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(minutes);
    shop.monitor.failCheckOf("t0");
    fixture.pollAndExpect(reason);
  }

  @Test
  void aFailureThatCannotBeStoredCountsTowardAnOutage() {
    fixture.addWorkingMajority();
    // The shop rejects the monitor's patches, so the PVC never shows this report.
    shop.monitor.setReport("t0", reportOf(INACCESSIBLE));
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
  }

  /**
   * The first column is the annotation that is damaged, if any. A damaged heartbeat does not say
   * which volumes have a gap, so any stale volume may have one.
   */
  @ParameterizedTest
  @CsvSource({
    "'', SAFE",
    "csihealth.github.io/poll-start, OUTAGE",
    "csihealth.github.io/unchecked, OUTAGE"
  })
  void anUnselectedVolumeCountsTowardAnOutageOnlyIfTheHeartbeatIsDamaged(
      String damaged, Reason reason) {
    fixture.addWorkingMajority();
    shop.monitor.deselect("t0");
    if (!damaged.isEmpty()) {
      shop.monitor.editHeartbeats(
          lease -> lease.withObject("/metadata/annotations").put(damaged, "?"));
    }
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  /**
   * The gaps begin two hours before the failure, which is too early to count. But a heartbeat lists
   * only 32 gaps, and the decision assumes that an unlisted one began with the failure.
   */
  @ParameterizedTest
  @CsvSource({"31, SAFE", "32, SAFE", "33, OUTAGE", "40, OUTAGE"})
  void staleVolumesBeyondTheHeartbeatsLimitCountTowardAnOutage(int stale, Reason reason) {
    shop.addTenants(100);
    IntStream.range(0, stale).forEach(i -> shop.monitor.failCheckOf("t" + i));
    shop.pollAndPassMinutes(MINUTES_OVER_AN_HOUR);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
    assertThat(shop.heartbeat().toString())
        .as("the Lease stays small however many volumes are stale")
        .hasSizeLessThan(MAX_LEASE_LENGTH);
  }

  /**
   * t0 turns stale together with the failure, so it counts as failed. It must go on counting,
   * although its monitor stops too late to be related to the failure.
   */
  @Test
  void aStaleVolumeStaysRelatedWhenItsMonitorStopsLater() {
    fixture.addWorkingMajority();
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    shop.pollAndPassMinutes(MINUTES_OVER_AN_HOUR);
    shop.monitor.poll();

    // Nothing renews this copy, so it stands for t0's monitor, which stops now.
    ObjectNode shard = shop.heartbeat().deepCopy();
    shard.withObject("/metadata").put("name", "shard");
    shop.put(HEARTBEATS, shard);

    // The running monitor gives up t0, so its next poll ends the gap of t0.
    shop.monitor.deselect("t0");
    shop.pollAndPassMinutes(5);
    // Polls within the next hour keep the ended gap in the heartbeat.
    shop.monitor.poll();
    shop.pollAndPassMinutes(MINUTES_OVER_AN_HOUR);
    // This later poll drops the gap, so only the copy still says when t0 turned stale.
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
  }

  /** t0 first turns stale 101 minutes before the failure, so only its second gap can count. */
  @Test
  void aVolumeThatTurnsStaleASecondTimeCountsFromThen() {
    fixture.addWorkingMajority();
    shop.monitor.failCheckOf("t0");
    shop.pollAndPassMinutes(70);
    shop.monitor.repairChecks();
    shop.pollAndPassMinutes(30);
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
  }

  @Test
  void aStaleVolumeOfTheSamePodIsNoSecondFailure() {
    fixture.addWorkingMajority();
    shop.monitor.failCheckOf("log-db-0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aVolumeWithAnOldFailureCountsAgainWhenItTurnsStale(boolean hasRecovered) {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    if (hasRecovered) {
      shop.recoverAndPoll("t0");
    }
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  @Test
  void aVolumeThatIsStaleSinceAnUnknownTimeCountsHoweverOldTheFailureIs() {
    shop.addTenants(100);
    // One more than the heartbeat can list.
    IntStream.rangeClosed(0, HEARTBEAT_LIMIT).forEach(i -> shop.monitor.failCheckOf("t" + i));
    shop.pollAndPassMinutes(MINUTES_OVER_AN_HOUR);
    fixture.failVolumeForTenMinutes();
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
  }

  /**
   * t39 is stale and has no gap. A full heartbeat omits ended gaps before open ones, so this one
   * has omitted no open gap, and t39 does not count as failed.
   */
  @Test
  void aHeartbeatThatIsFullOfEndedGapsOmitsNoStaleVolume() {
    shop.addTenants(40);
    IntStream.range(0, HEARTBEAT_LIMIT).forEach(i -> shop.monitor.failCheckOf("t" + i));
    shop.pollAndPassMinutes(1);
    shop.monitor.repairChecks();
    shop.monitor.deselect("t39");
    shop.pollAndPassMinutes(20);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    // the namespace and the driver of the second heartbeat, reason
    "storage, disk, OUTAGE",
    "storage, other-driver, SAFE",
    "shop, disk, SAFE"
  })
  void onlyAStoppedMonitorOfTheDriverMakesItsVolumesCountAsFailed(
      String namespace, String driver, Reason reason) {
    fixture.addWorkingMajority();
    shop.monitor.deselect("t0");
    shop.monitor.poll();
    putCopyOfHeartbeat(namespace, driver, "last-contact");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @Test
  void aLeftoverHeartbeatDoesNotHideThatAVolumeTurnedStale() {
    fixture.addWorkingMajority();
    shop.monitor.poll();
    putCopyOfHeartbeat("storage", Shop.DRIVER, "last-contact");
    shop.pollAndPassMinutes(MINUTES_OVER_AN_HOUR);
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE, "turned stale");
  }

  @ParameterizedTest
  @CsvSource({"0, OUTAGE", "120, SAFE"})
  void theVolumesOfAnotherMonitorTurnStaleWhenItStops(int minutesBeforeTheFailure, Reason reason) {
    String aboveEachResourceVersion = "9999";
    ObjectNode shard = addTenantsAndMoveT0ToAnotherShard(aboveEachResourceVersion);
    shop.pollAndPassMinutes(minutesBeforeTheFailure);
    fixture.failVolumeForTenMinutes();
    // The other monitor last renewed this Lease at the start of the test, and then stopped.
    shop.put(HEARTBEATS, shard);
    fixture.pollAndExpect(reason);
  }

  @Test
  void theVolumesOfARunningMonitorThatCoversNoPvcAreStale() {
    ObjectNode shard = addTenantsAndMoveT0ToAnotherShard(/* claimsUpTo= */ "");
    shop.monitor.poll();
    fixture.failVolumeForTenMinutes();
    shard.withObject("/spec").put("renewTime", shop.now().toString());
    shop.put(HEARTBEATS, shard);
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  // Evidence that the backend works
  //
  // If the driver has volumes in other domains, some other volume must be fully checked and work.
  // A volume is fully checked if it is not stale, and none of its checks has failed. If no other
  // volume is fully checked, the reason is STALE. If those that are have all failed, it is OUTAGE,
  // even if they failed over a day earlier. For namespaces that the view does not watch, the
  // heartbeat must show that the monitor has found a working volume. Otherwise the reason is
  // OUTAGE.

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, OUTAGE", "DATA_LOSS, OUTAGE", "DEGRADED, SAFE"})
  void onlyAWorkingVolumeShowsThatTheBackendWorks(VolumeHealthStatusType status, Reason reason) {
    fixture.addWorkingMajority();
    // Neither another driver's volume nor a Terminating PVC shows it.
    shop.addClaim("bank", "elsewhere", "other-driver");
    shop.addClaim("bank", "deleted");
    shop.terminate(CLAIMS, "deleted");
    deselectAllButDataAndT0();
    shop.storeHealthAndPoll("t0", status);
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
    shop.monitor.deselect("t0");
    fixture.pollAndExpect(Reason.STALE, "all other volumes");
  }

  @Test
  void aVolumeThatItsNodesReportAsFailedDoesNotShowThatTheBackendWorks() {
    fixture.usePolicy(
        ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE, DEGRADED))
            .allowingOnlyCopy());
    fixture.addWorkingMajority();
    deselectAllButDataAndT0();
    shop.annotate(CLAIMS, "t0", "csiaddons.openshift.io/volumehealth.n", "{'state': 'unhealthy'}");
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  @Test
  void aVolumeWithACopiedFailureDoesNotShowThatTheBackendWorks() {
    fixture.addWorkingMajority();
    deselectAllButDataAndT0();
    // t0 was restored, and is newer than its failure, which therefore comes from the backup.
    shop.set(
        CLAIMS,
        "t0",
        "/metadata",
        "{'labels': {'velero.io/restore-name': 'r'}, 'creationTimestamp': '%s'}",
        shop.now().plusSeconds(60));
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    shop.pollAndPassMinutes(MINUTES_OVER_A_DAY);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  @Test
  void anUnboundPvcDoesNotShowThatTheBackendWorks() {
    shop.addTenants(1);
    shop.monitor.deselect("log-db-0", "t0");
    shop.put(CLAIMS, Shop.json("{'metadata': {'namespace': 'bank', 'name': 'pending'}}"));
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.STALE, "all other volumes");
  }

  @Test
  void anotherDriversVolumeDoesNotShowThatTheBackendWorksEvenIfHeartbeatsAreWaived() {
    fixture.usePolicy(fixture.policy().allowingMissingHeartbeat());
    shop.addTenants(1);
    shop.addClaim("bank", "elsewhere", "other-driver");
    shop.monitor.deselect("log-db-0", "t0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.STALE, "all other volumes");
  }

  @Test
  void aTerminatingPvcDoesNotShowThatTheBackendWorks() {
    shop.addTenants(2);
    shop.terminate(CLAIMS, "t0");
    shop.monitor.deselect("t1", "log-db-0");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.STALE, "all other volumes");
  }

  @Test
  void theHeartbeatMustShowThatAVolumeInAnotherNamespaceWorks() {
    replaceLogByAnUnwatchedTenant();
    shop.pollAndPassMinutes(1);
    shop.monitor.failCheckOf("t0");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.OUTAGE, "not watched");
    shop.monitor.repairChecks();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aReleasedVolumeInAnotherNamespaceNeedNotWork() {
    replaceLogByAnUnwatchedTenant();
    shop.set(VOLUMES, shop.volumeOf("t0"), "/status", "{'phase': 'Released'}");
    // log-db-0 returns, and fails with data-db-0. So the driver has another volume, but none that
    // works. That is safe only because no bound volume is left outside the domain of db-0.
    shop.addClaim("shop", "log-db-0");
    shop.storeHealthAndPoll("log-db-0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aVolumeWithAFailedCheckDoesNotShowThatTheBackendWorks() {
    shop.addTenants(1);
    shop.monitor.deselect("log-db-0");
    shop.monitor.setReport("t0", withFailedCheck(reportOf(DEGRADED)));
    shop.storeHealthAndPoll("t0", DEGRADED);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.STALE, "all other volumes");
  }

  @Test
  void vsphereHealthShowsThatTheBackendWorksOnlyIfHeartbeatsAreWaived() {
    shop.addTenants(1);
    shop.monitor.deselect("log-db-0", "t0");
    shop.annotate(CLAIMS, "t0", "volumehealth.storage.kubernetes.io/health", "accessible");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.STALE, "all other volumes");
    fixture.usePolicy(fixture.policy().allowingMissingHeartbeat());
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aVolumeInAnotherNamespaceNeedNotWorkIfItIsDeletedOrHasAnotherDriver() {
    shop.addClaim("bank", "elsewhere", "other-driver");
    replaceLogByAnUnwatchedTenant();
    shop.remove(VOLUMES, shop.volumeOf("t0"));
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aVolumeInAnotherNamespaceMustHaveWorkedSinceTheMinimumAge() {
    replaceLogByAnUnwatchedTenant();
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(4);
    shop.monitor.poll(); // t0 last works a minute before the minimum age of five.
    shop.monitor.failCheckOf("t0");
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.OUTAGE, "not watched");
  }

  @ParameterizedTest
  @CsvSource({
    // the namespace and the driver of the second heartbeat, reason
    "storage, disk, SAFE",
    "storage, other-driver, OUTAGE",
    "shop, disk, OUTAGE"
  })
  void onlyATrustedHeartbeatOfTheDriverShowsAWorkingVolume(
      String namespace, String driver, Reason reason) {
    replaceLogByAnUnwatchedTenant();
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    putCopyOfHeartbeat(namespace, driver, "last-contact");
    shop.passSeconds(1);
    fixture.pollAndExpect(reason);
  }

  // The settle time
  //
  // The monitor has contact while its polls find a working volume. If it has had none for more
  // than two poll intervals plus a minute, the next contact starts the settle time.

  @Test
  void aRecoveryOnTheSameNodeStartsTheSettleTime() {
    fixture.addWorkingMajority();
    shop.pinToNode(DATA);
    shop.pinToNode("t0");
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);

    shop.recoverAndPoll("t0");
    shop.pollAndPassMinutes(9);
    fixture.pollAndExpect(Reason.SETTLING);
    shop.pollAndPassMinutes(1);
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    // interruption, otherVolumes, reason after nine minutes
    "restart, 1, SETTLING",
    "restart, 0, SAFE",
    "relist, 1, SETTLING",
    "relist, 0, SAFE"
  })
  void aGapInTheWatchStartsTheSettleTimeOnlyIfTheDriverHasOtherVolumes(
      String interruption, int otherVolumes, Reason reason) {
    shop.remove(CLAIMS, "log-db-0");
    shop.addTenants(otherVolumes);
    fixture.failVolumeForTenMinutes();
    if (interruption.equals("restart")) {
      shop.restart();
    } else {
      shop.view().listStarted(CLAIMS, /* namespace= */ "");
      shop.view().listEnded(CLAIMS, /* namespace= */ "", shop.now());
    }
    shop.pollAndPassMinutes(9);
    fixture.pollAndExpect(reason);
    shop.pollAndPassMinutes(1);
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aPeriodWithoutAWorkingVolumeStartsTheSettleTime() {
    shop.monitor.setPollInterval(Duration.ofMinutes(1));
    // No poll runs in these ten minutes, which are many poll intervals.
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SETTLING, "found no working volume");
    for (int minute = 0; minute < 10; minute++) {
      fixture.pollAndExpect(Reason.SETTLING);
      shop.pollAndPassMinutes(1);
    }
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"660, SAFE", "661, SETTLING"})
  void theMonitorMayFindNoWorkingVolumeForTwoPollIntervalsPlusAMinute(int seconds, Reason reason) {
    shop.monitor.setPollInterval(Duration.ofMinutes(5));
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    // First some polls whose distance is within the limit of 2 * 300 + 60 seconds.
    for (int poll = 0; poll < 2; poll++) {
      shop.pollAndPassMinutes(10);
    }
    shop.monitor.poll();
    shop.passSeconds(seconds);
    fixture.pollAndExpect(reason);
  }

  @Test
  void deletingTheOtherPvcOfAnOutageStartsTheSettleTime() {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    shop.terminate(CLAIMS, "t0");
    fixture.pollAndExpect(Reason.SETTLING);
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.SAFE);
  }

  /**
   * A replacement annotates the old PV with "claim" while it deletes the PVC. "awaiting-ready"
   * comes only once there is a new PVC, so it does not explain a deletion.
   */
  @ParameterizedTest
  @CsvSource({
    // the annotation on the PV of t0, isTerminating (or else gone), reason
    "claim, true, SAFE",
    "claim, false, SAFE",
    "awaiting-ready, true, SETTLING"
  })
  void aDeletionByAReplacementDoesNotStartTheSettleTime(
      String recordAnnotation, boolean isTerminating, Reason reason) {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    shop.set(
        VOLUMES,
        shop.volumeOf("t0"),
        "/metadata/annotations",
        "{'csihealth.github.io/%s': '{}'}",
        recordAnnotation);
    if (isTerminating) {
      shop.terminate(CLAIMS, "t0");
    } else {
      shop.remove(CLAIMS, "t0");
    }
    fixture.pollAndExpect(reason);
  }

  @Test
  void deselectingAVolumeWhoseChecksFailStartsTheSettleTime() {
    fixture.addWorkingMajority();
    shop.monitor.failCheckOf("t0");
    fixture.failVolumeForTenMinutes();
    // For the heartbeat, the gap in the checks of t0 ends when t0 is no longer selected.
    shop.monitor.deselect("t0");
    fixture.pollAndExpect(Reason.SETTLING, "recovered recently");
  }

  @Test
  void aPvcThatAListShowsAsRecreatedCountsAsDeleted() {
    fixture.addWorkingMajority();
    shop.storeHealthAndPoll("t0", INACCESSIBLE);
    fixture.failVolumeForTenMinutes();
    // A new UID under the old name, without an event for the deletion.
    shop.addClaim("bank", "t0");
    fixture.pollAndExpect(Reason.SETTLING);
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aPeriodWithoutAWorkingVolumeInAnotherNamespaceStartsTheSettleTime() {
    shop.monitor.setPollInterval(Duration.ofMinutes(1));
    replaceLogByAnUnwatchedTenant();
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SETTLING, "found no working volume");
  }

  @Test
  void theOnlyVolumeOfADriverNeedsNoSettleTime() {
    shop.monitor.setPollInterval(Duration.ofMinutes(1));
    shop.remove(CLAIMS, "log-db-0");
    // No poll runs for five minutes, so the next one ends a period without a working volume.
    shop.pollAndPassMinutes(5);
    shop.pollAndPassMinutes(1);
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(6); // The failure is old enough, but the settle time has not passed.
    fixture.pollAndExpect(Reason.SAFE);
  }

  /** The empty namespace stands for a list of the whole cluster. */
  @ParameterizedTest
  @ValueSource(strings = {"", "shop"})
  void eachRelistStartsTheSettleTimeEvenIfTheOtherVolumesShareTheNode(String namespace) {
    List.of(DATA, "log-db-0").forEach(name -> shop.pin(name, term("node", "In", "'a'")));
    shop.restartWithoutListing(/* settleTime= */ Duration.ofMinutes(10));
    shop.view().setNamespaces(Set.of("shop"));
    // The first lists. PVs are always listed for the whole cluster.
    for (var resource : List.of(CLAIMS, VOLUMES)) {
      shop.all(resource).forEach(object -> shop.view().observe(resource, object, shop.now()));
      shop.view().listEnded(resource, resource == CLAIMS ? namespace : "", shop.now());
    }
    fixture.failVolumeForTenMinutes();
    for (int relist = 0; relist < 2; relist++) {
      shop.view().listStarted(CLAIMS, namespace);
      shop.view().listEnded(CLAIMS, namespace, shop.now());
      shop.pollAndPassMinutes(9);
      fixture.pollAndExpect(Reason.SETTLING, "not watched");
      shop.pollAndPassMinutes(1);
      fixture.pollAndExpect(Reason.SAFE);
    }
  }

  @Test
  void aRelistOfPvsDoesNotStartTheSettleTime() {
    fixture.failVolumeForTenMinutes();
    shop.view().listStarted(VOLUMES, /* namespace= */ "");
    shop.view().listEnded(VOLUMES, /* namespace= */ "", shop.now());
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    // the namespace and the driver of the second heartbeat, reason
    "storage, disk, SETTLING",
    "storage, other-driver, SAFE",
    "shop, disk, SAFE"
  })
  void eachTrustedHeartbeatOfTheDriverCanStartTheSettleTime(
      String namespace, String driver, Reason reason) {
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    putCopyOfHeartbeat(namespace, driver, "contact-restored");
    fixture.pollAndExpect(reason);
  }

  @Test
  void aRestoredContactCountsNoLaterThanFromTheRenewalOfItsLease() {
    fixture.failVolumeForTenMinutes();
    shop.monitor.poll();
    // The contact is said to be restored now, but the Lease was renewed a settle time ago.
    putCopyOfHeartbeat("storage", Shop.DRIVER, "contact-restored")
        .withObject("/spec")
        .put("renewTime", shop.now().minusSeconds(600).toString());
    fixture.pollAndExpect(Reason.SAFE);
  }
}
