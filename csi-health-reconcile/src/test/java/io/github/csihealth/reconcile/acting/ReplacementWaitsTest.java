package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.RequestSender;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each wait of a replacement has an age and an end. */
class ReplacementWaitsTest extends ReplacementEngineFixture {
  private static final String LOG = "log-db-0";

  /** Expects the same wait for ten minutes from now, and then that the replacement is blocked. */
  private void expectStall(RequestSender sender, Kind wait, String... parts) {
    Instant since = shop.now;
    for (int seconds : List.of(0, 599)) {
      pass(seconds);
      ReplacementStep step = reconcile(DATA, sender);
      assertThat(step.kind()).as(step.message()).isEqualTo(wait);
      assertThat(step.since()).contains(since);
      assertThat(step.checkAgain().orElseThrow())
          .isLessThanOrEqualTo(Duration.ofSeconds(600 - seconds));
    }
    pass(1);
    ReplacementStep step = reconcile(DATA, sender);
    assertThat(step.kind()).as(step.message()).isEqualTo(Kind.BLOCKED);
    assertThat(step.reason()).isEqualTo(Reason.STALLED);
    assertThat(step.since()).contains(since);
    assertThat(step.volumeName()).isEqualTo(volume);
    assertThat(step.message()).contains("No progress for 10 minutes").contains(parts);
    pass(3600);
    assertThat(reconcile(DATA, sender)).isEqualTo(step);
  }

  private RequestSender rejecting(String method, String path, ApiAnswer response) {
    return request ->
        request.method().equals(method)
                && (request.path().endsWith(path) || method.equals("DELETE"))
            ? response
            : api.send(request);
  }

  private void createClaim(String spec) {
    shop.put(
        CLAIMS,
        Shop.json("{'metadata': {'namespace': 'shop', 'name': '%s'}, 'spec': %s}", DATA, spec));
  }

  private void deleteClaimAndPod() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    api.settle();
  }

  /** Does what the guide says for going back to the old volume. */
  private void reserveOldVolume() {
    shop.set(VOLUMES, volume, "/spec/claimRef", "{'uid': null}");
    shop.set(VOLUMES, volume, "/metadata", "{'labels': {}}");
  }

  private void failOnOneNode(String... claims) {
    for (String claim : claims) {
      shop.pin(
          claim,
          "{'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': ['n']}]}");
      shop.health(claim, INACCESSIBLE);
    }
  }

  @Test
  void onlyAWaitOfAReplacementThatHasBegunHasAnAge() {
    decision = decision(Reason.OUTAGE);
    assertThat(expect(DATA, Kind.WAITING).since()).isEmpty();
    decision = SAFE;
    assertThat(expect(DATA, Kind.RETAINING_VOLUME).since()).isEmpty();
  }

  @Test
  void aDecisionThatStaysStaleStalls() {
    expect(Kind.RETAINING_VOLUME);
    decision = decision(Reason.STALE);
    expectStall(api, Kind.WAITING, "Because");
  }

  @ParameterizedTest
  @EnumSource(names = {"SETTLING", "NO_HEARTBEAT", "INCOMPLETE_VIEW", "NO_CLAIM"})
  void aDecisionThatStaysUnsafeForAnotherPassingCauseStalls(Reason reason) {
    expect(Kind.RETAINING_VOLUME);
    decision = decision(reason);
    expectStall(api, Kind.WAITING, "Because");
  }

  @Test
  void aReplacementStallsEvenIfTheWatchHasNotShownIt() {
    shop.isWatching = false;
    expect(Kind.RETAINING_VOLUME);
    setPolicy("Delete");
    expectStall(api, Kind.WAITING, "changed back");
  }

  @Test
  void aDeletionThatIsAlwaysRejectedStalls() {
    expect(Kind.RETAINING_VOLUME);
    expectStall(rejecting("DELETE", DATA, ShopApi.status(403)), Kind.FAILED, "allow delete");
  }

  @Test
  void aDeletionThatAlwaysFailsStalls() {
    expect(Kind.RETAINING_VOLUME);
    expectStall(rejecting("DELETE", DATA, ShopApi.status(500)), Kind.FAILED, "status 500");
  }

  @Test
  void aReplacementThatCanReadNothingStalls() {
    expect(Kind.RETAINING_VOLUME);
    expectStall(request -> ShopApi.status(403), Kind.FAILED, "allow get");
  }

  @Test
  void aFinalizerThatStaysStalls() {
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup']}");
    api.claimsEnd = false;
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    pass(300);
    expect(Kind.EVICTING_POD);
    expectStall(api, Kind.IN_PROGRESS, "example.com/backup");

    api.claimsEnd = true;
    expect(Kind.CREATING_CLAIM, Kind.REPLACED);
  }

  @Test
  void aReplacementStallsIfNoNewPvcIsCreated() {
    engine = ReplacementEngine.on(shop.view);
    deleteClaimAndPod();
    expectStall(api, Kind.IN_PROGRESS, "recreatingClaims");
  }

  @Test
  void aNewPvcThatStaysPendingStalls() {
    deleteClaimAndPod();
    pass(300);
    createClaim("{}");
    expect(Kind.REPLACED);
    expectStall(api, Kind.IN_PROGRESS, "the new PVC is Pending", "awaiting-ready");
    assertThat(expect(DATA, Kind.BLOCKED).claimUid())
        .isEqualTo(shop.get(CLAIMS, DATA).at("/metadata/uid").asText());

    shop.pod("db-0", STATEFUL_SET, DATA);
    expect(Kind.FINISHED);
  }

  @Test
  void aNewVolumeThatHasFailedAndMayNotBeReplacedStalls() {
    replace();
    oldClaims.add(shop.get(CLAIMS, DATA));
    decision = decision(Reason.OUTAGE);
    expectStall(api, Kind.WAITING, "No pod is Ready on the new volume", "Because");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "2099-01-01T00:00:00Z"})
  void aRecordWithoutAUsableTimeCountsFromWhenItWasFirstSeen(String time) {
    decision = decision(Reason.NOT_FAILED);
    shop.podStatus("db-0", "Running");
    shop.set(
        VOLUMES,
        volume,
        "/metadata/annotations",
        "{'csihealth.github.io/awaiting-ready': 'true', 'csihealth.github.io/waiting-since': '%s'}",
        time);
    expectStall(api, Kind.IN_PROGRESS, "Ready pod");
  }

  @Test
  void aChangeOfThePvIsNoProgressForARecordWithoutATime() {
    decision = decision(Reason.NOT_FAILED);
    shop.podStatus("db-0", "Running");
    shop.set(
        VOLUMES, volume, "/metadata/annotations", "{'csihealth.github.io/awaiting-ready': 'true'}");
    pass(600);
    shop.set(VOLUMES, volume, "/metadata/labels", "{'team': 'db'}");
    expect(Kind.BLOCKED);
  }

  @Test
  void theAgeOfAWaitSurvivesARestart() {
    replace();
    pass(600);
    shop.restart();
    engine = ReplacementEngine.on(shop.view);
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "Ready pod");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void theAgeOfEachEarlierWaitSurvivesARestart(int steps) {
    run(DATA, api, steps);
    pass(599);
    shop.restart();
    engine = ReplacementEngine.on(shop.view);
    RequestSender failing = request -> ShopApi.status(500);
    assertThat(reconcile(DATA, failing).kind()).isEqualTo(Kind.FAILED);
    pass(1);
    assertThat(reconcile(DATA, failing).kind()).isEqualTo(Kind.BLOCKED);
  }

  @Test
  void aSmallerNewPvcBlocksUntilItIsExpanded() {
    shop.set(CLAIMS, DATA, "/spec/resources/requests", "{'storage': '500Gi'}");
    deleteClaimAndPod();
    createClaim("{'resources': {'requests': {'storage': '1Gi'}}}");
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "has 1Gi instead of 500Gi");
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "unless you first set its own PV to Retain");

    shop.set(CLAIMS, DATA, "/spec/resources/requests", "{'storage': '500Gi'}");
    expect(Kind.REPLACED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'volumeMode': 'Block'}", "{'accessModes': ['ReadOnlyMany']}"})
  void aNewPvcOfAnotherKindBlocks(String spec) {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['ReadWriteOnce']}");
    deleteClaimAndPod();
    createClaim(spec);
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "instead of");
  }

  @Test
  void aNewPvcWithoutAVolumeModeCannotFollowABlockVolume() {
    shop.pod("db-0", Shop.DATABASE, DATA);
    shop.set(CLAIMS, DATA, "/spec", "{'volumeMode': 'Block'}");
    deleteClaimAndPod();
    createClaim("{}");
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "Filesystem instead of Block");
  }

  @ParameterizedTest
  @CsvSource({
    "ReadWriteMany, ReadWriteOnce, BLOCKED",
    "ReadOnlyMany, ReadWriteOnce, BLOCKED",
    "ReadWriteOnce, ReadWriteMany, REPLACED"
  })
  void aNewPvcBlocksIfNodesCanNoLongerShareIt(String old, String next, Kind kind) {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['%s']}", old);
    deleteClaimAndPod();
    createClaim("{'accessModes': ['%s']}".formatted(next));
    expect(kind);
  }

  @Test
  void aNewPvcThatNamesTheOldVolumeBlocks() {
    deleteClaimAndPod();
    createClaim("{'volumeName': '%s'}".formatted(volume));
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "names the old PV");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOldVolumeThatVanishesIsReportedForAnHour(boolean hasNewClaim) {
    deleteClaimAndPod();
    if (hasNewClaim) {
      expect(Kind.CREATING_CLAIM, Kind.REPLACED);
    }
    shop.remove(VOLUMES, volume);
    pass(3600);
    ReplacementStep step = expect(DATA, Kind.BLOCKED);
    assertThat(step.message()).contains(volume + " was deleted");
    assertThat(step.message().contains("create the PVC again")).isNotEqualTo(hasNewClaim);
    pass(1);
    assertThat(reconcile(DATA, request -> null).kind())
        .as("without a request")
        .isEqualTo(Kind.WAITING);
  }

  @Test
  void anOldVolumeThatVanishesBeforeTheDeletionIsReportedUntilARestart() {
    expect(Kind.RETAINING_VOLUME);
    shop.remove(VOLUMES, volume);
    expect(DATA, Kind.BLOCKED, Reason.STALLED, volume + " was deleted");
    shop.restart();
    engine = ReplacementEngine.on(shop.view);
    expect(Kind.WAITING);
  }

  @Test
  void aPodWhoseVolumeVanishesIsLeftForARescue() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.remove(VOLUMES, volume);
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "delete that pod, which can destroy");
    assertThat(api.writes).doesNotContain("EVICT db-0");
  }

  @Test
  void anAbandonedReplacementNamesTheReclaimPolicyThatIsLeft() {
    expect(Kind.RETAINING_VOLUME);
    setPolicy("Delete");
    decision = decision(Reason.NOT_FAILED);
    expect(DATA, Kind.ABANDONED, Reason.NOT_FAILED, "PV's reclaim policy is Delete");
  }

  @ParameterizedTest
  @CsvSource({
    "failed, WAITING",
    "healthy, RETAINING_VOLUME",
    "degraded, RETAINING_VOLUME",
    "not local, RETAINING_VOLUME"
  })
  void aFailedLocalVolumeThatCannotBeReplacedBlocksTheOthersOfItsPod(String log, Kind kind) {
    failOnOneNode(DATA, LOG);
    shop.set(
        CLAIMS,
        LOG,
        "/metadata",
        "{'finalizers': ['snapshot.storage.kubernetes.io/pvc-as-source-protection']}");
    if (log.equals("healthy")) {
      shop.health(LOG);
    } else if (log.equals("degraded")) {
      shop.health(LOG, DEGRADED);
    } else if (log.equals("not local")) {
      shop.set(VOLUMES, shop.volumeOf(LOG), "/spec", "{'nodeAffinity': null}");
    }
    assertThat(expect(DATA, kind).message().contains(LOG)).isEqualTo(kind == Kind.WAITING);
  }

  @Test
  void anOldVolumeThatHasVanishedDoesNotHoldUpTheNextReplacement() {
    replace();
    shop.remove(VOLUMES, volume);
    oldClaims.add(shop.get(CLAIMS, DATA));
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void anOldVolumeMayBeDeletedOnceItsReplacementIsOver() {
    replace();
    shop.pod("db-0", STATEFUL_SET, DATA);
    expect(Kind.FINISHED);
    shop.remove(VOLUMES, volume);
    expect(Kind.WAITING);
  }

  @Test
  void evictionsEndIfEachPodHasASuccessorWithANode() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    for (int i = 0; i < 3; i++) {
      expect(Kind.EVICTING_POD);
      shop.pod("next-" + i, STATEFUL_SET, DATA);
    }
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "nodeName");

    shop.remove(PODS, "next-2");
    expect(Kind.CREATING_CLAIM);
  }

  @Test
  void aSharedVolumeGetsOnlyTwoMoreEvictionsThanItHadPods() {
    shop.pod("reader", STATEFUL_SET, DATA);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    for (int i = 0; i < 4; i++) {
      expect(Kind.EVICTING_POD);
      shop.pod("next-" + i, STATEFUL_SET, DATA);
    }
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "nodeName");
  }

  @Test
  void aRejectedEvictionIsRetriedWithoutALimit() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    api.evictionStatus = 429;
    for (int i = 0; i < 5; i++) {
      expect(DATA, Kind.BLOCKED, Reason.DISRUPTION_BUDGET, "is retried");
    }
    api.evictionStatus = 201;
    expect(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(strings = {"db-0", "reader"})
  void eachTerminatingPodIsCheckedForALostNode(String lost) {
    api.podsEnd = false;
    shop.pod("reader", STATEFUL_SET, DATA);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(PODS, lost);
    pass(30 + 121);
    expect(Kind.EVICTING_POD);
    expect(DATA, Kind.BLOCKED, Reason.REPLICA_UNAVAILABLE, "node-of-" + lost);
  }

  @Test
  void allPodsOfASharedVolumeAreEvicted() {
    IntStream.range(0, 9).forEach(i -> shop.pod("web-" + i, STATEFUL_SET, DATA));
    run(DATA, api, 12);
    expect(Kind.CREATING_CLAIM);
  }

  @Test
  void twoReplacementsWithoutAReadyPodBlockAThirdUntilAUserActs() {
    for (int i = 0; i < 2; i++) {
      replace();
      shop.pod("db-0", STATEFUL_SET, DATA);
      shop.podStatus("db-0", "Running");
      oldClaims.add(shop.get(CLAIMS, DATA));
    }
    api.writes.clear();
    expect(DATA, Kind.BLOCKED, Reason.STALLED, "replaced 2 times without a Ready pod");
    assertThat(api.writes).isEmpty();

    shop.set(VOLUMES, volume, "/metadata", "{'annotations': {}}");
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void theUnsuccessfulReplacementsOfOnePvcDoNotCountForAnother() {
    for (int i = 0; i < 2; i++) {
      replace();
      shop.pod("db-0", STATEFUL_SET, DATA, LOG);
      shop.podStatus("db-0", "Running");
      oldClaims.add(shop.get(CLAIMS, DATA));
    }
    expect(LOG, Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @CsvSource({"shop, BLOCKED", "bank, RETAINING_VOLUME"})
  void theUnsuccessfulReplacementsInAnotherNamespaceDoNotCount(String namespace, Kind kind) {
    for (String name : List.of("first", "second")) {
      shop.put(
          VOLUMES,
          Shop.json(
              """
              {'metadata': {'name': '%s', 'annotations': {'csihealth.github.io/awaiting-ready': 'true'}},
               'spec': {'claimRef': {'namespace': '%s', 'name': 'data-db-0', 'uid': '%1$s'}}}
              """,
              name, namespace));
    }
    shop.podStatus("db-0", "Running");
    expect(kind);
  }

  @Test
  void replacementsThatGaveAReadyPodDoNotCount() {
    for (int i = 0; i < 3; i++) {
      replace();
      shop.pod("db-0", STATEFUL_SET, DATA);
      expect(Kind.FINISHED);
      oldClaims.add(shop.get(CLAIMS, DATA));
    }
  }

  @Test
  void replacementsOfAnEphemeralVolumeDoNotCount() {
    for (int i = 0; i < 3; i++) {
      shop.set(CLAIMS, DATA, "/metadata", "{'ownerReferences': [%s]}", Shop.owner("v1", "Pod"));
      expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED);
      shop.replica("db-0", STATEFUL_SET, "data");
      shop.podStatus("db-0", "Running");
      oldClaims.add(shop.get(CLAIMS, DATA));
    }
  }

  @Test
  void theDeletionIsProgressAndABlockedStepKeepsItsReason() {
    expect(Kind.RETAINING_VOLUME);
    pass(300);
    expect(Kind.DELETING_CLAIM);
    Instant deletion = shop.now;
    pass(3600);
    ReplacementStep step = reconcile(DATA, rejecting("POST", "eviction", ShopApi.status(429)));
    assertThat(step.kind()).isEqualTo(Kind.BLOCKED);
    assertThat(step.reason()).isEqualTo(Reason.DISRUPTION_BUDGET);
    assertThat(step.since()).contains(deletion);
  }

  @Test
  void theLossOfAVolumeIsReportedOnlyForItsPvc() {
    replace();
    shop.remove(VOLUMES, volume);
    decision = decision(Reason.NOT_FAILED);
    expect(LOG, Kind.WAITING);
    assertThat(expect(DATA, Kind.BLOCKED).message()).endsWith("Check the storage backend");
  }

  @Test
  void theSecondReplacementOfAPvcHasItsOwnDeadline() {
    replace();
    pass(3600);
    shop.pod("db-0", STATEFUL_SET, DATA);
    shop.podStatus("db-0", "Running");
    oldClaims.add(shop.get(CLAIMS, DATA));
    replace();
    expect(Kind.IN_PROGRESS);
    shop.pod("db-0", STATEFUL_SET, DATA);
    expect(Kind.FINISHED, Kind.FINISHED, Kind.WAITING);
  }

  @Test
  void aFailedReadCountsAgainstTheDeadlineOfTheLatestReplacement() {
    replace();
    pass(3600);
    oldClaims.add(shop.get(CLAIMS, DATA));
    expect(Kind.RETAINING_VOLUME);
    assertThat(reconcile(DATA, request -> ShopApi.status(500)).kind()).isEqualTo(Kind.FAILED);
  }

  @Test
  void theFailedVolumesOfAPodAreReplacedWithOneEviction() {
    failOnOneNode(DATA, LOG);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "replacement of PVC " + LOG);
    expect(LOG, Kind.RETAINING_VOLUME);
    expect(Kind.IN_PROGRESS);
    expect(LOG, Kind.DELETING_CLAIM);
    expect(Kind.EVICTING_POD, Kind.CREATING_CLAIM);
    expect(LOG, Kind.CREATING_CLAIM);
  }

  @ParameterizedTest
  @EnumSource(names = {"INACCESSIBLE", "DATA_LOSS", "DEGRADED"})
  void anEvictionWaitsForEachLocalVolumeWithTheSameStatus(VolumeHealthStatusType status) {
    shop.replica("db-0", STATEFUL_SET, "cache");
    shop.pod("db-0", STATEFUL_SET, DATA, LOG, "cache-db-0");
    failOnOneNode(DATA, "cache-db-0");
    shop.health(DATA, status);
    shop.health("cache-db-0", status);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "replacement of PVC cache-db-0");
  }

  @ParameterizedTest
  @ValueSource(strings = {DATA, LOG})
  void anEvictionWaitsForALocalVolumeEvenIfOnlyOneIsAlsoDegraded(String degraded) {
    failOnOneNode(DATA, LOG);
    shop.health(degraded, DEGRADED, INACCESSIBLE);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.IN_PROGRESS);
  }

  @Test
  void onlyTheFirstEvictionWaitsForAnotherVolumeOfThePod() {
    shop.pod("reader", STATEFUL_SET, DATA, LOG);
    failOnOneNode(DATA, LOG);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    pass(600);
    expect(Kind.EVICTING_POD, Kind.EVICTING_POD);
  }

  @Test
  void anEvictionWaitsForAVolumeOfThePodWhoseReplacementHasBegun() {
    expect(LOG, Kind.RETAINING_VOLUME);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.IN_PROGRESS);
  }

  @Test
  void anEvictionWaitsAtMostTenMinutesForAnotherVolumeOfThePod() {
    failOnOneNode(DATA, LOG);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    pass(599);
    expect(Kind.IN_PROGRESS);
    pass(1);
    expect(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(strings = {"healthy", "degraded", "not local", "ephemeral", "shared"})
  void anEvictionDoesNotWaitForAVolumeThatIsNotReplacedWithIt(String what) {
    failOnOneNode(DATA, LOG);
    switch (what) {
      case "healthy" -> shop.health(LOG);
      case "degraded" -> shop.health(LOG, DEGRADED);
      case "not local" -> shop.set(VOLUMES, shop.volumeOf(LOG), "/spec", "{'nodeAffinity': null}");
      case "ephemeral" ->
          shop.set(CLAIMS, LOG, "/metadata", "{'ownerReferences': [%s]}", Shop.owner("v1", "Pod"));
      default -> shop.pod("reader", STATEFUL_SET, LOG);
    }
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
  }

  @Test
  void anotherVolumeOfThePodMustStillBeRetainedAtTheEviction() {
    expect(LOG, Kind.RETAINING_VOLUME);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    expect(LOG, Kind.DELETING_CLAIM);
    shop.set(VOLUMES, shop.volumeOf(LOG), "/spec", "{'persistentVolumeReclaimPolicy': 'Delete'}");
    expect(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, LOG);
  }

  @Test
  void deletionOfAnotherPvcByAUserBlocksTheEvictionEvenIfItsReplacementHadBegun() {
    expect(LOG, Kind.RETAINING_VOLUME);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, LOG);
    expect(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, LOG);
  }

  @ParameterizedTest
  @CsvSource({
    "600, 3600, 30",
    "0, 3600, 5",
    "12, 3600, 12",
    "600, 0, 5",
    "600, 20, 20",
    "12, 20, 12",
    "20, 12, 12"
  })
  void retainMustLastBeforeTheDeletion(int settleSeconds, int failureSeconds, int seconds) {
    shop.settleTime = Duration.ofSeconds(settleSeconds);
    shop.restart();
    engine = ReplacementEngine.on(shop.view);
    shop.health(DATA, INACCESSIBLE);
    pass(failureSeconds);
    assertThat(expect(DATA, Kind.RETAINING_VOLUME).checkAgain()).contains(Duration.ofSeconds(1));
    pass(seconds - 1);
    assertThat(expect(DATA, Kind.IN_PROGRESS).checkAgain()).contains(Duration.ofSeconds(1));
    pass(1);
    expect(Kind.DELETING_CLAIM, Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retainMustLastAgainAfterItWasUndone(boolean isWatchCurrent) {
    expect(Kind.RETAINING_VOLUME);
    pass(3);
    setPolicy("Delete");
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    pass(60);
    shop.isWatching = isWatchCurrent;
    setPolicy("Retain");
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "stays Retain");
    shop.view.observe(VOLUMES, shop.get(VOLUMES, volume), shop.now);
    pass(29);
    expect(Kind.IN_PROGRESS);
    pass(1);
    expect(Kind.DELETING_CLAIM);
  }

  @Test
  void retainMustLastAgainInTheSecondReplacementOfAPvc() {
    replace();
    oldClaims.add(shop.get(CLAIMS, DATA));
    expect(Kind.RETAINING_VOLUME);
    pass(30);
    for (String policy : List.of("Delete", "Retain")) {
      shop.set(
          VOLUMES, shop.volumeOf(DATA), "/spec", "{'persistentVolumeReclaimPolicy': '%s'}", policy);
    }
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "stays Retain");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retainMustLastEvenIfTheViewHasNotSeenItSet(boolean restarts) {
    shop.isWatching = false;
    expect(Kind.RETAINING_VOLUME);
    pass(29);
    if (restarts) {
      shop.restart();
      engine = ReplacementEngine.on(shop.view);
    }
    expect(Kind.IN_PROGRESS);
    pass(1);
    expect(Kind.DELETING_CLAIM);
  }

  @Test
  void retainMustLastAgainBeforeEachEviction() {
    shop.pod("reader", STATEFUL_SET, DATA);
    expect(Kind.RETAINING_VOLUME);
    pass(30);
    expect(Kind.DELETING_CLAIM);
    for (int i = 0; i < 2; i++) {
      setPolicy("Delete");
      expect(Kind.RETAINING_VOLUME, Kind.IN_PROGRESS);
      pass(29);
      expect(Kind.IN_PROGRESS);
      pass(1);
      expect(Kind.EVICTING_POD);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Delete", "Recycle"})
  void retainIsSetAgainWhileTheEvictedPodIsTerminating(String policy) {
    api.podsEnd = false;
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    setPolicy(policy);
    expect(DATA, Kind.RETAINING_VOLUME, Reason.NOT_REVERSIBLE, "set to Retain again");
    assertThat(shop.get(VOLUMES, volume).at("/spec/persistentVolumeReclaimPolicy").asText())
        .isEqualTo("Retain");
  }

  @Test
  void noPodIsEvictedWhileAnotherControllerKeepsUndoingRetain() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    for (int i = 0; i < 29; i++) {
      pass(10);
      setPolicy("Delete");
      expect(Kind.RETAINING_VOLUME);
      pass(10);
      expect(Kind.IN_PROGRESS);
    }
    pass(20);
    setPolicy("Delete");
    assertThat(expect(DATA, Kind.BLOCKED).message())
        .contains("changed back", "Stop whatever does that")
        .doesNotContain("remove the annotation");
    pass(30);
    expect(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @CsvSource({"30, IN_PROGRESS", "31, DELETING_CLAIM"})
  void retainMustLastIfTheClockOfTheRecordIsAtMostThirtySecondsAhead(int seconds, Kind kind) {
    expect(Kind.RETAINING_VOLUME);
    pass(-seconds);
    expect(kind);
  }

  @Test
  void aRecordFromAClockThatIsFarAheadDoesNotHoldUpTheDeletion() {
    expect(Kind.RETAINING_VOLUME);
    pass(-3600);
    expect(Kind.DELETING_CLAIM);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          403 | {'message': 'unable to create new content in namespace shop because it is being terminated'} | FINISHED
          404 | {'details': {'kind': 'namespaces'}} | FINISHED
          403 | {'message': 'exceeded quota'} | FAILED
          404 | {'message': 'no route'} | FAILED
          """)
  void aReplacementEndsWithItsNamespace(int status, String body, Kind kind) {
    deleteClaimAndPod();
    var response = new ApiAnswer(status, Map.of(), Shop.json(body).toString());
    assertThat(reconcile(DATA, rejecting("POST", "claims", response)).kind()).isEqualTo(kind);
    assertThat(metadata().path("annotations").has("csihealth.github.io/claim"))
        .isEqualTo(kind == Kind.FAILED);
  }

  @Test
  void aRollbackWhileThePvcIsTerminatingLeavesNoLabel() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    reserveOldVolume();
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "reserved again");
    shop.remove(PODS, "db-0");
    expect(Kind.CREATING_CLAIM, Kind.ABANDONED, Kind.WAITING);
    assertThat(metadata().path("labels")).isEmpty();
  }

  @Test
  void aRollbackWhileNoPodIsReadyLeavesNoLabel() {
    replace();
    reserveOldVolume();
    shop.pod("db-0", STATEFUL_SET, DATA);
    expect(Kind.FINISHED);
    assertThat(metadata().path("labels")).isEmpty();
  }

  @Test
  void aStoppedClockSkipsTheWaitForRetain() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 422, 500})
  void aDeletionThatKeepsBeingRejectedDoesNotWriteThePvAgain(int status) {
    RequestSender policy = rejecting("DELETE", DATA, ShopApi.status(status));
    run(DATA, policy, 2);
    api.writes.clear();

    run(DATA, policy, 20);
    assertThat(api.writes).isEmpty();
    assertThat(reconcile(DATA, policy).message()).contains("returned " + status);
    expect(Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    assertThat(metadata().toString()).doesNotContain("deletion-rejected");
  }
}
