package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The old PV must stay Retain for a while, the <em>hold</em>, before each step that could destroy
 * it. The engine skips the hold if no time at all has passed since the replacement began, so tests
 * that do not move the clock have none.
 */
class ReplacementRetainTest {
  /** The hold with the shop's settle time of ten minutes, if the PVC stores no failure. */
  private static final int LONGEST_HOLD_SECONDS = 30;

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  /** The hold is the shorter of the settle time and the failure's age, but 5 to 30 seconds. */
  @ParameterizedTest
  @CsvSource({
    // settleSeconds, failureSeconds, holdSeconds
    "600, 3600, 30",
    "0, 3600, 5",
    "12, 3600, 12",
    "600, 0, 5",
    "600, 20, 20",
    "12, 20, 12",
    "20, 12, 12"
  })
  void retainMustLastBeforeTheDeletion(int settleSeconds, int failureSeconds, int holdSeconds) {
    shop.restartWithSettleTime(Duration.ofSeconds(settleSeconds));
    fixture.useEngine(ReplacementEngine.on(shop.view()));
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.passSeconds(failureSeconds);
    // The step that sets Retain always asks for the next one after a second, whatever the hold is.
    assertThat(fixture.step(DATA, Kind.RETAINING_VOLUME).checkAgain())
        .contains(Duration.ofSeconds(1));
    shop.passSeconds(holdSeconds - 1);
    Duration restOfHold = Duration.ofSeconds(1);
    assertThat(fixture.step(DATA, Kind.IN_PROGRESS).checkAgain()).contains(restOfHold);
    shop.passSeconds(1);
    fixture.step(Kind.DELETING_CLAIM, Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retainMustLastAgainAfterItWasUndone(boolean isWatchCurrent) {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(3);
    fixture.setReclaimPolicy("Delete");
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    shop.passSeconds(60);
    if (!isWatchCurrent) {
      shop.pauseWatch();
    }
    fixture.setReclaimPolicy("Retain");
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "stays Retain");
    // Now even a paused watch shows Retain.
    shop.view().observe(VOLUMES, shop.get(VOLUMES, fixture.volume), shop.now());
    shop.passSeconds(LONGEST_HOLD_SECONDS - 1);
    fixture.step(Kind.IN_PROGRESS);
    shop.passSeconds(1);
    fixture.step(Kind.DELETING_CLAIM);
  }

  @Test
  void retainMustLastAgainInTheSecondReplacementOfAPvc() {
    fixture.runUntilReplaced();
    fixture.failNewClaim();
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(LONGEST_HOLD_SECONDS);
    for (String policy : List.of("Delete", "Retain")) {
      shop.set(
          VOLUMES, shop.volumeOf(DATA), "/spec", "{'persistentVolumeReclaimPolicy': '%s'}", policy);
    }
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "stays Retain");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retainMustLastEvenIfTheViewHasNotSeenItSet(boolean restarts) {
    shop.pauseWatch();
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(LONGEST_HOLD_SECONDS - 1);
    if (restarts) {
      fixture.restart();
    }
    fixture.step(Kind.IN_PROGRESS);
    shop.passSeconds(1);
    fixture.step(Kind.DELETING_CLAIM);
  }

  @Test
  void retainMustLastAgainBeforeEachEviction() {
    shop.putPod("reader", STATEFUL_SET, DATA);
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(LONGEST_HOLD_SECONDS);
    fixture.step(Kind.DELETING_CLAIM);
    for (int i = 0; i < 2; i++) { // For db-0 and reader.
      fixture.setReclaimPolicy("Delete");
      fixture.step(Kind.RETAINING_VOLUME, Kind.IN_PROGRESS);
      shop.passSeconds(LONGEST_HOLD_SECONDS - 1);
      fixture.step(Kind.IN_PROGRESS);
      shop.passSeconds(1);
      fixture.step(Kind.EVICTING_POD);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Delete", "Recycle"})
  void retainIsSetAgainWhileTheEvictedPodIsTerminating(String policy) {
    api.holdTerminatingPods();
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    fixture.setReclaimPolicy(policy);
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.NOT_REVERSIBLE, "set to Retain again");
    assertThat(fixture.reclaimPolicy()).isEqualTo("Retain");
  }

  @Test
  void noPodIsEvictedWhileAnotherControllerKeepsUndoingRetain() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    for (int i = 0; i < 29; i++) { // Until 20 seconds before the deadline of ten minutes.
      shop.passSeconds(10);
      fixture.setReclaimPolicy("Delete");
      fixture.step(Kind.RETAINING_VOLUME);
      shop.passSeconds(10);
      fixture.step(Kind.IN_PROGRESS);
    }
    shop.passSeconds(20);
    fixture.setReclaimPolicy("Delete");
    assertThat(fixture.step(DATA, Kind.BLOCKED).message())
        .contains("changed back", "Stop whatever does that")
        .doesNotContain("remove the annotation");
    // The blocked step has set Retain again. Nothing undoes it now, so the eviction follows.
    shop.passSeconds(LONGEST_HOLD_SECONDS);
    fixture.step(Kind.EVICTING_POD);
  }

  /**
   * The PV records when the replacement began. Setting the clock back puts that time in the future.
   * The engine takes a time that is over 30 seconds ahead for wrong, and skips the hold.
   */
  @ParameterizedTest
  @CsvSource({"30, IN_PROGRESS", "31, DELETING_CLAIM"})
  void retainMustLastIfTheClockOfTheRecordIsAtMostThirtySecondsAhead(int seconds, Kind kind) {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(-seconds);
    fixture.step(kind);
  }

  @Test
  void aRecordFromAClockThatIsFarAheadDoesNotHoldUpTheDeletion() {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.passSeconds(-3600);
    fixture.step(Kind.DELETING_CLAIM);
  }

  @Test
  void aStoppedClockSkipsTheWaitForRetain() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
  }

  @Test
  void theReclaimPolicyRecycleDoesNotKeepTheVolumeEither() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setReclaimPolicy("Recycle");
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
  }

  @Test
  void retainMustBeSeenStoredBeforeEachFinalStep() {
    // A webhook undoes Retain in the first write.
    api.startUndoingRetain();
    fixture.step(Kind.RETAINING_VOLUME);
    api.stopUndoingRetain();
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    // The engine labels the PV as replaced only when it is about to delete the PVC.
    assertThat(fixture.volumeMetadata().path("labels")).isEmpty();
    // The webhook undoes Retain in the write that precedes the deletion.
    api.startUndoingRetain();
    fixture.setReclaimPolicy("Retain");
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");

    api.stopUndoingRetain();
    fixture.setReclaimPolicy("Retain");
    fixture.step(Kind.DELETING_CLAIM);
    // The webhook undoes each write that restores Retain before the eviction.
    fixture.setReclaimPolicy("Delete");
    api.startUndoingRetain();
    fixture.step(Kind.RETAINING_VOLUME, Kind.RETAINING_VOLUME);
    api.stopUndoingRetain();
    fixture.step(Kind.RETAINING_VOLUME, Kind.EVICTING_POD);
  }

  @Test
  void nothingIsWrittenOrApprovedWhileTheReclaimPolicyIsChangedBack() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setReclaimPolicy("Delete");
    api.clearWrites();
    fixture.declineEachStep();
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    assertThat(api.writes()).isEmpty();
  }
}
