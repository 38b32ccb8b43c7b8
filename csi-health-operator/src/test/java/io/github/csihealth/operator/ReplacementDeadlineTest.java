package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.LOG;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementEngineFixture.Stage;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A replacement that makes no progress for ten minutes, or whose new PVC cannot work, is reported
 * as {@code BLOCKED} with the reason {@code STALLED}.
 *
 * <p>A replacement keeps its <em>record</em> in annotations of the old PV. There, waiting-since is
 * the time of the last progress, and awaiting-ready says that the new PVC has no Ready pod yet.
 * "Because" is the message of each decision that a test sets.
 */
class ReplacementDeadlineTest {

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  /** Expects the same wait for ten minutes from now, and then that the replacement is blocked. */
  private void assertStallsAfterTenMinutes(Sender sender, Kind wait, String... parts) {
    Instant since = shop.now();
    for (int seconds : List.of(0, 599)) { // At once, and a second before the deadline.
      shop.passSeconds(seconds);
      ReplacementStep step = fixture.reconcile(sender);
      assertThat(step.kind()).as(step.message()).isEqualTo(wait);
      assertThat(step.since()).contains(since);
      assertThat(step.checkAgain().orElseThrow())
          .isLessThanOrEqualTo(Duration.ofSeconds(600 - seconds));
    }
    shop.passSeconds(1);
    ReplacementStep step = fixture.reconcile(sender);
    assertThat(step.kind()).as(step.message()).isEqualTo(Kind.BLOCKED);
    assertThat(step.reason()).isEqualTo(Reason.STALLED);
    assertThat(step.since()).contains(since);
    assertThat(step.volumeName()).isEqualTo(fixture.volume);
    assertThat(step.message()).contains("No progress for 10 minutes").contains(parts);
    shop.passSeconds(3600);
    assertThat(fixture.reconcile(sender)).isEqualTo(step);
  }

  private void createUnboundClaim(String spec) {
    shop.put(
        CLAIMS,
        Shop.json("{'metadata': {'namespace': 'shop', 'name': '%s'}, 'spec': %s}", DATA, spec));
  }

  // Waits

  @Test
  void onlyAWaitOfAReplacementThatHasBegunHasAnAge() {
    fixture.setDecision(Reason.OUTAGE);
    assertThat(fixture.step(DATA, Kind.WAITING).since()).isEmpty();
    fixture.setDecision(Reason.SAFE);
    assertThat(fixture.step(DATA, Kind.RETAINING_VOLUME).since()).isEmpty();
  }

  @Test
  void aDecisionThatStaysStaleStalls() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setDecision(Reason.STALE);
    assertStallsAfterTenMinutes(api, Kind.WAITING, "Because");
  }

  @ParameterizedTest
  @EnumSource(names = {"SETTLING", "NO_HEARTBEAT", "INCOMPLETE_VIEW", "NO_CLAIM"})
  void aDecisionThatStaysUnsafeForAnotherPassingCauseStalls(Reason reason) {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setDecision(reason);
    assertStallsAfterTenMinutes(api, Kind.WAITING, "Because");
  }

  @Test
  void aReplacementStallsEvenIfTheWatchHasNotShownIt() {
    shop.pauseWatch();
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setReclaimPolicy("Delete");
    assertStallsAfterTenMinutes(api, Kind.WAITING, "changed back");
  }

  @Test
  void aDeletionThatIsAlwaysRejectedStalls() {
    fixture.step(Kind.RETAINING_VOLUME);
    assertStallsAfterTenMinutes(
        fixture.responding("DELETE", FakeShopApiServer.status(403)), Kind.FAILED, "allow delete");
  }

  @Test
  void aDeletionThatAlwaysFailsStalls() {
    fixture.step(Kind.RETAINING_VOLUME);
    assertStallsAfterTenMinutes(
        fixture.responding("DELETE", FakeShopApiServer.status(500)), Kind.FAILED, "status 500");
  }

  @Test
  void aReplacementThatCanReadNothingStalls() {
    fixture.step(Kind.RETAINING_VOLUME);
    assertStallsAfterTenMinutes(request -> FakeShopApiServer.status(403), Kind.FAILED, "allow get");
  }

  @Test
  void aFinalizerThatStaysStalls() {
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup']}");
    api.holdTerminatingClaims();
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.passSeconds(300); // This does not count, because the eviction is progress.
    fixture.step(Kind.EVICTING_POD);
    assertStallsAfterTenMinutes(api, Kind.IN_PROGRESS, "example.com/backup");

    api.releaseTerminatingClaims();
    fixture.step(Kind.CREATING_CLAIM, Kind.REPLACED);
  }

  @Test
  void aReplacementStallsIfNoNewPvcIsCreated() {
    fixture.letTheOwnerRecreateClaims();
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    assertStallsAfterTenMinutes(api, Kind.IN_PROGRESS, "recreatingClaims");
  }

  @Test
  void aNewPvcThatStaysPendingStalls() {
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    shop.passSeconds(300); // This does not count, because the new PVC is progress.
    createUnboundClaim("{}");
    fixture.step(Kind.REPLACED);
    assertStallsAfterTenMinutes(api, Kind.IN_PROGRESS, "the new PVC is Pending", "awaiting-ready");
    assertThat(fixture.step(DATA, Kind.BLOCKED).claimUid())
        .isEqualTo(shop.get(CLAIMS, DATA).at("/metadata/uid").asText());

    shop.putPod("db-0", STATEFUL_SET, DATA);
    fixture.step(Kind.FINISHED);
  }

  @Test
  void aNewVolumeThatHasFailedAndMayNotBeReplacedStalls() {
    fixture.runUntilReplaced();
    fixture.failNewClaim();
    fixture.setDecision(Reason.OUTAGE);
    assertStallsAfterTenMinutes(api, Kind.WAITING, "No pod is Ready on the new volume", "Because");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "2099-01-01T00:00:00Z"})
  void aRecordWithoutAUsableTimeCountsFromWhenItWasFirstSeen(String time) {
    fixture.setDecision(Reason.NOT_FAILED);
    shop.makeUnready("db-0");
    fixture.recordOnVolumeOf(DATA, "awaiting-ready", "true");
    fixture.recordOnVolumeOf(DATA, "waiting-since", time);
    assertStallsAfterTenMinutes(api, Kind.IN_PROGRESS, "Ready pod");
  }

  @Test
  void aChangeOfThePvIsNoProgressForARecordWithoutATime() {
    fixture.setDecision(Reason.NOT_FAILED);
    shop.makeUnready("db-0");
    fixture.recordOnVolumeOf(DATA, "awaiting-ready", "true");
    shop.passSeconds(600);
    shop.set(VOLUMES, fixture.volume, "/metadata/labels", "{'team': 'db'}");
    fixture.step(Kind.BLOCKED);
  }

  @Test
  void theAgeOfAWaitSurvivesARestart() {
    fixture.runUntilReplaced();
    shop.passSeconds(600);
    fixture.restart();
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "Ready pod");
  }

  @ParameterizedTest
  @EnumSource(names = {"VOLUME_RETAINED", "CLAIM_DELETED", "POD_EVICTED"})
  void theAgeOfEachEarlierWaitSurvivesARestart(Stage stage) {
    fixture.runUntil(stage);
    shop.passSeconds(599);
    fixture.restart();
    Sender failing = request -> FakeShopApiServer.status(500);
    fixture.stepThrough(failing, Kind.FAILED);
    shop.passSeconds(1);
    fixture.stepThrough(failing, Kind.BLOCKED);
  }

  @Test
  void theDeletionIsProgressAndABlockedStepKeepsItsReason() {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(300);
    fixture.step(Kind.DELETING_CLAIM);
    Instant deletion = shop.now();
    shop.passSeconds(3600);
    ReplacementStep step =
        fixture.reconcile(fixture.rejectingPostTo("eviction", FakeShopApiServer.status(429)));
    assertThat(step.kind()).isEqualTo(Kind.BLOCKED);
    assertThat(step.reason()).isEqualTo(Reason.DISRUPTION_BUDGET);
    assertThat(step.since()).contains(deletion);
  }

  // A new PVC that another client creates, and that cannot take the place of the old one

  @Test
  void aSmallerNewPvcBlocksUntilItIsExpanded() {
    shop.set(CLAIMS, DATA, "/spec/resources/requests", "{'storage': '500Gi'}");
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    createUnboundClaim("{'resources': {'requests': {'storage': '1Gi'}}}");
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "has 1Gi instead of 500Gi");
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "unless you first set its own PV to Retain");

    shop.set(CLAIMS, DATA, "/spec/resources/requests", "{'storage': '500Gi'}");
    fixture.step(Kind.REPLACED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'volumeMode': 'Block'}", "{'accessModes': ['ReadOnlyMany']}"})
  void aNewPvcOfAnotherKindBlocks(String spec) {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['ReadWriteOnce']}");
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    createUnboundClaim(spec);
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "instead of");
  }

  @Test
  void aNewPvcWithoutAVolumeModeCannotFollowABlockVolume() {
    // The pod gets another owner. The StatefulSet's template has no volumeMode, so with that owner
    // the replacement of a Block volume would not even begin.
    shop.putPod("db-0", Shop.DATABASE, DATA);
    shop.set(CLAIMS, DATA, "/spec", "{'volumeMode': 'Block'}");
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    createUnboundClaim("{}");
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "Filesystem instead of Block");
  }

  @ParameterizedTest
  @CsvSource({
    // old, next, kind
    "ReadWriteMany, ReadWriteOnce, BLOCKED",
    "ReadOnlyMany, ReadWriteOnce, BLOCKED",
    "ReadWriteOnce, ReadWriteMany, REPLACED"
  })
  void aNewPvcBlocksIfNodesCanNoLongerShareIt(String old, String next, Kind kind) {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['%s']}", old);
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    createUnboundClaim("{'accessModes': ['%s']}".formatted(next));
    fixture.step(kind);
  }

  @Test
  void aNewPvcThatNamesTheOldVolumeBlocks() {
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    createUnboundClaim("{'volumeName': '%s'}".formatted(fixture.volume));
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "names the old PV");
  }

  // Repeated replacements
  //
  // A replacement is unsuccessful if no pod becomes Ready on its new volume. After two of those,
  // the engine begins no third replacement of the same PVC.

  @Test
  void twoReplacementsWithoutAReadyPodBlockAThirdUntilAUserActs() {
    for (int i = 0; i < 2; i++) {
      fixture.runUntilReplaced();
      shop.putPod("db-0", STATEFUL_SET, DATA);
      shop.makeUnready("db-0");
      fixture.failNewClaim();
    }
    api.clearWrites();
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "replaced 2 times without a Ready pod");
    assertThat(api.writes()).isEmpty();

    // A user removes the record of the first replacement.
    shop.set(VOLUMES, fixture.volume, "/metadata", "{'annotations': {}}");
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void theUnsuccessfulReplacementsOfOnePvcDoNotCountForAnother() {
    for (int i = 0; i < 2; i++) {
      fixture.runUntilReplaced();
      shop.putPod("db-0", STATEFUL_SET, DATA, LOG);
      shop.makeUnready("db-0");
      fixture.failNewClaim();
    }
    fixture.step(LOG, Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @CsvSource({"shop, BLOCKED", "bank, RETAINING_VOLUME"})
  void theUnsuccessfulReplacementsInAnotherNamespaceDoNotCount(String namespace, Kind kind) {
    for (String name : List.of("first", "second")) {
      shop.put(
          VOLUMES,
          Shop.json(
              """
              {'metadata': {'name': '%1$s', 'annotations': {'csihealth.github.io/awaiting-ready': 'true'}},
               'spec': {'claimRef': {'namespace': '%2$s', 'name': 'data-db-0', 'uid': '%1$s'}}}
              """,
              name, namespace));
    }
    shop.makeUnready("db-0");
    fixture.step(kind);
  }

  @Test
  void replacementsThatGaveAReadyPodDoNotCount() {
    for (int i = 0; i < 3; i++) {
      fixture.runUntilReplaced();
      shop.putPod("db-0", STATEFUL_SET, DATA);
      fixture.step(Kind.FINISHED);
      fixture.failNewClaim();
    }
  }

  /** The replacement of an ephemeral volume waits for no Ready pod, so it is never unsuccessful. */
  @Test
  void replacementsOfAnEphemeralVolumeDoNotCount() {
    for (int i = 0; i < 3; i++) {
      shop.makeEphemeral(DATA);
      fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED);
      shop.addReplica("db-0", STATEFUL_SET, "data");
      shop.makeUnready("db-0");
      fixture.failNewClaim();
    }
  }

  @Test
  void theSecondReplacementOfAPvcHasItsOwnDeadline() {
    fixture.runUntilReplaced();
    shop.passSeconds(3600);
    shop.putPod("db-0", STATEFUL_SET, DATA);
    shop.makeUnready("db-0");
    fixture.failNewClaim();
    fixture.runUntilReplaced();
    fixture.step(Kind.IN_PROGRESS);
    shop.putPod("db-0", STATEFUL_SET, DATA);
    // Each of the two old PVs has a replacement to finish.
    fixture.step(Kind.FINISHED, Kind.FINISHED, Kind.WAITING);
  }

  @Test
  void aFailedReadCountsAgainstTheDeadlineOfTheLatestReplacement() {
    fixture.runUntilReplaced();
    shop.passSeconds(3600);
    fixture.failNewClaim();
    fixture.step(Kind.RETAINING_VOLUME);
    // With the deadline of the first replacement, which has passed, the step would be BLOCKED.
    fixture.stepThrough(request -> FakeShopApiServer.status(500), Kind.FAILED);
  }
}
