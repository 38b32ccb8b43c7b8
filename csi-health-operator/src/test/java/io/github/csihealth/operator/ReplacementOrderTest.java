package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementEngineFixture.Stage;
import io.github.csihealth.operator.ReplacementStep.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which replacements take turns, and which may run concurrently. A replacement keeps its
 * <em>record</em> in annotations of the old PV. In tests that decline each step, {@code DECLINED}
 * shows that the replacement would not have to wait.
 */
class ReplacementOrderTest {
  /** An owner other than the StatefulSet, which owns db-0 and db-1 at the start. */
  private static final String ANOTHER_WORKLOAD = Shop.DATABASE;

  private static final int STEPS_UNTIL_EVICTED = 3;
  private static final int STEPS_UNTIL_REPLACED = 5;

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  private void recordBegun(String claim) {
    fixture.recordOnVolumeOf(claim, "claim", "{}");
  }

  private void recordAwaitingReadyPod(String claim) {
    fixture.recordOnVolumeOf(claim, "awaiting-ready", "true");
  }

  private void recordStartTimeAsNow(String claim) {
    fixture.recordOnVolumeOf(claim, "replaced-since", shop.now());
  }

  /** The engine appends the PV's resourceVersion to "requested-", but reads only that prefix. */
  private void recordDeletionRequested(String claim) {
    fixture.recordOnVolumeOf(claim, "deletion", "requested-1");
  }

  /**
   * Begins the replacement of data-db-1 just before that of data-db-0 stores its record, so that
   * neither sees the other. Their start times are equal, so the names of their PVs decide:
   * data-db-0 counts as the earlier, and data-db-1 as the later.
   */
  private void beginBothReplacements() {
    fixture.reconcile(
        fixture.runningBefore("PUT", () -> fixture.step("data-db-1", Kind.RETAINING_VOLUME)));
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.operator.ReplacementEngineTest#requests")
  @Tag("exhaustive")
  void onlyOneOfTwoReplicasIsReplacedHoweverTheirRequestsInterleave(int requestNumber) {
    for (int steps = 1; steps <= STEPS_UNTIL_EVICTED; steps++) {
      assertOnlyOneIsReplaced(DATA, "data-db-1", requestNumber, steps);
      assertOnlyOneIsReplaced("data-db-1", DATA, requestNumber, steps);
    }
  }

  /**
   * The overtaker takes its steps just before the overtaken replacement sends the request with this
   * number.
   */
  private static void assertOnlyOneIsReplaced(
      String overtaken, String overtaker, int requestNumber, int stepsOfOvertaker) {
    var cluster = new ReplacementEngineFixture();
    Sender interrupted =
        cluster.runningBeforeRequest(
            requestNumber, () -> cluster.reconcileTimes(stepsOfOvertaker, overtaker, cluster.api));
    cluster.reconcileTimes(STEPS_UNTIL_REPLACED, overtaken, interrupted);
    for (int i = 0; i < STEPS_UNTIL_REPLACED; i++) { // Then the two take turns.
      cluster.reconcile(overtaken, interrupted);
      cluster.reconcile(overtaker, cluster.api);
    }
    assertThat(cluster.api.writes()).filteredOn(write -> write.startsWith("DELETE")).hasSize(1);
    assertThat(cluster.api.writes()).anyMatch(write -> write.startsWith("POST"));
    cluster.assertNothingIsDestroyed();
  }

  @Test
  void theLaterOfTwoConcurrentReplacementsIsAbandoned() {
    beginBothReplacements();
    fixture.step("data-db-1", Kind.ABANDONED, Reason.OTHER_REPLACEMENT, fixture.volume);
    fixture.step(Kind.DELETING_CLAIM);
  }

  @Test
  void theEarlierOfTwoConcurrentReplacementsProceedsWithoutWaitingForTheLater() {
    beginBothReplacements();
    fixture.step(Kind.DELETING_CLAIM);
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, "is being replaced");
  }

  @ParameterizedTest
  @EnumSource(
      names = {"VOLUME_RETAINED", "CLAIM_DELETED", "POD_EVICTED", "CLAIM_CREATED", "REPLACED"})
  void theNextReplicaWaitsAtEachStepOfAReplacementThatItsViewHasNotSeen(Stage stage) {
    fixture.runUntil(stage);
    var emptyView = new Shop().view();
    fixture.useEngine(ReplacementEngine.on(emptyView));
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, fixture.volume);
  }

  @Test
  void aReplacementGivesWayToALaterOneThatAwaitsAReadyPod() {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.makeUnready("db-1");
    recordAwaitingReadyPod("data-db-1");
    fixture.step(DATA, Kind.ABANDONED, Reason.OTHER_REPLACEMENT, "no Ready pod yet");
  }

  @Test
  void theNextReplicaWaitsForAReadyPodButTheSamePodDoesNot() {
    fixture.runUntilReplaced();
    shop.putPod("db-0", STATEFUL_SET, DATA, "log-db-0");
    shop.makeUnready("db-0");
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, "no Ready pod yet");
    fixture.declineEachStep();
    fixture.step("log-db-0", Kind.DECLINED);
    shop.makeReady("db-0");
    fixture.step("data-db-1", Kind.DECLINED);
  }

  @Test
  void aTerminatingPodDoesNotCountAsReady() {
    fixture.runUntilReplaced();
    api.holdTerminatingPods();
    // The new pod has the condition Ready, and stays Terminating.
    shop.putPod("db-0", STATEFUL_SET, DATA);
    shop.terminate(PODS, "db-0");
    fixture.step(Kind.IN_PROGRESS);
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, "no Ready pod yet");
  }

  @ParameterizedTest
  @CsvSource({
    // the pods of log-db-0 compared with those of data-db-0, the step of log-db-0
    "same, RETAINING_VOLUME",
    "one more, WAITING",
    "one less, WAITING",
    "none, WAITING"
  })
  void twoPvcsAreReplacedTogetherOnlyIfTheyHaveTheSamePods(String pods, Kind kind) {
    switch (pods) {
      case "one more" -> shop.putPod("reader", STATEFUL_SET, "log-db-0");
      case "one less" -> shop.putPod("reader", STATEFUL_SET, DATA);
      case "none" -> shop.remove(PODS, "db-0");
      case "same" -> {}
      default -> throw new AssertionError(pods);
    }
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.step("log-db-0", kind);
  }

  @Test
  void otherWorkloadsDoNotWaitUnlessTheirOwnerIsUnknown() {
    // The new pod lacks log-db-1, so the workload of that PVC is unknown.
    shop.putPod("db-1", ANOTHER_WORKLOAD, "data-db-1");
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.step("log-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, fixture.volume);
    fixture.step("data-db-1", Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @EnumSource(names = {"VOLUME_RETAINED", "REPLACED"})
  void anotherStatefulSetWaitsNeitherForTheDeletionNorForAReadyPod(Stage stage) {
    String anotherStatefulSet = STATEFUL_SET.replace("'db'", "'cache'");
    shop.putPod("db-1", anotherStatefulSet, "data-db-1");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    fixture.runUntil(stage);
    fixture.step("data-db-1", Kind.RETAINING_VOLUME);
  }

  @Test
  void aPvcOfTwoWorkloadsTakesTurnsWithTheSecondToo() {
    shop.putPod("reader", ANOTHER_WORKLOAD, DATA);
    shop.putPod("db-1", ANOTHER_WORKLOAD, "data-db-1");
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, fixture.volume);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oneAtATimeTakesTurnsWithOtherWorkloadsInBothDirections(boolean isOptionOnFirstEngine) {
    shop.putPod("db-1", ANOTHER_WORKLOAD, "data-db-1");
    ReplacementEngine plain = fixture.engine();
    fixture.useEngine(isOptionOnFirstEngine ? plain.oneAtATime() : plain);
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(3600); // Within a namespace, the wait has no time limit.
    fixture.useEngine(isOptionOnFirstEngine ? plain : plain.oneAtATime());
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, fixture.volume);
  }

  @Test
  void oneAtATimeWaitsTenMinutesForAnotherNamespace() {
    shop.addTenants(1);
    recordBegun("t0");
    recordStartTimeAsNow("t0");
    fixture.declineEachStep();
    fixture.step(Kind.DECLINED);
    fixture.replaceOneAtATime();
    fixture.step(Kind.WAITING);
    shop.passSeconds(599);
    fixture.step(DATA, Kind.WAITING, Reason.OTHER_REPLACEMENT, shop.volumeOf("t0"));
    shop.passSeconds(1);
    fixture.step(Kind.DECLINED);
  }

  @Test
  void aDeletionThatMayHaveBeenSentTakesPrecedenceOverAnEarlierRecord() {
    beginBothReplacements();
    recordDeletionRequested("data-db-1");
    fixture.step("data-db-1", Kind.DELETING_CLAIM);
  }

  @Test
  void podsWithoutAnOwnerTakeTurnsWithEveryWorkload() {
    shop.putPod("db-0", Shop.NO_OWNER, DATA);
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.step("data-db-1", Kind.WAITING, Reason.OTHER_REPLACEMENT, fixture.volume);
  }

  @Test
  void anEarlierReplacementIsAbandonedForADeletionThatMayHaveBeenSent() {
    beginBothReplacements();
    recordDeletionRequested("data-db-1");
    fixture.step(DATA, Kind.ABANDONED, Reason.OTHER_REPLACEMENT, "is being replaced");
  }

  @Test
  void oneAtATimeDoesNotWaitForAReadyPodInAnotherNamespace() {
    shop.addTenants(1);
    recordAwaitingReadyPod("t0");
    recordStartTimeAsNow("t0");
    fixture.replaceOneAtATime();
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aReplacementThatTakesTurnsWithAllOthersRecordsNoWorkload() {
    fixture.replaceOneAtATime();
    fixture.step(Kind.RETAINING_VOLUME);
    assertThat(fixture.volumeMetadata().path("annotations").has("csihealth.github.io/workload"))
        .isFalse();
  }
}
