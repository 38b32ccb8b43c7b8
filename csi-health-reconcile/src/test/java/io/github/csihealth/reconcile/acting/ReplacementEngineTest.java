package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.reconcile.fixtures.Shop.DATABASE;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.RequestSender;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The steps of a replacement. The clock stands still, so none waits for Retain to last. */
class ReplacementEngineTest extends ReplacementEngineFixture {
  /** More than a replacement sends. */
  private static final int REQUESTS = 55;

  static IntStream requests() {
    return IntStream.range(0, REQUESTS);
  }

  @Test
  void theOldVolumeIsKeptAndTheNewPvcIsACopy() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'labels': {'a': 'b'}, 'finalizers': ['x'], 'annotations': {'c': 'd', 'volume.kubernetes.io/selected-node': 'n'}}");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'local'}");
    replace();
    JsonNode successor = api.created;
    assertThat(successor.at("/metadata/labels")).isEqualTo(Shop.json("{'a': 'b'}"));
    assertThat(successor.at("/metadata/annotations")).isEqualTo(Shop.json("{'c': 'd'}"));
    assertThat(successor.path("metadata").has("finalizers")).isFalse();
    assertThat(successor.at("/spec/storageClassName").asText()).isEqualTo("local");

    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "Ready pod");
    shop.pod("db-0", STATEFUL_SET, DATA);
    expect(Kind.FINISHED);
    assertReplacedOnce();
    assertThat(metadata().path("annotations").fieldNames())
        .toIterable()
        .containsExactly("pv.kubernetes.io/provisioned-by", "csihealth.github.io/replaced-since");
    assertThat(reconcile(DATA, request -> null).reason())
        .as("without a request")
        .isEqualTo(Reason.NOT_FAILED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "csihealth.github.io/health",
        "csihealth.github.io/health-claim-uid",
        "volumehealth.storage.kubernetes.io/health",
        "csiaddons.openshift.io/volumehealth.n1",
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller"
      })
  void theNewPvcHasNeitherTheHealthNorTheBindingOfTheOldVolume(String annotation) {
    shop.set(CLAIMS, DATA, "/metadata", "{'annotations': {'c': 'd', '%s': 'x'}}", annotation);
    replace();
    assertThat(api.created.at("/metadata/annotations")).isEqualTo(Shop.json("{'c': 'd'}"));
  }

  /** Admission webhooks learn of a dry run only from the URL. */
  @Test
  void aDeclinedReplacementSendsOnlyReadsAndDryRunsInTheUrl() {
    engine = engine.beforeEachStep(step -> false);
    var writes = new ArrayList<String>();
    ReplacementStep step =
        reconcile(
            DATA,
            request -> {
              if (!request.method().equals("GET")) {
                writes.add(request.path());
              }
              return api.send(request);
            });

    assertThat(step.kind()).isEqualTo(Kind.DECLINED);
    assertThat(writes).containsExactly("/api/v1/namespaces/shop/pods/db-0/eviction?dryRun=All");
  }

  @Test
  void byDefaultTheOwnerCreatesThePvc() {
    engine = ReplacementEngine.on(shop.view);
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "recreatingClaims");
    shop.claim("shop", DATA);
    expect(Kind.REPLACED);
    shop.remove(CLAIMS, DATA);
    expect(Kind.FINISHED);
  }

  @Test
  void anEphemeralVolumeComesBackWithItsPod() {
    shop.set(CLAIMS, DATA, "/metadata", "{'ownerReferences': [%s]}", Shop.owner("v1", "Pod"));
    expect(
        Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED, Kind.WAITING);
    assertThat(api.writes).doesNotContain("POST " + DATA);
  }

  @Test
  void aPvcThatAnyPodOwnsIsNotRecreated() {
    shop.set(
        CLAIMS, DATA, "/metadata", "{'ownerReferences': [{'kind': 'Pod', 'name': 'launcher'}]}");
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED);
    assertThat(api.writes).doesNotContain("POST " + DATA);
  }

  @ParameterizedTest
  @MethodSource("requests")
  void anyRequestMayFailOrLoseItsResponse(int number) {
    var count = new AtomicInteger();
    RequestSender failsTwice =
        request -> {
          int index = count.getAndIncrement();
          ApiAnswer answer = index == number ? null : api.send(request);
          if (answer == null
              || (index > number && !request.method().equals("GET") && index < number + 20)) {
            throw new IOException("lost");
          }
          return answer;
        };
    run(DATA, failsTwice, 20);
    assertReplacedOnce();
  }

  @ParameterizedTest
  @MethodSource("requests")
  @Tag("exhaustive")
  void aSecondInstanceMayOvertakeAtAnyRequest(int number) {
    for (int steps = 1; steps <= 6; steps++) {
      var test = new ReplacementEngineTest();
      int overtaking = steps;
      Runnable second =
          () -> {
            test.run(DATA, test.api, overtaking);
            if (test.api.writes.contains("POST " + DATA)) {
              test.shop.pod("db-0", STATEFUL_SET, DATA);
            }
          };
      test.run(DATA, test.before(number, second), 12);
      test.assertReplacedOnce();
    }
  }

  @ParameterizedTest
  @MethodSource("requests")
  @Tag("exhaustive")
  void onlyOneOfTwoReplicasIsReplacedHoweverTheirRequestsInterleave(int number) {
    for (List<String> claims : List.of(List.of(DATA, "data-db-1"), List.of("data-db-1", DATA))) {
      for (int steps = 1; steps <= 3; steps++) {
        var test = new ReplacementEngineTest();
        int overtaking = steps;
        RequestSender first =
            test.before(number, () -> test.run(claims.get(1), test.api, overtaking));
        for (int i = 0; i < 10; i++) {
          test.run(claims.get(0), first, 1);
          test.run(claims.get(1), test.api, i > 4 ? 1 : 0);
        }
        assertThat(test.api.writes).filteredOn(write -> write.startsWith("DELETE")).hasSize(1);
        assertThat(test.api.writes).anyMatch(write -> write.startsWith("POST"));
      }
    }
  }

  /** Both have recorded their replacement before either saw the other. */
  private void beginBoth() {
    reconcile(DATA, before("PUT", () -> expect("data-db-1", Kind.RETAINING_VOLUME)));
  }

  @Test
  void theLaterOfTwoConcurrentReplacementsIsAbandoned() {
    beginBoth();
    expect("data-db-1", Kind.ABANDONED, Reason.OTHER_REPLACEMENT, volume);
    expect(Kind.DELETING_CLAIM);
  }

  @Test
  void theEarlierOfTwoConcurrentReplacementsProceedsWithoutWaitingForTheLater() {
    beginBoth();
    expect(Kind.DELETING_CLAIM);
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, "is being replaced");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void theNextReplicaWaitsAtEachStepOfAReplacementThatItsViewHasNotSeen(int steps) {
    run(DATA, api, steps);
    engine = ReplacementEngine.on(new Shop().view);
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, volume);
  }

  @Test
  void aReplacementGivesWayToALaterOneThatAwaitsAReadyPod() {
    expect(Kind.RETAINING_VOLUME);
    shop.podStatus("db-1", "Running");
    shop.set(
        VOLUMES,
        shop.volumeOf("data-db-1"),
        "/metadata/annotations",
        "{'csihealth.github.io/awaiting-ready': 'true'}");
    expect(DATA, Kind.ABANDONED, Reason.OTHER_REPLACEMENT, "no Ready pod yet");
  }

  @Test
  void theNextReplicaWaitsForAReadyPodButTheSamePodDoesNot() {
    replace();
    shop.pod("db-0", STATEFUL_SET, DATA, "log-db-0");
    shop.podStatus("db-0", "Running");
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, "no Ready pod yet");
    engine = engine.beforeEachStep(step -> false);
    expect("log-db-0", Kind.DECLINED);
    shop.podStatus("db-0", "Running", "Ready");
    expect("data-db-1", Kind.DECLINED);
  }

  @Test
  void aTerminatingPodDoesNotCountAsReady() {
    replace();
    api.podsEnd = false;
    shop.pod("db-0", STATEFUL_SET, DATA);
    shop.terminate(PODS, "db-0");
    expect(Kind.IN_PROGRESS);
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, "no Ready pod yet");
  }

  @ParameterizedTest
  @CsvSource({"same, RETAINING_VOLUME", "one more, WAITING", "one less, WAITING", "none, WAITING"})
  void twoPvcsAreReplacedTogetherOnlyIfTheyHaveTheSamePods(String pods, Kind kind) {
    switch (pods) {
      case "one more" -> shop.pod("reader", STATEFUL_SET, "log-db-0");
      case "one less" -> shop.pod("reader", STATEFUL_SET, DATA);
      case "none" -> shop.remove(PODS, "db-0");
      default -> {}
    }
    expect(Kind.RETAINING_VOLUME);
    expect("log-db-0", kind);
  }

  @Test
  void aNewVolumeThatFailsIsReplacedToo() {
    replace();
    oldClaims.add(shop.get(CLAIMS, DATA));
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.CREATING_CLAIM);
  }

  @Test
  void otherWorkloadsDoNotWaitUnlessTheirOwnerIsUnknown() {
    shop.pod("db-1", DATABASE, "data-db-1");
    expect(Kind.RETAINING_VOLUME);
    expect("log-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, volume);
    expect("data-db-1", Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void anotherStatefulSetWaitsNeitherForTheDeletionNorForAReadyPod(int steps) {
    shop.pod("db-1", STATEFUL_SET.replace("'db'", "'cache'"), "data-db-1");
    run(DATA, api, steps);
    expect("data-db-1", Kind.RETAINING_VOLUME);
  }

  @Test
  void aPvcOfTwoWorkloadsTakesTurnsWithTheSecondToo() {
    shop.pod("reader", DATABASE, DATA);
    shop.pod("db-1", DATABASE, "data-db-1");
    expect(Kind.RETAINING_VOLUME);
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, volume);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oneAtATimeTakesTurnsWithOtherWorkloadsInBothDirections(boolean isFirst) {
    shop.pod("db-1", DATABASE, "data-db-1");
    ReplacementEngine plain = engine;
    engine = isFirst ? plain.oneAtATime() : plain;
    expect(Kind.RETAINING_VOLUME);
    shop.now = shop.now.plusSeconds(3600);
    engine = isFirst ? plain : plain.oneAtATime();
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, volume);
  }

  @Test
  void oneAtATimeWaitsTenMinutesForAnotherNamespace() {
    shop.tenants(1);
    shop.set(
        VOLUMES,
        shop.volumeOf("t0"),
        "/metadata/annotations",
        "{'csihealth.github.io/claim': '{}', 'csihealth.github.io/replaced-since': '%s'}",
        shop.now);
    engine = engine.beforeEachStep(step -> false);
    expect(Kind.DECLINED);
    engine = engine.oneAtATime();
    expect(Kind.WAITING);
    pass(599);
    expect(DATA, Kind.WAITING, Reason.OTHER_REPLACEMENT, shop.volumeOf("t0"));
    pass(1);
    expect(Kind.DECLINED);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void aDeclinedStepChangesNothing(int steps) {
    run(DATA, api, steps);
    api.writes.clear();
    engine = engine.beforeEachStep(step -> false);
    expect(Kind.DECLINED);
    assertThat(api.writes).isEmpty();
  }

  @Test
  void deletionByAnotherClientStartsNoReplacement() {
    shop.terminate(CLAIMS, DATA);
    expect(DATA, Kind.WAITING, Reason.NO_CLAIM, "being deleted");
    assertThat(api.writes).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletionByAnotherClientAbandonsTheReplacement(boolean isAfterTheLastRead) {
    expect(Kind.RETAINING_VOLUME);
    if (isAfterTheLastRead) {
      assertThat(reconcile(DATA, before("DELETE", () -> shop.terminate(CLAIMS, DATA))).kind())
          .isEqualTo(Kind.FAILED);
    } else {
      shop.terminate(CLAIMS, DATA);
    }
    expect(DATA, Kind.ABANDONED, Reason.NO_CLAIM, "Someone else");
    expect(Kind.WAITING);
    assertThat(api.writes).allMatch(write -> write.startsWith("PUT"));
    assertThat(metadata().path("labels")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeletionByAnotherClientThatIsCompleteAbandonsTheReplacement(boolean hasNewClaim) {
    expect(Kind.RETAINING_VOLUME);
    shop.remove(CLAIMS, DATA);
    if (hasNewClaim) {
      shop.claim("shop", DATA);
    }
    expect(DATA, Kind.ABANDONED, Reason.NO_CLAIM, "Someone else");
  }

  @ParameterizedTest
  @CsvSource({"0, WAITING", "1, ABANDONED", "2, BLOCKED"})
  void deletionOfAnotherPvcOfThePodPreventsTheEviction(int steps, Kind kind) {
    run(DATA, api, steps);
    shop.terminate(CLAIMS, "log-db-0");
    expect(DATA, kind, Reason.NOT_REVERSIBLE, "log-db-0");
    run(DATA, api, 5);
    assertThat(api.writes).doesNotContain("EVICT db-0");
  }

  @Test
  void eachOtherPvcOfThePodIsCheckedForADeletion() {
    shop.claim("shop", "cache-db-0");
    shop.pod("db-0", STATEFUL_SET, DATA, "log-db-0", "cache-db-0");
    shop.terminate(CLAIMS, "cache-db-0");
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "cache-db-0");
  }

  @Test
  void theOtherPvcsOfEachPodAreCheckedForADeletion() {
    shop.claim("shop", "cache");
    shop.pod("reader", STATEFUL_SET, DATA, "cache");
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    shop.pod("db-0", STATEFUL_SET, DATA);
    shop.terminate(CLAIMS, "cache");
    expect(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, "its PVC cache");
  }

  @Test
  void aDeletedPvcOfThePodWhosePvIsGonePreventsTheEviction() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, "log-db-0");
    shop.remove(VOLUMES, shop.volumeOf("log-db-0"));
    expect(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, "log-db-0");
  }

  @Test
  void aPodThatHasEndedStillHoldsThePvcAndIsEvicted() {
    shop.pod("backup", "", DATA);
    shop.podStatus("backup", "Succeeded");
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.EVICTING_POD);
    assertThat(api.writes).contains("EVICT backup", "EVICT db-0");
  }

  @Test
  void anEvictionThatCannotBeCountedIsNotReportedAsRejected() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    assertThat(reconcile(DATA, responding("PUT", ShopApi.status(403))).kind())
        .isEqualTo(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @CsvSource({"0, WAITING", "1, ABANDONED", "2, BLOCKED"})
  void aRejectedEvictionStopsTheReplacement(int steps, Kind kind) {
    run(DATA, api, steps);
    api.evictionStatus = 409;
    expect(Kind.FAILED);
    api.evictionStatus = 0;
    expect(Kind.FAILED);
    api.evictionStatus = 429;
    expect(DATA, kind, Reason.DISRUPTION_BUDGET, "429");
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_FAILED, ABANDONED",
    "TOO_EARLY, ABANDONED",
    "UNPROVEN, ABANDONED",
    "OUTAGE, ABANDONED",
    "DISRUPTION_BUDGET, ABANDONED",
    "REPLICA_UNAVAILABLE, ABANDONED",
    "UNKNOWN_WORKLOAD, ABANDONED",
    "WORKLOAD_STOPPED, ABANDONED",
    "ONLY_COPY, ABANDONED",
    "STALE, WAITING",
    "NO_HEARTBEAT, WAITING",
    "SETTLING, WAITING",
    "INCOMPLETE_VIEW, WAITING",
    "NO_CLAIM, WAITING"
  })
  void theDecisionIsCheckedAgainBeforeTheDeletionButNotAfterIt(Reason reason, Kind kind) {
    decision = decision(reason);
    expect(DATA, Kind.WAITING, reason, "Because");
    decision = SAFE;
    expect(Kind.RETAINING_VOLUME);
    decision = decision(reason);
    expect(DATA, kind, reason, "Because");
    decision = SAFE;
    run(DATA, api, kind == Kind.WAITING ? 1 : 2);
    decision = decision(reason);
    run(DATA, api, 3);
    assertReplacedOnce();
  }

  @Test
  void thePvOfAnAbandonedReplacementKeepsRetainAndHasNoLabel() {
    expect(Kind.RETAINING_VOLUME);
    decision = decision(Reason.NOT_FAILED);
    expect(Kind.ABANDONED);
    assertThat(shop.get(VOLUMES, volume).at("/spec/persistentVolumeReclaimPolicy").asText())
        .isEqualTo("Retain");
    assertThat(metadata().path("labels")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 504})
  void aReplacementThatIsAbandonedAfterAFailedDeletionLeavesOnlyRetain(int status) {
    expect(Kind.RETAINING_VOLUME);
    reconcile(DATA, responding("DELETE", ShopApi.status(status)));
    decision = decision(Reason.NOT_FAILED);
    expect(Kind.ABANDONED);
    assertThat(metadata().path("labels")).isEmpty();
    assertThat(metadata().toString()).doesNotContain("csihealth.github.io");
    assertThat(shop.get(VOLUMES, volume).at("/spec/persistentVolumeReclaimPolicy").asText())
        .isEqualTo("Retain");
  }

  @Test
  void aRejectedDeletionLeavesNoLabel() {
    expect(Kind.RETAINING_VOLUME);
    reconcile(DATA, responding("DELETE", ShopApi.status(403)));
    assertThat(metadata().path("labels")).isEmpty();
  }

  @Test
  void eachPodOfThePvcMustPassTheDryRun() {
    shop.pod("reader", STATEFUL_SET, DATA);
    for (String pod : List.of("db-0", "reader")) {
      RequestSender budget =
          request ->
              request.path().contains(pod + "/eviction") ? ShopApi.status(429) : api.send(request);
      assertThat(reconcile(DATA, budget).reason()).as(pod).isEqualTo(Reason.DISRUPTION_BUDGET);
    }
    assertThat(api.writes).isEmpty();
  }

  @Test
  void anEvictionNamesThePodsUidAndKeepsItsGracePeriod() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    String uid = shop.get(PODS, "db-0").at("/metadata/uid").asText();
    var options = new ArrayList<JsonNode>();
    reconcile(
        DATA,
        request -> {
          if (request.path().endsWith("/eviction")) {
            options.add(Shop.json(request.body()).path("deleteOptions"));
          }
          return api.send(request);
        });
    assertThat(options).containsExactly(Shop.json("{'preconditions': {'uid': '%s'}}", uid));
  }

  @Test
  void aPvcThatChangesJustBeforeItsDeletionIsNotDeleted() {
    expect(Kind.RETAINING_VOLUME);
    Runnable change = () -> shop.set(CLAIMS, DATA, "/status", "{'healthStatus': null}");
    assertThat(reconcile(DATA, before("DELETE", change)).kind()).isEqualTo(Kind.FAILED);
    assertThat(api.writes).doesNotContain("DELETE " + DATA);
  }

  @Test
  void theReclaimPolicyRecycleDoesNotKeepTheVolumeEither() {
    expect(Kind.RETAINING_VOLUME);
    setPolicy("Recycle");
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
  }

  @Test
  void theDeletionOfAnotherInstanceIsNotAbandoned() {
    expect(Kind.RETAINING_VOLUME);
    reconcile(DATA, request -> request.method().equals("DELETE") ? null : api.send(request));
    Supplier<Decision> lateDeletion =
        () -> {
          shop.terminate(CLAIMS, DATA);
          return decision(Reason.WORKLOAD_STOPPED);
        };
    assertThat(engine.reconcile("shop", DATA, lateDeletion, api, shop.now).kind())
        .isEqualTo(Kind.WAITING);
    expect(Kind.EVICTING_POD);
  }

  @Test
  void theDeletionOfAnotherInstanceIsNotAbandonedForARejectedDryRun() {
    expect(Kind.RETAINING_VOLUME);
    reconcile(DATA, responding("DELETE", ShopApi.status(504)));
    api.evictionStatus = 429;
    assertThat(reconcile(DATA, before("POST", () -> shop.terminate(CLAIMS, DATA))).kind())
        .isEqualTo(Kind.WAITING);
    api.evictionStatus = 201;
    expect(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aDecisionAboutAnotherVersionIsNotActedOn(int steps) {
    run(DATA, api, steps);
    decision = new Decision(Reason.SAFE, "", Optional.empty(), "uid", "1");
    api.writes.clear();
    expect(DATA, Kind.WAITING, Reason.INCOMPLETE_VIEW, "has changed");
    assertThat(api.writes).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{'status': {'phase': 'Released'}}", "{'spec': {'claimRef': {'uid': 'other'}}}"})
  void aPvThatIsNotBoundToThePvcIsNotTouched(String change) {
    shop.put(VOLUMES, shop.get(VOLUMES, volume).deepCopy().setAll(Shop.json(change)));
    expect(Kind.WAITING);
    assertThat(api.writes).isEmpty();
  }

  @Test
  void retainMustBeSeenStoredBeforeEachFinalStep() {
    Consumer<ObjectNode> undo =
        json -> json.withObject("/spec").put("persistentVolumeReclaimPolicy", "Delete");
    api.volumeWebhook = undo;
    expect(Kind.RETAINING_VOLUME);
    api.volumeWebhook = json -> {};
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    assertThat(metadata().path("labels")).isEmpty();
    api.volumeWebhook = undo;
    setPolicy("Retain");
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");

    api.volumeWebhook = json -> {};
    setPolicy("Retain");
    expect(Kind.DELETING_CLAIM);
    setPolicy("Delete");
    api.volumeWebhook = undo;
    expect(Kind.RETAINING_VOLUME, Kind.RETAINING_VOLUME);
    api.volumeWebhook = json -> {};
    expect(Kind.RETAINING_VOLUME, Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @CsvSource({"0, WAITING", "1, WAITING", "2, BLOCKED"})
  void aPvThatIsBeingDeletedCannotBeKept(int steps, Kind kind) {
    run(DATA, api, steps);
    shop.terminate(VOLUMES, volume);
    api.writes.clear();
    expect(DATA, kind, Reason.NOT_REVERSIBLE, "cannot be kept");
    assertThat(api.writes).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0, WAITING", "1, WAITING", "2, BLOCKED"})
  void thePlaceholderOfAVirtualClusterCannotBeKept(int steps, Kind kind) {
    run(DATA, api, steps);
    shop.set(VOLUMES, volume, "/metadata/labels", "{'vcluster.loft.sh/fake-pv': 'true'}");
    List<String> writes = List.copyOf(api.writes);

    expect(DATA, kind, Reason.NOT_REVERSIBLE, "only stands in for a volume of the host cluster");
    assertThat(api.writes).isEqualTo(writes);
  }

  @Test
  void theLabelOfAPlaceholderCountsWithAnyValueAndEvenWithRetain() {
    setPolicy("Retain");
    shop.set(VOLUMES, volume, "/metadata/labels", "{'vcluster.loft.sh/fake-pv': ''}");

    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "only stands in");
  }

  @ParameterizedTest
  @CsvSource({"fake, WAITING", "example.com/disk, RETAINING_VOLUME"})
  void aFlexVolumeIsAPlaceholderOnlyWithTheDriverFake(String driver, Kind kind) {
    shop.set(VOLUMES, volume, "/spec", "{'flexVolume': {'driver': '%s'}}", driver);

    expect(kind);
  }

  @Test
  void aPodOnALostNodeIsWaitedForAndAnUnscheduledOneIsLeftAlone() {
    api.podsEnd = false;
    shop.pod("next", STATEFUL_SET, DATA);
    shop.get(PODS, "next").withObject("/spec").remove("nodeName");
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "pod db-0 to terminate");
    pass(30 + 120); // The grace period, and the kubelet's time to clean up.
    expect(Kind.IN_PROGRESS);
    pass(1);
    expect(DATA, Kind.BLOCKED, Reason.REPLICA_UNAVAILABLE, "node.kubernetes.io/out-of-service");
    api.podsEnd = true;
    expect(Kind.CREATING_CLAIM, Kind.REPLACED);
    assertReplacedOnce();
  }

  @Test
  void aStalledWatchDoesNotRepeatAStep() {
    shop.isWatching = false;
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.view.observe(CLAIMS, shop.get(CLAIMS, DATA), shop.now);
    expect(Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
  }

  @Test
  void aProxysHtmlPageIsNotReadAsAnEmptyList() {
    expect(Kind.RETAINING_VOLUME);
    RequestSender proxy =
        request ->
            request.path().contains("?")
                ? new ApiAnswer(200, Map.of(), "<html>")
                : api.send(request);
    assertThat(reconcile(DATA, proxy).kind()).isEqualTo(Kind.FAILED);
    assertThat(reconcile(DATA, request -> ShopApi.status(403)).message())
        .contains("allow get on persistentvolumeclaims");
  }

  /** Clusters hold this annotation of commit 0b0a909, which does not say who deleted the PVC. */
  @Test
  void aDeletionInFormat3IsFinished() {
    setPolicy("Retain");
    shop.set(
        VOLUMES,
        volume,
        "/metadata/annotations",
        "{'csihealth.github.io/claim': '{\\'metadata\\': {\\'namespace\\': \\'shop\\', \\'name\\': \\'data-db-0\\'}}'}");
    shop.terminate(CLAIMS, DATA);
    expect(Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
    assertThat(metadata().path("labels")).hasSize(1);
  }

  @Test
  void theRecordOnAPvThatWasReboundToAnotherPvcIsIgnored() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.isWatching = false;
    decision = decision(Reason.NO_CLAIM);
    for (String change :
        List.of("{'name': 'other'}", "{'name': 'data-db-0', 'namespace': 'bank'}")) {
      shop.set(VOLUMES, volume, "/spec/claimRef", change);
      expect(Kind.WAITING);
    }
  }

  @Test
  void aDecisionAboutTheCurrentVersionOfThePvcIsActedOn() {
    shop.health(DATA, INACCESSIBLE);
    String version = shop.get(CLAIMS, DATA).at("/metadata/resourceVersion").asText();
    decision = new Decision(Reason.SAFE, "", Optional.empty(), "uid", version);
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "Inaccessible/Fault");
    expect(Kind.DELETING_CLAIM);
  }

  @Test
  void aDeletionThatMayHaveBeenSentTakesPrecedenceOverAnEarlierRecord() {
    beginBoth();
    shop.set(
        VOLUMES,
        shop.volumeOf("data-db-1"),
        "/metadata/annotations",
        "{'csihealth.github.io/deletion': 'requested-1'}");
    expect("data-db-1", Kind.DELETING_CLAIM);
  }

  @Test
  void aWaitInFormat3EndsWithTheLabelUnlessTheVolumeIsInUseAgain() {
    decision = decision(Reason.NOT_FAILED);
    for (String phase : List.of("Bound", "Released")) {
      shop.set(
          VOLUMES,
          volume,
          "/metadata/annotations",
          "{'csihealth.github.io/awaiting-ready': 'true'}");
      shop.set(VOLUMES, volume, "/status", "{'phase': '%s'}", phase);
      expect(Kind.FINISHED);
      assertThat(metadata().path("labels")).hasSize(phase.equals("Bound") ? 0 : 1);
    }
  }

  @Test
  void deletionByAnotherClientAfterAWithdrawnAttemptEvictsNoPod() {
    expect(Kind.RETAINING_VOLUME);
    api.volumeWebhook =
        json -> json.withObject("/spec").put("persistentVolumeReclaimPolicy", "Delete");
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    api.volumeWebhook = json -> {};
    shop.terminate(CLAIMS, DATA);
    run(DATA, api, 3);
    assertThat(api.writes).doesNotContain("EVICT db-0");
  }

  @Test
  void theMessageNamesNoFaultForAHealthyVolume() {
    assertThat(expect(DATA, Kind.RETAINING_VOLUME).message())
        .isEqualTo("Replacing volume %s; its PV and data are retained".formatted(volume));
  }

  @ParameterizedTest
  @CsvSource({"'', data-db-0", "shop, ''"})
  void aPvcNeedsANamespaceAndAName(String namespace, String name) {
    assertThatThrownBy(() -> engine.reconcile(namespace, name, () -> SAFE, api, shop.now))
        .hasMessageContaining("the namespace and the name");
  }

  @Test
  void podsWithoutAnOwnerTakeTurnsWithEveryWorkload() {
    shop.pod("db-0", "", DATA);
    expect(Kind.RETAINING_VOLUME);
    expect("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, volume);
  }

  @Test
  void anUnboundPvcIsLeftAlone() {
    shop.set(CLAIMS, DATA, "/spec", "{'volumeName': ''}");
    expect(DATA, Kind.WAITING, Reason.NO_CLAIM, "unbound");
    assertThat(api.writes).isEmpty();
  }

  @Test
  void theMessageNamesAFaultThatOnlyNodesReport() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata/annotations",
        "{'csiaddons.openshift.io/volumehealth.n1': '{\\'state\\': \\'unhealthy\\'}'}");
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "unhealthy on the nodes [n1]");
  }

  @Test
  void nothingIsWrittenOrApprovedWhileTheReclaimPolicyIsChangedBack() {
    expect(Kind.RETAINING_VOLUME);
    setPolicy("Delete");
    api.writes.clear();
    engine = engine.beforeEachStep(step -> false);
    expect(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    assertThat(api.writes).isEmpty();
  }

  @Test
  void aDeletionThatTimedOutIsFinishedEvenIfItsRetryWasRejected() {
    expect(Kind.RETAINING_VOLUME);
    for (ApiAnswer response : List.of(ShopApi.status(504), ShopApi.status(429))) {
      reconcile(DATA, responding("DELETE", response));
    }
    shop.terminate(CLAIMS, DATA);
    expect(Kind.EVICTING_POD);
  }

  @Test
  void aPodThatGotTheNewPvcDuringAStepIsNotEvicted() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    RequestSender overtaken =
        request -> {
          if (request.path().contains("/pods?")) {
            shop.claim("shop", DATA);
          }
          return api.send(request);
        };
    assertThat(reconcile(DATA, overtaken).kind()).isEqualTo(Kind.IN_PROGRESS);
    assertThat(api.writes).doesNotContain("EVICT db-0");
  }

  @Test
  void aPvcThatNoPodHoldsWaitsForItsFinalizers() {
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup']}");
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.remove(PODS, "db-0");
    assertThat(engine.reconcile("shop", DATA, () -> SAFE, api, shop.now).message())
        .contains("finalizers", "example.com/backup");
  }

  @Test
  void anEarlierReplacementIsAbandonedForADeletionThatMayHaveBeenSent() {
    beginBoth();
    shop.set(
        VOLUMES,
        shop.volumeOf("data-db-1"),
        "/metadata/annotations",
        "{'csihealth.github.io/deletion': 'requested-1'}");
    expect(DATA, Kind.ABANDONED, Reason.OTHER_REPLACEMENT, "is being replaced");
  }

  @Test
  void oneAtATimeDoesNotWaitForAReadyPodInAnotherNamespace() {
    shop.tenants(1);
    shop.set(
        VOLUMES,
        shop.volumeOf("t0"),
        "/metadata/annotations",
        "{'csihealth.github.io/awaiting-ready': 'true', 'csihealth.github.io/replaced-since': '%s'}",
        shop.now);
    engine = engine.oneAtATime();
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void anInlineVolumeOfThePodIsNotReadAsAPvc() {
    shop.set(
        PODS,
        "db-0",
        "/spec",
        "{'nodeName': 'n', 'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': '%s'}}, {'name': 'keys', 'csi': {'driver': 'vault'}}]}",
        DATA);
    RequestSender strict =
        request -> request.path().endsWith("/") ? ShopApi.status(400) : api.send(request);
    assertThat(reconcile(DATA, strict).kind()).isEqualTo(Kind.RETAINING_VOLUME);
  }

  @Test
  void aPodThatIsAlreadyGoneDoesNotCountAsARejectedEviction() {
    api.evictionStatus = 404;
    expect(Kind.FAILED);
  }

  @Test
  void aConflictIsRetriedSoonerThanAnotherFailure() {
    Duration afterConflict =
        reconcile(DATA, request -> ShopApi.status(409)).checkAgain().orElseThrow();
    assertThat(reconcile(DATA, request -> ShopApi.status(500)).checkAgain().orElseThrow())
        .isGreaterThan(afterConflict);
  }

  @Test
  void aReplacementThatTakesTurnsWithAllOthersRecordsNoWorkload() {
    engine = engine.oneAtATime();
    expect(Kind.RETAINING_VOLUME);
    assertThat(metadata().path("annotations").has("csihealth.github.io/workload")).isFalse();
  }
}
