package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.LOG;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementEngineFixture.Stage;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The old PV cannot be kept, vanishes, or is taken back by a user. <em>The label</em> is
 * csihealth.github.io/replaced, which marks a PV whose PVC a replacement has deleted. The PV has no
 * other label.
 */
class ReplacementOldVolumeTest {

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  /** As a user does: reserves the old PV for the next PVC of its name, and removes the label. */
  private void rollBackToOldVolume() {
    shop.set(VOLUMES, fixture.volume, "/spec/claimRef", "{'uid': null}");
    shop.set(VOLUMES, fixture.volume, "/metadata", "{'labels': {}}");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOldVolumeThatVanishesIsReportedForAnHour(boolean hasNewClaim) {
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions(); // The pod and the old PVC are gone.
    if (hasNewClaim) {
      fixture.step(Kind.CREATING_CLAIM, Kind.REPLACED);
    }
    shop.remove(VOLUMES, fixture.volume);
    shop.passSeconds(3600);
    ReplacementStep step = fixture.step(DATA, Kind.BLOCKED);
    assertThat(step.message()).contains(fixture.volume + " was deleted");
    assertThat(step.message().contains("create the PVC again"))
        .as("advises to create the PVC")
        .isEqualTo(!hasNewClaim);
    shop.passSeconds(1);
    Sender unreachable = request -> null;
    assertThat(fixture.reconcile(unreachable).kind())
        .as("after the hour, the step needs no request")
        .isEqualTo(Kind.WAITING);
  }

  @Test
  void anOldVolumeThatVanishesBeforeTheDeletionIsReportedUntilARestart() {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.remove(VOLUMES, fixture.volume);
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, fixture.volume + " was deleted");
    fixture.restart();
    fixture.step(Kind.WAITING);
  }

  @Test
  void aPodWhoseVolumeVanishesIsLeftForARescue() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.remove(VOLUMES, fixture.volume);
    fixture.step(DATA, Kind.BLOCKED, Reason.STALLED, "delete that pod, which can destroy");
    assertThat(api.writes()).doesNotContain("EVICT db-0");
  }

  @Test
  void anOldVolumeThatHasVanishedDoesNotHoldUpTheNextReplacement() {
    fixture.runUntilReplaced();
    shop.remove(VOLUMES, fixture.volume);
    fixture.failNewClaim();
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void anOldVolumeMayBeDeletedOnceItsReplacementIsOver() {
    fixture.runUntilReplaced();
    shop.putPod("db-0", STATEFUL_SET, DATA);
    fixture.step(Kind.FINISHED);
    shop.remove(VOLUMES, fixture.volume);
    fixture.step(Kind.WAITING);
  }

  @Test
  void theLossOfAVolumeIsReportedOnlyForItsPvc() {
    fixture.runUntilReplaced();
    shop.remove(VOLUMES, fixture.volume);
    fixture.setDecision(Reason.NOT_FAILED);
    fixture.step(LOG, Kind.WAITING);
    assertThat(fixture.step(DATA, Kind.BLOCKED).message()).endsWith("Check the storage backend");
  }

  @Test
  void aRollbackWhileThePvcIsTerminatingLeavesNoLabel() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    rollBackToOldVolume();
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "reserved again");
    shop.remove(PODS, "db-0");
    // The engine recreates the PVC, gives up the replacement, and then has nothing to do.
    fixture.step(Kind.CREATING_CLAIM, Kind.ABANDONED, Kind.WAITING);
    assertThat(fixture.volumeMetadata().path("labels")).isEmpty();
  }

  @Test
  void aRollbackWhileNoPodIsReadyLeavesNoLabel() {
    fixture.runUntilReplaced();
    rollBackToOldVolume();
    shop.putPod("db-0", STATEFUL_SET, DATA);
    fixture.step(Kind.FINISHED);
    assertThat(fixture.volumeMetadata().path("labels")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{'status': {'phase': 'Released'}}", "{'spec': {'claimRef': {'uid': 'other'}}}"})
  void aPvThatIsNotBoundToThePvcIsNotTouched(String change) {
    shop.put(VOLUMES, shop.get(VOLUMES, fixture.volume).deepCopy().setAll(Shop.json(change)));
    fixture.step(Kind.WAITING);
    assertThat(api.writes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"NOT_BEGUN, WAITING", "VOLUME_RETAINED, WAITING", "CLAIM_DELETED, BLOCKED"})
  void aPvThatIsBeingDeletedCannotBeKept(Stage stage, Kind kind) {
    fixture.runUntil(stage);
    shop.terminate(VOLUMES, fixture.volume);
    api.clearWrites();
    fixture.step(DATA, kind, Reason.NOT_REVERSIBLE, "cannot be kept");
    assertThat(api.writes()).isEmpty();
  }

  /** A placeholder is a PV that only stands in for one of the host cluster, which has the data. */
  @ParameterizedTest
  @CsvSource({"NOT_BEGUN, WAITING", "VOLUME_RETAINED, WAITING", "CLAIM_DELETED, BLOCKED"})
  void thePlaceholderOfAVirtualClusterCannotBeKept(Stage stage, Kind kind) {
    fixture.runUntil(stage);
    shop.set(VOLUMES, fixture.volume, "/metadata/labels", "{'vcluster.loft.sh/fake-pv': 'true'}");
    List<String> writes = List.copyOf(api.writes());

    fixture.step(
        DATA, kind, Reason.NOT_REVERSIBLE, "only stands in for a volume of the host cluster");
    assertThat(api.writes()).isEqualTo(writes);
  }

  @Test
  void theLabelOfAPlaceholderCountsWithAnyValueAndEvenWithRetain() {
    fixture.setReclaimPolicy("Retain");
    shop.set(VOLUMES, fixture.volume, "/metadata/labels", "{'vcluster.loft.sh/fake-pv': ''}");

    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "only stands in");
  }

  @ParameterizedTest
  @CsvSource({"fake, WAITING", "example.com/disk, RETAINING_VOLUME"})
  void aFlexVolumeIsAPlaceholderOnlyWithTheDriverFake(String driver, Kind kind) {
    shop.set(VOLUMES, fixture.volume, "/spec", "{'flexVolume': {'driver': '%s'}}", driver);

    fixture.step(kind);
  }

  @Test
  void theRecordOnAPvThatWasReboundToAnotherPvcIsIgnored() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    // The view keeps the PV as it was, so only a read shows the other PVC.
    shop.pauseWatch();
    fixture.setDecision(Reason.NO_CLAIM);
    for (String change :
        List.of("{'name': 'other'}", "{'name': 'data-db-0', 'namespace': 'bank'}")) {
      shop.set(VOLUMES, fixture.volume, "/spec/claimRef", change);
      fixture.step(Kind.WAITING);
    }
  }
}
