package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.LOG;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementEngineFixture.Stage;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When the engine evicts the pods of a deleted PVC, and how often. It allows one eviction for each
 * pod that the PVC had, and two more. A volume is <em>local</em> if it is pinned to one node.
 */
class ReplacementEvictionTest {

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  @Test
  void theLastReadyReplicaIsNotEvicted() {
    fixture.runUntil(Stage.CLAIM_DELETED);
    shop.makeUnready("db-1");
    shop.passSeconds(599);
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "db-0 is the last Ready replica");
    shop.passSeconds(1);
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "db-0 is the last Ready replica");
    assertThat(fixture.reclaimPolicy()).isEqualTo("Retain");

    shop.makeReady("db-1");
    fixture.step(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @CsvSource({"2, IN_PROGRESS", "1, EVICTING_POD"})
  void aReplicaWithoutAPodCountsIfTheStatefulSetWantsIt(int replicas, Kind kind) {
    fixture.runUntil(Stage.CLAIM_DELETED);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': %s}", replicas);
    shop.remove(PODS, "db-1");
    fixture.step(kind);
  }

  @Test
  void aPvcThatAllReplicasShareWaitsForNoReplica() {
    shop.set(STATEFUL_SETS, "db", "/spec", "{'volumeClaimTemplates': []}");
    shop.putPod("db-1", STATEFUL_SET, DATA);
    fixture.runUntil(Stage.POD_EVICTED);
    fixture.step(Kind.EVICTING_POD);
  }

  @Test
  void anUnreadyPodIsEvictedWithoutAReadyReplica() {
    fixture.runUntil(Stage.CLAIM_DELETED);
    shop.makeUnready("db-0");
    shop.makeUnready("db-1");
    fixture.step(Kind.EVICTING_POD);
  }

  @Test
  void oneReadyReplicaIsEnough() {
    shop.addReplica("db-2", STATEFUL_SET, "data");
    fixture.runUntil(Stage.CLAIM_DELETED);
    shop.makeUnready("db-1");
    fixture.step(Kind.EVICTING_POD);
  }

  @Test
  void podsWithoutAnOwnerAreNoReplicasOfEachOther() {
    shop.putPod("db-0", Shop.NO_OWNER, DATA);
    shop.putPod("db-1", Shop.NO_OWNER, "data-db-1");
    shop.makeUnready("db-1");
    fixture.runUntil(Stage.POD_EVICTED);
  }

  @Test
  void evictionsEndIfEachPodHasASuccessorWithANode() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    for (int i = 0; i < 3; i++) { // One eviction for db-0, and the two extra ones.
      fixture.step(Kind.EVICTING_POD);
      shop.putPod("next-" + i, STATEFUL_SET, DATA);
    }
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "nodeName");

    shop.remove(PODS, "next-2");
    fixture.step(Kind.CREATING_CLAIM);
  }

  @Test
  void aSharedVolumeGetsOnlyTwoMoreEvictionsThanItHadPods() {
    shop.putPod("reader", STATEFUL_SET, DATA);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    for (int i = 0; i < 4; i++) { // One eviction for each of the pods, and the two extra ones.
      fixture.step(Kind.EVICTING_POD);
      shop.putPod("next-" + i, STATEFUL_SET, DATA);
    }
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "nodeName");
  }

  @Test
  void aRejectedEvictionIsRetriedWithoutALimit() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    api.failEvictionsWith(429);
    for (int i = 0; i < 5; i++) {
      fixture.step(DATA, Kind.BLOCKED, Reason.DISRUPTION_BUDGET, "is retried");
    }
    api.allowEvictions();
    fixture.step(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(strings = {"db-0", "reader"})
  void eachTerminatingPodIsCheckedForALostNode(String lost) {
    api.holdTerminatingPods();
    shop.putPod("reader", STATEFUL_SET, DATA);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(PODS, lost);
    shop.passSeconds(30 + 120 + 1); // Past the grace period and the kubelet's cleanup.
    fixture.step(Kind.EVICTING_POD);
    fixture.step(DATA, Kind.BLOCKED, Reason.REPLICA_UNAVAILABLE, "node-of-" + lost);
  }

  @Test
  void allPodsOfASharedVolumeAreEvicted() {
    IntStream.range(0, 9).forEach(i -> shop.putPod("web-" + i, STATEFUL_SET, DATA));
    fixture.runUntil(Stage.CLAIM_DELETED);
    IntStream.range(0, 1 + 9).forEach(pod -> fixture.step(Kind.EVICTING_POD)); // With db-0.
    fixture.step(Kind.CREATING_CLAIM);
  }

  @Test
  void theFailedVolumesOfAPodAreReplacedWithOneEviction() {
    fixture.failLocalVolumes(DATA, LOG);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "replacement of PVC " + LOG);
    fixture.step(LOG, Kind.RETAINING_VOLUME);
    fixture.step(Kind.IN_PROGRESS);
    fixture.step(LOG, Kind.DELETING_CLAIM);
    fixture.step(Kind.EVICTING_POD, Kind.CREATING_CLAIM);
    fixture.step(LOG, Kind.CREATING_CLAIM);
  }

  @ParameterizedTest
  @EnumSource(names = {"INACCESSIBLE", "DATA_LOSS", "DEGRADED"})
  void anEvictionWaitsForEachLocalVolumeWithTheSameStatus(VolumeHealthStatusType status) {
    shop.addReplica("db-0", STATEFUL_SET, "cache");
    shop.putPod("db-0", STATEFUL_SET, DATA, LOG, "cache-db-0");
    fixture.failLocalVolumes(DATA, "cache-db-0");
    shop.storeHealthAndPoll(DATA, status);
    shop.storeHealthAndPoll("cache-db-0", status);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "replacement of PVC cache-db-0");
  }

  @ParameterizedTest
  @ValueSource(strings = {DATA, LOG})
  void anEvictionWaitsForALocalVolumeEvenIfOnlyOneIsAlsoDegraded(String degraded) {
    fixture.failLocalVolumes(DATA, LOG);
    shop.storeHealthAndPoll(degraded, DEGRADED, INACCESSIBLE);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.IN_PROGRESS);
  }

  @Test
  void onlyTheFirstEvictionWaitsForAnotherVolumeOfThePod() {
    shop.putPod("reader", STATEFUL_SET, DATA, LOG);
    fixture.failLocalVolumes(DATA, LOG);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.passSeconds(600); // The longest wait for the other volume.
    fixture.step(Kind.EVICTING_POD, Kind.EVICTING_POD);
  }

  @Test
  void anEvictionWaitsForAVolumeOfThePodWhoseReplacementHasBegun() {
    fixture.step(LOG, Kind.RETAINING_VOLUME);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.IN_PROGRESS);
  }

  @Test
  void anEvictionWaitsAtMostTenMinutesForAnotherVolumeOfThePod() {
    fixture.failLocalVolumes(DATA, LOG);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.passSeconds(599);
    fixture.step(Kind.IN_PROGRESS);
    shop.passSeconds(1);
    fixture.step(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(strings = {"healthy", "degraded", "not local", "ephemeral", "shared"})
  void anEvictionDoesNotWaitForAVolumeThatIsNotReplacedWithIt(String what) {
    fixture.failLocalVolumes(DATA, LOG);
    switch (what) {
      case "healthy" -> shop.recoverAndPoll(LOG);
      case "degraded" -> shop.storeHealthAndPoll(LOG, DEGRADED);
      case "not local" -> shop.unpin(LOG);
      case "ephemeral" -> shop.makeEphemeral(LOG);
      case "shared" -> shop.putPod("reader", STATEFUL_SET, LOG);
      default -> throw new AssertionError(what);
    }
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
  }

  @Test
  void anotherVolumeOfThePodMustStillBeRetainedAtTheEviction() {
    fixture.step(LOG, Kind.RETAINING_VOLUME);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    fixture.step(LOG, Kind.DELETING_CLAIM);
    shop.set(VOLUMES, shop.volumeOf(LOG), "/spec", "{'persistentVolumeReclaimPolicy': 'Delete'}");
    fixture.step(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, LOG);
  }

  @Test
  void deletionOfAnotherPvcByAUserBlocksTheEvictionEvenIfItsReplacementHadBegun() {
    fixture.step(LOG, Kind.RETAINING_VOLUME);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, LOG);
    fixture.step(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, LOG);
  }

  @ParameterizedTest
  @CsvSource({"NOT_BEGUN, WAITING", "VOLUME_RETAINED, ABANDONED", "CLAIM_DELETED, BLOCKED"})
  void deletionOfAnotherPvcOfThePodPreventsTheEviction(Stage stage, Kind kind) {
    fixture.runUntil(stage);
    shop.terminate(CLAIMS, "log-db-0");
    fixture.step(DATA, kind, Reason.NOT_REVERSIBLE, "log-db-0");
    fixture.reconcileTimes(5, DATA, api);
    assertThat(api.writes()).doesNotContain("EVICT db-0");
  }

  @Test
  void eachOtherPvcOfThePodIsCheckedForADeletion() {
    shop.addClaim("shop", "cache-db-0");
    shop.putPod("db-0", STATEFUL_SET, DATA, "log-db-0", "cache-db-0");
    shop.terminate(CLAIMS, "cache-db-0");
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "cache-db-0");
  }

  @Test
  void theOtherPvcsOfEachPodAreCheckedForADeletion() {
    shop.addClaim("shop", "cache");
    shop.putPod("reader", STATEFUL_SET, DATA, "cache");
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    shop.putPod("db-0", STATEFUL_SET, DATA); // db-0 returns, and is listed before reader.
    shop.terminate(CLAIMS, "cache");
    fixture.step(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, "its PVC cache");
  }

  @Test
  void aDeletedPvcOfThePodWhosePvIsGonePreventsTheEviction() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, "log-db-0");
    shop.remove(VOLUMES, shop.volumeOf("log-db-0"));
    fixture.step(DATA, Kind.BLOCKED, Reason.NOT_REVERSIBLE, "log-db-0");
  }

  @Test
  void aPodThatHasEndedStillHoldsThePvcAndIsEvicted() {
    shop.putPod("backup", Shop.NO_OWNER, DATA);
    shop.setPodStatus("backup", "Succeeded");
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.EVICTING_POD);
    assertThat(api.writes()).contains("EVICT backup", "EVICT db-0");
  }

  /** After an eviction, the engine updates a count on the PV. Here that update is forbidden. */
  @Test
  void anEvictionThatCannotBeCountedIsNotReportedAsRejected() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    fixture.stepThrough(
        fixture.responding("PUT", FakeShopApiServer.status(403)), Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @CsvSource({"NOT_BEGUN, WAITING", "VOLUME_RETAINED, ABANDONED", "CLAIM_DELETED, BLOCKED"})
  void aRejectedEvictionStopsTheReplacement(Stage stage, Kind kind) {
    fixture.runUntil(stage);
    // Neither a conflict nor a missing response is a rejection, but a 429 is.
    api.failEvictionsWith(409);
    fixture.step(Kind.FAILED);
    api.failEvictionsWith(0); // No response.
    fixture.step(Kind.FAILED);
    api.failEvictionsWith(429);
    fixture.step(DATA, kind, Reason.DISRUPTION_BUDGET, "429");
  }

  @Test
  void eachPodOfThePvcMustPassTheDryRun() {
    shop.putPod("reader", STATEFUL_SET, DATA);
    for (String pod : List.of("db-0", "reader")) {
      Sender budget =
          request ->
              request.path().contains(pod + "/eviction")
                  ? FakeShopApiServer.status(429)
                  : api.send(request);
      assertThat(fixture.reconcile(budget).reason()).as(pod).isEqualTo(Reason.DISRUPTION_BUDGET);
    }
    assertThat(api.writes()).isEmpty();
  }

  @Test
  void anEvictionNamesThePodsUidAndKeepsItsGracePeriod() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    String uid = shop.get(PODS, "db-0").at("/metadata/uid").asText();
    var options = new ArrayList<JsonNode>();
    fixture.reconcile(request -> {
      if (request.path().endsWith("/eviction")) {
        options.add(Shop.json(request.body()).path("deleteOptions"));
      }
      return api.send(request);
    });
    assertThat(options).containsExactly(Shop.json("{'preconditions': {'uid': '%s'}}", uid));
  }

  @Test
  void aPodOnALostNodeIsWaitedForAndAnUnscheduledOneIsLeftAlone() {
    api.holdTerminatingPods();
    shop.putPod("next", STATEFUL_SET, DATA);
    shop.get(PODS, "next").withObject("/spec").remove("nodeName");
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "pod db-0 to terminate");
    shop.passSeconds(30 + 120); // The grace period, and the kubelet's time to clean up.
    fixture.step(Kind.IN_PROGRESS);
    shop.passSeconds(1);
    fixture.step(
        DATA, Kind.BLOCKED, Reason.REPLICA_UNAVAILABLE, "node.kubernetes.io/out-of-service");
    api.releaseTerminatingPods();
    fixture.step(Kind.CREATING_CLAIM, Kind.REPLACED);
    fixture.assertReplacedOnce();
  }

  @Test
  void aPodThatGotTheNewPvcDuringAStepIsNotEvicted() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    Sender overtaken =
        request -> {
          if (request.path().contains("/pods?")) {
            shop.addClaim("shop", DATA); // The PVC is recreated while the engine lists the pods.
          }
          return api.send(request);
        };
    fixture.stepThrough(overtaken, Kind.IN_PROGRESS);
    assertThat(api.writes()).doesNotContain("EVICT db-0");
  }

  @Test
  void anInlineVolumeOfThePodIsNotReadAsAPvc() {
    shop.set(
        PODS,
        "db-0",
        "/spec",
        "{'nodeName': 'n', 'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': '%s'}}, {'name': 'keys', 'csi': {'driver': 'vault'}}]}",
        DATA);
    // The read of a PVC with an empty name would end in a slash.
    Sender strict =
        request -> request.path().endsWith("/") ? FakeShopApiServer.status(400) : api.send(request);
    fixture.stepThrough(strict, Kind.RETAINING_VOLUME);
  }

  @Test
  void aPodThatIsAlreadyGoneDoesNotCountAsARejectedEviction() {
    api.failEvictionsWith(404);
    fixture.step(Kind.FAILED); // The step is retried. A rejection would be WAITING.
  }
}
