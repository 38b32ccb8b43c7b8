package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ActionGuard;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.fixtures.Pvcs;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;

/** Each public method that takes a duration works with the longest one. */
@SuppressWarnings("deprecation") // Deprecated methods must work too.
class LongestDurationTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
  private static final String DATA = ReplacementFixture.DATA;
  private static final Claim FAILED = Pvcs.failed("a1", 0);

  private static final Map<String, Executable> USES =
      Map.of(
          "new ActionGuard", LongestDurationTest::aGuardSettlesForever,
          "ActionGuard.checkAge", LongestDurationTest::anAgeIsNeverReached,
          "ActionGuard.checkLoneFailure", LongestDurationTest::aLoneFailureIsNeverOldEnough,
          "ClaimHealthController.Builder.heartbeat", LongestDurationTest::aPollLastsForever,
          "new ClusterView", LongestDurationTest::aViewSettlesForever,
          "ReplacementPolicy.after", LongestDurationTest::aPolicyWaitsForever,
          "new Decision, new ReplacementStep", LongestDurationTest::aDeciderWaitsForever,
          "new Plan", LongestDurationTest::aPlanWaitsForever);

  @TestFactory
  Stream<DynamicTest> nothingOverflows() {
    return USES.entrySet().stream()
        .map(use -> DynamicTest.dynamicTest(use.getKey(), use.getValue()));
  }

  /** Callers pass the delay to a scheduler, in milliseconds. */
  private static void assertWaitsForAges(Decision decision, Reason reason) {
    assertThat(decision.reason()).as(decision.message()).isEqualTo(reason);
    assertThat(decision.checkAgain().orElseThrow().toMillis())
        .isGreaterThan(ChronoUnit.MILLENNIA.getDuration().toMillis());
  }

  private static ActionGuard guardOfAFailure() {
    var guard = new ActionGuard(FOREVER);
    for (Claim claim : List.of(FAILED, Pvcs.failed("a2", 0), Pvcs.failed("a3", 0))) {
      guard.observe(claim, at(1));
      guard.observe(Pvcs.volumeOf(claim));
    }
    return guard;
  }

  private static void aGuardSettlesForever() {
    ActionGuard guard = guardOfAFailure();
    guard.observe(Pvcs.healthy("a2"), at(2));
    guard.forget(Pvcs.failed("a3", 0), at(2));
    assertWaitsForAges(
        guard.checkLoneFailure(FAILED, Set.of(INACCESSIBLE), Duration.ZERO, at(60)),
        Reason.SETTLING);
  }

  private static void anAgeIsNeverReached() {
    assertWaitsForAges(
        guardOfAFailure().checkAge(FAILED, Set.of(INACCESSIBLE), FOREVER, at(60)),
        Reason.TOO_EARLY);
  }

  private static void aLoneFailureIsNeverOldEnough() {
    assertWaitsForAges(
        guardOfAFailure().checkLoneFailure(FAILED, Set.of(INACCESSIBLE), FOREVER, at(60)),
        Reason.TOO_EARLY);
  }

  private static void aPollLastsForever() {
    var shop = new Shop().database(Shop.STATEFUL_SET, 2, "data");
    shop.pollInterval = FOREVER;
    shop.poll();
    assertThat(shop.heartbeat().toString()).containsPattern("claims-up-to\":\"\\d");
  }

  private static void aViewSettlesForever() {
    var shop = new Shop().database(Shop.STATEFUL_SET, 3, "data");
    shop.settleTime = FOREVER;
    shop.restart();
    shop.health(DATA, INACCESSIBLE);
    shop.pass(10);
    assertWaitsForAges(shop.decide(DATA, ReplacementFixture.POLICY), Reason.SETTLING);
    shop.remove(CLAIMS, "data-db-2");
  }

  private static void aPolicyWaitsForever() {
    var shop = new Shop().database(Shop.STATEFUL_SET, 2, "data");
    shop.health(DATA, INACCESSIBLE);
    shop.pass(10);
    assertWaitsForAges(
        shop.decide(DATA, ReplacementPolicy.after(FOREVER, Set.of(INACCESSIBLE))),
        Reason.TOO_EARLY);
  }

  private static void aDeciderWaitsForever() {
    var replacement = new ReplacementEngineFixture() {};
    var never = new Decision(Reason.INCOMPLETE_VIEW, "", Optional.of(FOREVER));
    replacement.decision = never;
    assertThat(replacement.expect(DATA, Kind.WAITING).needsAttention()).isTrue();

    replacement.decision = ReplacementEngineFixture.SAFE;
    replacement.expect(Kind.RETAINING_VOLUME);
    replacement.decision = never;
    assertThat(replacement.expect(DATA, Kind.WAITING).checkAgain())
        .contains(Duration.ofMinutes(10));
  }

  private static void aPlanWaitsForever() {
    var plan = new Plan(Optional.empty(), Optional.of(FOREVER), Optional.empty());
    assertThat(plan.sendInline(write -> ShopApi.status(500)).lookAgain()).contains(FOREVER);
  }
}
