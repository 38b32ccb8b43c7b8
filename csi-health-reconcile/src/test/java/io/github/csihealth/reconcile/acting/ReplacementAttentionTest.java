package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.RequestSender;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Which steps need a person. */
class ReplacementAttentionTest extends ReplacementEngineFixture {

  @Test
  void noStepOfAnOrdinaryReplacementDoes() {
    for (Kind kind :
        List.of(
            Kind.RETAINING_VOLUME,
            Kind.DELETING_CLAIM,
            Kind.EVICTING_POD,
            Kind.CREATING_CLAIM,
            Kind.REPLACED,
            Kind.IN_PROGRESS)) {
      assertThat(expect(DATA, kind).needsAttention()).as("%s", kind).isFalse();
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
  void aWaitThatTimeDoesNotEndDoes(Reason reason) {
    decision = decision(reason);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"NOT_FAILED", "TOO_EARLY", "SETTLING", "NO_CLAIM"})
  void anOrdinaryWaitDoesNot(Reason reason) {
    decision = decision(reason);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isFalse();
  }

  @Test
  void aListThatIsForbiddenDoes() {
    var evidence = new ReplacementFixture() {};
    evidence.shop.database(Shop.STATEFUL_SET, 2, "data");
    evidence.fail();
    evidence.shop.forbidden.add(Resource.STATEFUL_SETS);
    decision = evidence.shop.decide(DATA, evidence.policy);
    assertThat(decision.reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"data-db-0, 1, false", "data-db-0, 10, true", "not-listed-yet, 10, false"})
  void aListInProgressDoesOnlyIfAReplacementIsDue(
      String claim, int minutesFailed, boolean needsAttention) {
    shop.health(DATA, INACCESSIBLE);
    shop.pass(minutesFailed);
    shop.view.listStarted(Resource.CLAIMS);
    decision = shop.check(claim, ReplacementFixture.POLICY);
    assertThat(decision.reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isEqualTo(needsAttention);
  }

  @Test
  void aStoppedMonitorDoesButItsNextHeartbeatDoesNot() {
    var evidence = new ReplacementFixture() {};
    evidence.shop.database(Shop.STATEFUL_SET, 2, "data");
    evidence.fail();
    evidence.shop.poll();
    decision = evidence.shop.check(DATA, evidence.policy);
    assertThat(decision.reason()).isEqualTo(Reason.STALE);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isFalse();

    evidence.shop.isMonitoring = false;
    evidence.shop.pass(5);
    decision = evidence.shop.check(DATA, evidence.policy);
    assertThat(decision.reason()).isEqualTo(Reason.STALE);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"403, true", "500, true", "409, false"})
  void aFailedRequestDoesUnlessItIsAConflict(int code, boolean needsAttention) {
    assertThat(reconcile(DATA, request -> new ApiAnswer(code, Map.of(), "")).needsAttention())
        .isEqualTo(needsAttention);
  }

  @Test
  void aReplacementThatHasBegunDoesOnlyAfterItsDeadline() {
    expect(Kind.RETAINING_VOLUME);
    RequestSender failing = request -> new ApiAnswer(500, Map.of(), "");
    assertThat(reconcile(DATA, failing).needsAttention()).isFalse();
    pass(600);
    assertThat(reconcile(DATA, failing).needsAttention()).isTrue();
  }

  @Test
  void aBlockedStepDoesBeforeTheDeadline() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    api.evictionStatus = 429;
    assertThat(expect(DATA, Kind.BLOCKED).needsAttention()).isTrue();
  }

  @Test
  void anotherReplacementDoesOnceItMakesNoProgress() {
    replace();
    shop.pod("db-0", Shop.STATEFUL_SET, DATA, "log-db-0");
    shop.podStatus("db-0", "Running");
    assertThat(expect("data-db-1", Kind.WAITING).needsAttention()).isFalse();

    pass(599);
    assertThat(expect("data-db-1", Kind.WAITING).needsAttention()).isFalse();
    pass(1);
    assertThat(expect("data-db-1", Kind.WAITING).needsAttention()).isTrue();
    assertThat(expect(DATA, Kind.BLOCKED).needsAttention()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "STALE, Waiting for the next maintenance window",
    "INCOMPLETE_VIEW, Waiting for the watch of PVCs to be repaired"
  })
  void aMessageThatOnlyBeginsLikeAnOrdinaryWaitDoes(Reason reason, String message) {
    decision = new Decision(reason, message, Optional.empty());
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isTrue();
  }
}
