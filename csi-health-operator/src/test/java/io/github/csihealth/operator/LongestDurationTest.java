package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failedSince;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.fixtures.Pvcs;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each public method that takes a duration works with the longest one. Times are minutes. */
class LongestDurationTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
  private static final String DATA = ReplacementDecisionFixture.DATA;
  private static final Claim FAILED = failedSince("a1", 0);

  /** Compares milliseconds, because callers pass those to a scheduler: they must not overflow. */
  private static void assertWaitsOverAMillennium(Decision decision, Reason reason) {
    assertThat(decision.reason()).as(decision.message()).isEqualTo(reason);
    assertThat(decision.checkAgain().orElseThrow().toMillis())
        .isGreaterThan(ChronoUnit.MILLENNIA.getDuration().toMillis());
  }

  private static ObservedFailuresFixture guardWithThreeFailures() {
    var guard = new ObservedFailuresFixture(FOREVER);
    for (Claim claim : List.of(FAILED, failedSince("a2", 0), failedSince("a3", 0))) {
      guard.observe(claim, at(1));
      guard.observe(Pvcs.volumeOf(claim));
    }
    return guard;
  }

  @Test
  void aGuardSettlesForever() {
    ObservedFailuresFixture guard = guardWithThreeFailures();
    // A recovery and a deletion each start the settle time.
    guard.observe(Pvcs.healthy("a2"), at(2));
    guard.forget(failedSince("a3", 0), at(2));
    assertWaitsOverAMillennium(
        guard.checkAgeAndOutage(FAILED, Set.of(INACCESSIBLE), Duration.ZERO, at(60)),
        Reason.SETTLING);
  }

  @Test
  void anAgeIsNeverReached() {
    var shop = new Shop().withDatabase(Shop.STATEFUL_SET, /* replicas= */ 2, "data");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    assertWaitsOverAMillennium(
        shop.view().checkClaim("shop", DATA, FOREVER, shop.now()), Reason.TOO_EARLY);
  }

  @Test
  void aPollLastsForever() {
    var shop = new Shop().withDatabase(Shop.STATEFUL_SET, /* replicas= */ 2, "data");
    shop.monitor.setPollInterval(FOREVER);
    shop.monitor.poll();
    assertThat(shop.heartbeat().toString())
        .as("the heartbeat still covers PVCs up to some resourceVersion")
        .containsPattern("claims-up-to\":\"\\d");
  }

  @Test
  void aViewSettlesForever() {
    var shop = new Shop().withDatabase(Shop.STATEFUL_SET, /* replicas= */ 3, "data");
    shop.restartWithSettleTime(FOREVER);
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(10);
    assertWaitsOverAMillennium(
        new ReplacementDecisionFixture(shop).pollAndDecide(DATA, ReplacementDecisionFixture.POLICY),
        Reason.SETTLING);
    shop.remove(CLAIMS, "data-db-2"); // Recording a deletion must not overflow either.
  }

  @Test
  void aPolicyWaitsForever() {
    var shop = new Shop().withDatabase(Shop.STATEFUL_SET, /* replicas= */ 2, "data");
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(10);
    assertWaitsOverAMillennium(
        new ReplacementDecisionFixture(shop)
            .pollAndDecide(DATA, ReplacementPolicy.after(FOREVER, Set.of(INACCESSIBLE))),
        Reason.TOO_EARLY);
  }

  @Test
  void aDeciderWaitsForever() {
    var replacement = new ReplacementEngineFixture();
    var waitForever = new Decision(Reason.INCOMPLETE_VIEW, "", Optional.of(FOREVER));
    replacement.setDecision(waitForever);
    assertThat(replacement.step(DATA, Kind.WAITING).needsAttention()).isTrue();

    replacement.setDecision(Reason.SAFE);
    replacement.step(Kind.RETAINING_VOLUME);
    replacement.setDecision(waitForever);
    // Once a replacement has begun, its deadline of ten minutes caps the wait.
    assertThat(replacement.step(DATA, Kind.WAITING).checkAgain()).contains(Duration.ofMinutes(10));
  }
}
