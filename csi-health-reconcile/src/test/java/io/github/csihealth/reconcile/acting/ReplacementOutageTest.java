package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClusterSnapshot;
import io.github.csihealth.reconcile.ClusterView;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.fixtures.Shop;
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

/** How a replacement tells one failure from an outage. */
class ReplacementOutageTest extends ReplacementFixture {

  @BeforeEach
  void start() {
    policy = POLICY.allowingOnlyCopy();
    shop.database(STATEFUL_SET, 1, "data", "log");
  }

  private static String term(String key, String operator, String values) {
    String field = key.equals("metadata.name") ? "matchFields" : "matchExpressions";
    return "{'%s': [{'key': '%s', 'operator': '%s', 'values': [%s]}]}"
        .formatted(field, key, operator, values);
  }

  @Test
  void theVolumesOfOnePodAreOneFailure() {
    shop.health("log-db-0", INACCESSIBLE);
    fail();
    expect(Reason.SAFE);
    shop.tenants(3);
    expect(Reason.SAFE);
    shop.health("log-db-0");
    expect(Reason.SETTLING, "recovered recently");
  }

  /** One of these pods is listed before db-0, and one after it. */
  @ParameterizedTest
  @ValueSource(strings = {"backup", "export"})
  void aVolumeThatOtherPodsShareIsAFailureOfItsOwn(String pod) {
    shop.tenants(5);
    shop.pod(pod, "", "log-db-0");
    shop.health("log-db-0", INACCESSIBLE);
    fail();
    expect(Reason.OUTAGE);
    shop.podStatus(pod, "Succeeded");
    expect(Reason.SAFE);
  }

  @Test
  void aPvcOfTheSameNameInAnotherNamespaceIsASeparateFailure() {
    shop.tenants(5);
    shop.set(
        PODS,
        "db-0",
        "/spec",
        "{'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': 'data-db-0'}}, {'name': 'x', 'persistentVolumeClaim': {'claimName': 't0'}}]}");
    shop.health("t0", INACCESSIBLE);
    fail();
    expect(Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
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
    shop.tenants(20);
    shop.pin(DATA, term(key, operator, own));
    for (int i = 0; i < 15; i++) {
      shop.pin("t" + i, term(key, operator, other));
      shop.health("t" + i, INACCESSIBLE);
    }
    fail();
    expect(reason);
  }

  @Test
  void aRecoveryOnTheSameNodeStartsTheSettleTime() {
    shop.tenants(5);
    String node = term("kubernetes.io/hostname", "In", "'a'");
    shop.pin(DATA, node);
    shop.pin("t0", node);
    shop.health("t0", INACCESSIBLE);
    fail();
    expect(Reason.SAFE);

    shop.health("t0");
    shop.pass(9);
    expect(Reason.SETTLING);
    shop.pass(1);
    expect(Reason.SAFE);
  }

  @Test
  void aVolumeWithAlternativeOrRemovedAffinityIsNotPinned() {
    shop.tenants(5);
    String node = term("kubernetes.io/hostname", "In", "'a'");
    shop.pin(DATA, node);
    shop.pin("t0", node);
    shop.health("t0", INACCESSIBLE);
    fail();
    expect(Reason.SAFE);
    shop.pin("t0", node + "," + term("kubernetes.io/hostname", "In", "'b'"));
    expect(Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({
    "INACCESSIBLE, INACCESSIBLE, OUTAGE",
    "DATA_LOSS, INACCESSIBLE, OUTAGE",
    "UNKNOWN, INACCESSIBLE, OUTAGE",
    "DEGRADED, INACCESSIBLE, SAFE",
    "DEGRADED, DEGRADED, OUTAGE"
  })
  void anotherVolumeCountsAsFailedIfItIsUnusableOrThePolicyActsOnItsStatus(
      VolumeHealthStatusType status, VolumeHealthStatusType actedOn, Reason reason) {
    policy =
        ReplacementPolicy.after(Duration.ofMinutes(5), EnumSet.of(INACCESSIBLE, actedOn))
            .allowingOnlyCopy();
    shop.tenants(5);
    shop.unselected.add("t0"); // So that only its stored health counts.
    shop.health("t0", status);
    fail();
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"t0, t1", "t1, t0"})
  void anOldFailureDoesNotHideOneThatBeganWithThisFailure(String old, String recent) {
    shop.tenants(20);
    shop.health(old, INACCESSIBLE);
    shop.pass(2 * 24 * 60);
    fail();
    expect(Reason.SAFE);
    shop.health(recent, INACCESSIBLE);
    expect(Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"restart, 1, SETTLING", "restart, 0, SAFE", "relist, 1, SETTLING", "relist, 0, SAFE"})
  void aGapInTheWatchStartsTheSettleTimeOnlyIfTheDriverHasOtherVolumes(
      String gap, int otherVolumes, Reason reason) {
    shop.remove(CLAIMS, "log-db-0");
    shop.tenants(otherVolumes);
    fail();
    if (gap.equals("restart")) {
      shop.restart();
    } else {
      shop.view.listStarted(CLAIMS);
      shop.view.listEnded(CLAIMS, shop.now);
    }
    shop.pass(9);
    expect(reason);
    shop.pass(1);
    expect(Reason.SAFE);
  }

  @Test
  void anOutageInSeveralNamespacesCostsNoRequest() {
    shop.tenants(5);
    shop.health("t0", INACCESSIBLE);
    fail();
    assertDecision(
        shop.view.checkReplacement("shop", DATA, policy, ClusterSnapshot.EMPTY, shop.now),
        Reason.OUTAGE);
  }

  @Test
  void aWorkingVolumeOnAnotherArrayHidesNoOutage() {
    shop.tenants(5);
    shop.reports.put("t0", null);
    fail();
    expect(Reason.OUTAGE, "turned stale");
    shop.pass(3000);
    shop.restart();
    shop.pass(10);
    expect(Reason.OUTAGE, "turned stale");
    shop.reports.clear();
    expect(Reason.SETTLING, "recovered recently");
    shop.pass(9);
    expect(Reason.SETTLING);
    shop.pass(1);
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"59, OUTAGE", "60, SAFE"})
  void aVolumeThatTurnedStaleLongBeforeDoesNotCount(int minutes, Reason reason) {
    shop.tenants(5);
    List.of("t0", "t1", "t2", "t3")
        .forEach(name -> shop.reports.put(name, VolumeHealthReport.UNKNOWN));
    shop.pass(minutes);
    fail();
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"60, OUTAGE", "61, SAFE"})
  void aVolumeThatTurnedStaleMoreThanAnHourLaterDoesNotCount(int minutes, Reason reason) {
    shop.tenants(5);
    shop.health(DATA, INACCESSIBLE);
    shop.pass(minutes);
    shop.reports.put("t0", null);
    expect(reason);
  }

  @Test
  void aFailureThatCannotBeStoredCountsTowardAnOutage() {
    shop.tenants(5);
    shop.reports.put("t0", Shop.report(INACCESSIBLE));
    fail();
    expect(Reason.OUTAGE, "turned stale");
  }

  @ParameterizedTest
  @CsvSource({
    "'', SAFE",
    "csihealth.github.io/poll-start, OUTAGE",
    "csihealth.github.io/unchecked, OUTAGE"
  })
  void anUnselectedVolumeCountsTowardAnOutageOnlyIfTheHeartbeatIsDamaged(
      String damaged, Reason reason) {
    shop.tenants(5);
    shop.unselected.add("t0");
    if (!damaged.isEmpty()) {
      shop.editHeartbeat = lease -> lease.withObject("/metadata/annotations").put(damaged, "?");
    }
    fail();
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"31, SAFE", "32, SAFE", "33, OUTAGE", "40, OUTAGE"})
  void staleVolumesBeyondTheHeartbeatsLimitCountTowardAnOutage(int stale, Reason reason) {
    shop.tenants(100);
    IntStream.range(0, stale).forEach(i -> shop.reports.put("t" + i, null));
    shop.pass(120);
    fail();
    expect(reason);
    assertThat(shop.heartbeat().toString()).hasSizeLessThan(13_000);
  }

  @ParameterizedTest
  @CsvSource({"0, 9999, OUTAGE", "0, '', OUTAGE", "120, 9999, SAFE"})
  void theVolumesOfAnotherMonitorTurnStaleWhenItStops(int minutes, String upTo, Reason reason) {
    shop.tenants(5);
    shop.poll();
    ObjectNode shard = shop.heartbeat().deepCopy();
    shard
        .withObject("/metadata")
        .put("name", "shard")
        .withObject("/annotations")
        .put("csihealth.github.io/claims-up-to", upTo);
    shop.unselected.add("t0");
    shop.pass(minutes);
    fail();
    if (upTo.isEmpty()) {
      shard.withObject("/spec").put("renewTime", shop.now.toString());
    }
    shop.put(HEARTBEATS, shard);
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, OUTAGE", "DATA_LOSS, OUTAGE", "DEGRADED, SAFE"})
  void onlyAWorkingVolumeShowsThatTheBackendWorks(VolumeHealthStatusType status, Reason reason) {
    shop.tenants(5);
    shop.claim("bank", "elsewhere", "other-driver");
    shop.claim("bank", "deleted");
    shop.terminate(CLAIMS, "deleted");
    List.of("log-db-0", "t1", "t2", "t3", "t4").forEach(shop.unselected::add);
    shop.health("t0", status);
    shop.pass(2000);
    fail();
    expect(reason);
    shop.unselected.add("t0");
    expect(Reason.STALE, "all other volumes");
  }

  @Test
  void aVolumeThatItsNodesReportAsFailedDoesNotShowThatTheBackendWorks() {
    policy =
        ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE, DEGRADED))
            .allowingOnlyCopy();
    shop.tenants(5);
    List.of("log-db-0", "t1", "t2", "t3", "t4").forEach(shop.unselected::add);
    shop.set(
        CLAIMS,
        "t0",
        "/metadata/annotations",
        "{'csiaddons.openshift.io/volumehealth.n': '{\\'state\\': \\'unhealthy\\'}'}");
    shop.pass(2000);
    fail();
    expect(Reason.OUTAGE);
  }

  @Test
  void aPeriodWithoutAWorkingVolumeStartsTheSettleTime() {
    shop.pollInterval = Duration.ofMinutes(1);
    fail();
    expect(Reason.SETTLING, "found no working volume");
    for (int minute = 0; minute < 10; minute++) {
      expect(Reason.SETTLING);
      shop.pass(1);
    }
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"660, SAFE", "661, SETTLING"})
  void theMonitorMayFindNoWorkingVolumeForTwoPollIntervalsPlusAMinute(int seconds, Reason reason) {
    shop.pollInterval = Duration.ofMinutes(5);
    shop.health(DATA, INACCESSIBLE);
    shop.pass(10);
    shop.pass(10);
    shop.poll();
    shop.now = shop.now.plusSeconds(seconds);
    expect(reason);
  }

  @Test
  void deletingTheOtherPvcOfAnOutageStartsTheSettleTime() {
    shop.tenants(5);
    shop.health("t0", INACCESSIBLE);
    fail();
    shop.terminate(CLAIMS, "t0");
    expect(Reason.SETTLING);
    shop.pass(10);
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"claim, true, SAFE", "claim, false, SAFE", "awaiting-ready, true, SETTLING"})
  void aDeletionByAReplacementDoesNotStartTheSettleTime(
      String record, boolean isTerminating, Reason reason) {
    shop.tenants(5);
    shop.health("t0", INACCESSIBLE);
    fail();
    shop.set(
        VOLUMES,
        shop.volumeOf("t0"),
        "/metadata/annotations",
        "{'csihealth.github.io/%s': '{}'}",
        record);
    if (isTerminating) {
      shop.terminate(CLAIMS, "t0");
    } else {
      shop.remove(CLAIMS, "t0");
    }
    expect(reason);
  }

  @Test
  void aFailedBackupPodDoesNotSplitAFailure() {
    shop.tenants(5);
    shop.pod("backup", Shop.owner("example.com/v1", "Workflow"), DATA);
    shop.podStatus("backup", "Failed");
    shop.health("log-db-0", INACCESSIBLE);
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void aVolumeWithACopiedFailureDoesNotShowThatTheBackendWorks() {
    shop.tenants(5);
    List.of("log-db-0", "t1", "t2", "t3", "t4").forEach(shop.unselected::add);
    shop.set(
        CLAIMS,
        "t0",
        "/metadata",
        "{'labels': {'velero.io/restore-name': 'r'}, 'creationTimestamp': '%s'}",
        shop.now.plusSeconds(60));
    shop.health("t0", INACCESSIBLE);
    shop.pass(2000);
    fail();
    expect(Reason.OUTAGE);
  }

  @Test
  void anUnboundPvcDoesNotShowThatTheBackendWorks() {
    shop.tenants(1);
    shop.unselected.addAll(List.of("log-db-0", "t0"));
    shop.put(CLAIMS, Shop.json("{'metadata': {'namespace': 'bank', 'name': 'pending'}}"));
    fail();
    expect(Reason.STALE, "all other volumes");
  }

  @Test
  void anotherDriversVolumeDoesNotShowThatTheBackendWorksEvenIfHeartbeatsAreWaived() {
    policy = policy.allowingMissingHeartbeat();
    shop.tenants(1);
    shop.claim("bank", "elsewhere", "other-driver");
    shop.unselected.addAll(List.of("log-db-0", "t0"));
    fail();
    expect(Reason.STALE, "all other volumes");
  }

  @Test
  void aStaleVolumeStaysRelatedWhenItsMonitorStopsLater() {
    shop.tenants(5);
    shop.reports.put("t0", null);
    fail();
    shop.pass(120);
    shop.poll();
    ObjectNode shard = shop.heartbeat().deepCopy();
    shard.withObject("/metadata").put("name", "shard");
    shop.put(HEARTBEATS, shard);
    shop.unselected.add("t0");
    shop.pass(5);
    shop.poll();
    shop.pass(120);
    expect(Reason.OUTAGE, "turned stale");
  }

  @Test
  void aVolumeThatWasCheckedAgainStartsTheSettleTimeEvenIfItIsStaleNow() {
    shop.tenants(5);
    shop.reports.put("t0", null);
    fail();
    shop.unselected.add("t0");
    expect(Reason.SETTLING, "recovered recently");
  }

  @Test
  void theVolumesOfTheSamePodCountNeitherAsWorkingNorAsRecovered() {
    shop.tenants(2);
    shop.health("t0", INACCESSIBLE);
    shop.pass(2000);
    fail();
    expect(Reason.OUTAGE, "unhealthy too");

    List.of("t0", DATA).forEach(name -> shop.health(name));
    shop.pass(20);
    IntStream.range(0, 10).forEach(i -> shop.claim("bank", "more" + i));
    List.of("t0", "t1", "more0", "log-db-0", DATA).forEach(name -> shop.health(name, INACCESSIBLE));
    shop.pass(1);
    List.of("t1", "more0", "log-db-0").forEach(name -> shop.health(name));
    shop.pass(20);
    expect(Reason.OUTAGE);
  }

  /** Two failures are stragglers only if three others failed with them, and recovered. */
  @ParameterizedTest
  @CsvSource({
    "-5, 1, SAFE",
    "-5, -1, OUTAGE",
    "-5, 0, OUTAGE",
    "-10, 1, SAFE",
    "-11, 1, OUTAGE",
    "10, 11, SAFE",
    "11, 12, OUTAGE"
  })
  void recoveriesCountOnlyIfTheyBelongToTheSameOutage(int start, int end, Reason reason) {
    shop.tenants(20);
    for (int minute = -11; minute <= 12; minute++) {
      for (String name : List.of("t1", "t2", "t3")) {
        if (minute == start) {
          shop.health(name, INACCESSIBLE);
        } else if (minute == end) {
          shop.health(name);
        }
      }
      if (minute == 0) {
        List.of(DATA, "t0").forEach(name -> shop.health(name, INACCESSIBLE));
      }
      shop.pass(1);
    }
    shop.pass(10);
    expect(reason);
  }

  @Test
  void aFailureOfAnotherDriverIsNoOutageWhicheverIsSeenFirst() {
    shop.claim("bank", "elsewhere", "other-driver");
    shop.health("elsewhere", INACCESSIBLE);
    shop.restart();
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void aPvcThatAListShowsAsRecreatedCountsAsDeleted() {
    shop.tenants(5);
    shop.health("t0", INACCESSIBLE);
    fail();
    shop.claim("bank", "t0");
    expect(Reason.SETTLING);
    shop.pass(10);
    expect(Reason.SAFE);
  }

  @Test
  void aVolumeThatTurnsStaleASecondTimeCountsFromThen() {
    shop.tenants(5);
    shop.reports.put("t0", null);
    shop.pass(70);
    shop.reports.clear();
    shop.pass(30);
    shop.reports.put("t0", null);
    fail();
    expect(Reason.OUTAGE, "turned stale");
  }

  @Test
  void aTerminatingPvcDoesNotShowThatTheBackendWorks() {
    shop.tenants(2);
    shop.terminate(CLAIMS, "t0");
    shop.unselected.addAll(List.of("t1", "log-db-0"));
    fail();
    expect(Reason.STALE, "all other volumes");
  }

  /** The view has only the PVCs of the shop, and the driver has a volume in the bank. */
  private void watchOnlyTheShop() {
    shop.remove(CLAIMS, "log-db-0");
    shop.tenants(1);
    shop.namespaces = Set.of("shop");
    shop.restart();
  }

  @Test
  void theHeartbeatMustShowThatAVolumeInAnotherNamespaceWorks() {
    watchOnlyTheShop();
    shop.pass(1);
    shop.reports.put("t0", null);
    shop.health(DATA, INACCESSIBLE);
    shop.pass(10);
    expect(Reason.OUTAGE, "not watched");
    shop.reports.clear();
    expect(Reason.SAFE);
  }

  @Test
  void aPeriodWithoutAWorkingVolumeInAnotherNamespaceStartsTheSettleTime() {
    shop.pollInterval = Duration.ofMinutes(1);
    watchOnlyTheShop();
    fail();
    expect(Reason.SETTLING, "found no working volume");
  }

  @Test
  void aReleasedVolumeInAnotherNamespaceNeedNotWork() {
    watchOnlyTheShop();
    shop.set(VOLUMES, shop.volumeOf("t0"), "/status", "{'phase': 'Released'}");
    shop.claim("shop", "log-db-0");
    shop.health("log-db-0", INACCESSIBLE);
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void theOnlyVolumeOfADriverNeedsNoSettleTime() {
    shop.pollInterval = Duration.ofMinutes(1);
    shop.remove(CLAIMS, "log-db-0");
    shop.poll();
    shop.pass(5);
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void aTerminatingPvcOfThePodDoesNotMakeAnOutageCostRequests() {
    shop.tenants(5);
    List.of("t0", "log-db-0").forEach(name -> shop.health(name, INACCESSIBLE));
    shop.terminate(CLAIMS, "log-db-0");
    fail();
    assertDecision(
        shop.view.checkReplacement("shop", DATA, policy, ClusterSnapshot.EMPTY, shop.now),
        Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"64, INCOMPLETE_VIEW", "65, OUTAGE"})
  void moreFailuresInANamespaceThanAPodHasVolumesCostNoRequest(int failures, Reason reason) {
    String health = new VolumeHealthStatus(OFFLINE.conditions(), shop.now).toJson();
    for (int i = 1; i < failures; i++) {
      shop.put(
          CLAIMS,
          Shop.json(
              "{'metadata': {'namespace': 'shop', 'name': 'v%s'}, 'status': {'phase': 'Bound', 'healthStatus': %s}}",
              i, health));
    }
    shop.isMonitoring = false;
    fail();
    assertDecision(
        shop.view.checkReplacement("shop", DATA, policy, ClusterSnapshot.EMPTY, shop.now), reason);
  }

  @Test
  void volumesThatTheSameTwoPodsUseAreOneFailure() {
    shop.tenants(5);
    shop.pod("backup", "", "log-db-0", DATA);
    shop.health("log-db-0", INACCESSIBLE);
    fail();
    expect(Reason.UNKNOWN_WORKLOAD, "different owners"); // An outage would be named first.
  }

  @Test
  void aVolumeIsPinnedByAnyRequirementOfItsTerm() {
    shop.tenants(5);
    String zoneAndNode =
        "{'matchExpressions': [{'key': 'zone', 'operator': 'In', 'values': ['z']}, {'key': 'node', 'operator': 'In', 'values': ['a']}]}";
    List.of(DATA, "t0").forEach(name -> shop.pin(name, zoneAndNode));
    shop.health("t0", INACCESSIBLE);
    fail();
    expect(Reason.SAFE);
  }

  private void pinToOneNode(int tenants) {
    IntStream.range(0, tenants).forEach(i -> shop.pin("t" + i, term("node", "In", "'a'")));
  }

  @Test
  void theWorkingVolumesOfOneNodeCountAsOne() {
    shop.tenants(6);
    pinToOneNode(5);
    shop.health("t5", INACCESSIBLE);
    shop.pass(2000);
    fail();
    expect(Reason.OUTAGE);
  }

  @Test
  void theFailedVolumesOfAnotherNodeCountAsOne() {
    shop.tenants(13);
    pinToOneNode(11);
    IntStream.range(0, 11).forEach(i -> shop.health("t" + i, INACCESSIBLE));
    shop.pass(2000);
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void theRecoveredVolumesOfOneNodeCountAsOne() {
    shop.tenants(10);
    pinToOneNode(3);
    List.of("t0", "t1", "t2", "t3").forEach(name -> shop.health(name, INACCESSIBLE));
    fail();
    List.of("t0", "t1", "t2").forEach(name -> shop.health(name));
    shop.pass(20);
    expect(Reason.OUTAGE);
  }

  @Test
  void aStaleVolumeOfTheSamePodIsNoSecondFailure() {
    shop.tenants(5);
    shop.reports.put("log-db-0", null);
    fail();
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aVolumeWithAnOldFailureCountsAgainWhenItTurnsStale(boolean hasRecovered) {
    shop.tenants(5);
    shop.health("t0", INACCESSIBLE);
    if (hasRecovered) {
      shop.health("t0");
    }
    shop.pass(2000);
    shop.reports.put("t0", null);
    fail();
    expect(Reason.OUTAGE);
  }

  @Test
  void aVolumeThatIsStaleSinceAnUnknownTimeCountsHoweverOldTheFailureIs() {
    shop.tenants(100);
    IntStream.range(0, 33).forEach(i -> shop.reports.put("t" + i, null));
    shop.pass(120);
    fail();
    shop.pass(2000);
    expect(Reason.OUTAGE, "turned stale");
  }

  @Test
  void aHeartbeatThatIsFullOfEndedGapsOmitsNoStaleVolume() {
    shop.tenants(40);
    IntStream.range(0, 32).forEach(i -> shop.reports.put("t" + i, null));
    shop.pass(1);
    shop.reports.clear();
    shop.unselected.add("t39");
    shop.pass(20);
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void aVolumeWithAFailedCheckDoesNotShowThatTheBackendWorks() {
    shop.tenants(1);
    shop.unselected.add("log-db-0");
    shop.reports.put(
        "t0",
        VolumeHealthReport.combine(List.of(Shop.report(DEGRADED), VolumeHealthReport.UNKNOWN)));
    shop.health("t0", DEGRADED);
    fail();
    expect(Reason.STALE, "all other volumes");
  }

  @Test
  void vsphereHealthShowsThatTheBackendWorksOnlyIfHeartbeatsAreWaived() {
    shop.tenants(1);
    shop.unselected.addAll(List.of("log-db-0", "t0"));
    shop.set(
        CLAIMS,
        "t0",
        "/metadata/annotations",
        "{'volumehealth.storage.kubernetes.io/health': 'accessible'}");
    fail();
    expect(Reason.STALE, "all other volumes");
    policy = policy.allowingMissingHeartbeat();
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "shop"})
  void eachRelistStartsTheSettleTimeEvenIfTheOtherVolumesShareTheNode(String namespace) {
    List.of(DATA, "log-db-0").forEach(name -> shop.pin(name, term("node", "In", "'a'")));
    shop.view = new ClusterView(shop.trusted, shop.settleTime);
    shop.view.setNamespaces(Set.of("shop"));
    for (var resource : List.of(CLAIMS, VOLUMES)) {
      shop.all(resource).forEach(object -> shop.view.observe(resource, object, shop.now));
      shop.view.listEnded(resource, resource == CLAIMS ? namespace : "", shop.now);
    }
    fail();
    for (int relist = 0; relist < 2; relist++) {
      shop.view.listStarted(CLAIMS, namespace);
      shop.view.listEnded(CLAIMS, namespace, shop.now);
      shop.pass(9);
      expect(Reason.SETTLING, "not watched");
      shop.pass(1);
      expect(Reason.SAFE);
    }
  }

  @Test
  void aRelistOfPvsDoesNotStartTheSettleTime() {
    fail();
    shop.view.listStarted(VOLUMES);
    shop.view.listEnded(VOLUMES, shop.now);
    expect(Reason.SAFE);
  }

  @Test
  void aVolumeInAnotherNamespaceNeedNotWorkIfItIsDeletedOrHasAnotherDriver() {
    shop.claim("bank", "elsewhere", "other-driver");
    watchOnlyTheShop();
    shop.remove(VOLUMES, shop.volumeOf("t0"));
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void aVolumeInAnotherNamespaceMustHaveWorkedSinceTheMinimumAge() {
    watchOnlyTheShop();
    shop.health(DATA, INACCESSIBLE);
    shop.pass(4);
    shop.poll();
    shop.reports.put("t0", null);
    shop.pass(10);
    expect(Reason.OUTAGE, "not watched");
  }

  /** Stores a copy of the heartbeat, with the annotation set to the current time. */
  private ObjectNode copyHeartbeat(String namespace, String driver, String annotation) {
    ObjectNode copy = shop.heartbeat().deepCopy();
    copy.withObject("/metadata")
        .put("namespace", namespace)
        .put("name", "copy")
        .withObject("/annotations")
        .put("csihealth.github.io/driver", driver)
        .put("csihealth.github.io/" + annotation, shop.now.toString());
    return shop.put(HEARTBEATS, copy);
  }

  @ParameterizedTest
  @CsvSource({"storage, disk, SAFE", "storage, other-driver, OUTAGE", "shop, disk, OUTAGE"})
  void onlyATrustedHeartbeatOfTheDriverShowsAWorkingVolume(
      String namespace, String driver, Reason reason) {
    watchOnlyTheShop();
    shop.reports.put("t0", null);
    fail();
    shop.poll();
    copyHeartbeat(namespace, driver, "last-contact");
    shop.now = shop.now.plusSeconds(1);
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"storage, disk, SETTLING", "storage, other-driver, SAFE", "shop, disk, SAFE"})
  void eachTrustedHeartbeatOfTheDriverCanStartTheSettleTime(
      String namespace, String driver, Reason reason) {
    fail();
    shop.poll();
    copyHeartbeat(namespace, driver, "contact-restored");
    expect(reason);
  }

  @Test
  void aRestoredContactCountsNoLaterThanFromTheRenewalOfItsLease() {
    fail();
    shop.poll();
    copyHeartbeat("storage", Shop.DRIVER, "contact-restored")
        .withObject("/spec")
        .put("renewTime", shop.now.minusSeconds(600).toString());
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"storage, disk, OUTAGE", "storage, other-driver, SAFE", "shop, disk, SAFE"})
  void onlyAStoppedMonitorOfTheDriverMakesItsVolumesCountAsFailed(
      String namespace, String driver, Reason reason) {
    shop.tenants(5);
    shop.unselected.add("t0");
    shop.poll();
    copyHeartbeat(namespace, driver, "last-contact");
    fail();
    expect(reason);
  }

  @Test
  void aLeftoverHeartbeatDoesNotHideThatAVolumeTurnedStale() {
    shop.tenants(5);
    shop.poll();
    copyHeartbeat("storage", Shop.DRIVER, "last-contact");
    shop.pass(120);
    shop.reports.put("t0", null);
    fail();
    expect(Reason.OUTAGE, "turned stale");
  }
}
