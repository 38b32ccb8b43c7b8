package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which steps need a user's attention. A replacement has a deadline of ten minutes. */
class ReplacementAttentionTest {

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  private final ReplacementDecisionFixture decider = new ReplacementDecisionFixture(shop);

  private void assertReasonAndUseDecision(Decision decision, Reason expected) {
    assertThat(decision.reason()).isEqualTo(expected);
    fixture.setDecision(decision);
  }

  @Test
  void noStepOfAnOrdinaryReplacementNeedsAttention() {
    for (Kind kind :
        List.of(
            Kind.RETAINING_VOLUME,
            Kind.DELETING_CLAIM,
            Kind.EVICTING_POD,
            Kind.CREATING_CLAIM,
            Kind.REPLACED,
            Kind.IN_PROGRESS)) {
      assertThat(fixture.step(DATA, kind).needsAttention()).as("%s", kind).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "UNPROVEN",
        "STALE",
        "INCOMPLETE_VIEW",
        "OUTAGE",
        "DISRUPTION_BUDGET",
        "REPLICA_UNAVAILABLE",
        "NO_HEARTBEAT",
        "UNKNOWN_WORKLOAD",
        "WORKLOAD_STOPPED",
        "ONLY_COPY",
        "CANNOT_FINISH",
        "NOT_REVERSIBLE"
      })
  void aWaitThatTimeDoesNotEndNeedsAttention(Reason reason) {
    fixture.setDecision(reason);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"NOT_FAILED", "TOO_EARLY", "SETTLING", "NO_CLAIM", "OTHER_REPLACEMENT"})
  void anOrdinaryWaitNeedsNoAttention(Reason reason) {
    fixture.setDecision(reason);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isFalse();
  }

  @Test
  void aForbiddenListNeedsAttention() {
    decider.failVolumeForTenMinutes();
    shop.forbid(Resource.STATEFUL_SETS);
    assertReasonAndUseDecision(
        decider.pollAndDecide(DATA, decider.policy()), Reason.INCOMPLETE_VIEW);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    // claim, minutesFailed (a replacement is due after five), needsAttention
    "data-db-0, 1, false",
    "data-db-0, 10, true",
    "not-listed-yet, 10, false"
  })
  void aListInProgressNeedsAttentionOnlyIfAReplacementIsDue(
      String claim, int minutesFailed, boolean needsAttention) {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(minutesFailed);
    shop.view().listStarted(Resource.CLAIMS, /* namespace= */ "");
    assertReasonAndUseDecision(
        shop.check(claim, ReplacementDecisionFixture.POLICY), Reason.INCOMPLETE_VIEW);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isEqualTo(needsAttention);
  }

  @Test
  void aStoppedMonitorNeedsAttentionButTheWaitForAHeartbeatDoesNot() {
    decider.failVolumeForTenMinutes();
    shop.monitor.poll();
    assertReasonAndUseDecision(decider.check(), Reason.STALE);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isFalse();

    shop.monitor.stop();
    shop.pollAndPassMinutes(5);
    assertReasonAndUseDecision(decider.check(), Reason.STALE);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"403, true", "500, true", "409, false"})
  void aFailedRequestNeedsAttentionUnlessItIsAConflict(int code, boolean needsAttention) {
    assertThat(fixture.reconcile(request -> new ApiAnswer(code, Map.of(), "")).needsAttention())
        .isEqualTo(needsAttention);
  }

  @Test
  void aReplacementThatHasBegunNeedsAttentionOnlyAfterItsDeadline() {
    fixture.step(Kind.RETAINING_VOLUME);
    Sender failing = request -> new ApiAnswer(500, Map.of(), "");
    assertThat(fixture.reconcile(failing).needsAttention()).isFalse();
    shop.passSeconds(600);
    assertThat(fixture.reconcile(failing).needsAttention()).isTrue();
  }

  @Test
  void aBlockedStepNeedsAttentionBeforeTheDeadline() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    api.failEvictionsWith(429);
    assertThat(fixture.step(DATA, Kind.BLOCKED).needsAttention()).isTrue();
  }

  @Test
  void anotherReplacementNeedsAttentionOnceItMakesNoProgress() {
    fixture.runUntilReplaced();
    shop.putPod("db-0", Shop.STATEFUL_SET, DATA, "log-db-0");
    shop.makeUnready("db-0");
    assertThat(fixture.step("data-db-1", Kind.WAITING).needsAttention()).isFalse();

    shop.passSeconds(599);
    assertThat(fixture.step("data-db-1", Kind.WAITING).needsAttention()).isFalse();
    shop.passSeconds(1);
    assertThat(fixture.step("data-db-1", Kind.WAITING).needsAttention()).isTrue();
    assertThat(fixture.step(DATA, Kind.BLOCKED).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void theDelayOfAUsersDecisionDoesNotAffectWhetherItNeedsAttention(int seconds) {
    var delay = Optional.of(Duration.ofSeconds(seconds));
    fixture.setDecision(
        new Decision(Reason.INCOMPLETE_VIEW, "The inventory service is down", delay));
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @Test
  void theWaitForAPollNeedsNoAttentionWhateverItsMessage() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.advanceTo(shop.now().plusSeconds(300));
    shop.heartbeat().withObject("/spec").put("renewTime", shop.now().toString());
    Decision decision = decider.check();
    assertThat(decision.message()).contains("next poll");
    assertReasonAndUseDecision(decision.withMessage("Waiting"), Reason.STALE);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"STALE, false", "TOO_EARLY, true"})
  void aDecisionCanOverrideTheDefaultOfItsReason(Reason reason, boolean needsAttention) {
    fixture.setDecision(
        new Decision(reason, "Because", Optional.empty()).withNeedsAttention(needsAttention));
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isEqualTo(needsAttention);
  }
}
