package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ReplacementDecisionFixture.DATA;
import static io.github.csihealth.operator.ReplacementDecisionFixture.POLICY;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No action rests on a deletion that the monitor has only inferred, even without a heartbeat. */
class InferredDeletionTest {
  /** As released monitors store it, so never change it. */
  private static final VolumeHealthCondition INFERRED =
      new VolumeHealthCondition(
          INACCESSIBLE,
          "VolumeNotFound",
          "The driver no longer finds the volume. Check whether it was deleted on the storage backend");

  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");

  private final Shop shop = new Shop().withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");
  private final ReplacementDecisionFixture fixture = new ReplacementDecisionFixture(shop);

  InferredDeletionTest() {
    shop.monitor.stop();
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
  }

  private void storeAndPassMinutes(String claim, int minutes, VolumeHealthCondition... conditions) {
    String health = new VolumeHealthStatus(List.of(conditions), shop.now()).toJson();
    shop.set(CLAIMS, claim, "/status", "{'healthStatus': %s}", health);
    shop.pollAndPassMinutes(minutes);
  }

  @Test
  void anInferredDeletionIsStale() {
    storeAndPassMinutes(DATA, 60, INFERRED);
    fixture.pollAndExpect(Reason.STALE, "no longer finds");
    assertThat(fixture.check().needsAttention()).isTrue();
  }

  @Test
  void aDeletionThatTheDriverReportsCounts() {
    storeAndPassMinutes(
        DATA, 60, new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", "It is gone"));
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @EnumSource(names = {"INACCESSIBLE", "DEGRADED"})
  void aReportedFaultBesideItKeepsItsAge(VolumeHealthStatusType status) {
    fixture.usePolicy(
        ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE, DEGRADED))
            .allowingMissingHeartbeat());
    var reported = new VolumeHealthCondition(status, "Fault", "");
    storeAndPassMinutes(DATA, 4, reported);
    storeAndPassMinutes(DATA, 1, reported, INFERRED);
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aReportedFaultThatThePolicyDoesNotNameDoesNotConfirmIt() {
    storeAndPassMinutes(DATA, 60, new VolumeHealthCondition(DEGRADED, "Slow", ""), INFERRED);
    fixture.pollAndExpect(Reason.STALE, "no longer finds");
  }

  @Test
  void aLaterFaultDoesNotInheritItsAge() {
    storeAndPassMinutes(DATA, 60, INFERRED);
    storeAndPassMinutes(DATA, 4, OFFLINE);
    fixture.pollAndExpect(Reason.TOO_EARLY);
    shop.pollAndPassMinutes(1);
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void itsEndOnOtherVolumesDoesNotShowThatAnOutageIsOver() {
    fixture.addWorkingMajority();
    List<String> missing = List.of("t1", "t2", "t3");
    missing.forEach(claim -> storeAndPassMinutes(claim, 0, INFERRED));
    storeAndPassMinutes("t0", 0, OFFLINE);
    storeAndPassMinutes(DATA, 10, OFFLINE);
    missing.forEach(shop::recoverAndPoll);
    shop.pollAndPassMinutes(20);
    fixture.pollAndExpect(Reason.OUTAGE);
  }

  @Test
  void noActionRestsOnItButItsAgeCanBeRead() {
    storeAndPassMinutes(DATA, 60, INFERRED);
    Claim claim = Claim.fromTree(shop.get(CLAIMS, DATA));
    shop.view().setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    assertThat(shop.view().checkClaim("shop", DATA, Duration.ZERO, shop.now()).message())
        .contains("no longer finds the volume, but has not reported a fault");

    var ages = new ConditionAges();
    ages.observe(claim, shop.now());
    assertThat(ages.since(claim, INACCESSIBLE)).contains(shop.now().minusSeconds(3600));
  }
}
