package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failed;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthy;
import static io.github.csihealth.reconcile.fixtures.Pvcs.node;
import static io.github.csihealth.reconcile.fixtures.Pvcs.onNodes;
import static io.github.csihealth.reconcile.fixtures.Pvcs.restored;
import static io.github.csihealth.reconcile.fixtures.Pvcs.volumeOf;
import static io.github.csihealth.reconcile.fixtures.Pvcs.vsphere;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ActionGuard;
import io.github.csihealth.reconcile.ConditionAges;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.Disruption;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.fixtures.Pvcs;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@SuppressWarnings("deprecation") // Released API must keep working.
class ActionGuardTest {
  private final ActionGuard guard = new ActionGuard();

  private Claim watch(Claim claim, int minute) {
    guard.observe(volumeOf(claim));
    guard.observe(claim, at(minute));
    return claim;
  }

  private Decision check(Claim claim, int minute) {
    return guard.checkLoneFailure(
        claim, Set.of(INACCESSIBLE, DEGRADED), Duration.ofMinutes(5), at(minute));
  }

  private void expect(Claim claim, int minute, Reason reason) {
    assertThat(check(claim, minute).reason()).isEqualTo(reason);
  }

  /** Checks for an outage or a settle time, whatever the age of the failure. */
  private Reason reasonWithoutMinAge(Claim claim, Instant now) {
    return guard.checkLoneFailure(claim, Set.of(INACCESSIBLE), Duration.ZERO, now).reason();
  }

  private static Claim withStatuses(String uid, int since, VolumeHealthStatusType... statuses) {
    var health = new VolumeHealthStatus(Shop.report(statuses).conditions(), at(since));
    return new Claim("", "", uid, "", "", true, health, List.of());
  }

  private void addHealthy(int count) {
    IntStream.range(0, count).forEach(i -> watch(healthy("a-healthy" + i), 0));
  }

  @Test
  void aLoneFailureIsSafeAtItsMinimumAge() {
    expect(watch(healthy("a1"), 0), 0, Reason.NOT_FAILED);
    watch(failed("b0", 0), 0);
    watch(healthy("a0"), 0);
    Claim claim = watch(failed("a0", 0), 0);
    assertThat(check(claim, 2).message()).isEqualTo(check(claim, 3).message());
    assertThat(check(claim, 2).checkAgain()).contains(Duration.ofMinutes(3));
    expect(claim, 5, Reason.SAFE);
  }

  @Test
  void twoFailuresAreAnOutageUntilTheSettleTimeAfterARecovery() {
    addHealthy(50);
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 1), 1);
    expect(claim, 5000, Reason.OUTAGE);
    watch(healthy("a1"), 5000);
    assertThat(check(claim, 5001).checkAgain()).contains(Duration.ofMinutes(9));
    expect(claim, 5010, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"2, 3, SAFE", "2, 2, OUTAGE", "10, 30, SAFE", "11, 30, OUTAGE"})
  void stragglersAreASmallMinorityOfTheirOutage(int left, int recovered, Reason reason) {
    addHealthy(50);
    IntStream.range(0, left + recovered).forEach(i -> watch(failed("a" + i, 0), 0));
    IntStream.range(left, left + recovered).forEach(i -> watch(healthy("a" + i), 60));
    assertThat(check(failed("a0", 0), 69).isSafe()).isFalse();
    expect(failed("a0", 0), 70, reason);
  }

  @ParameterizedTest
  @CsvSource({"9, SAFE", "10, OUTAGE"})
  void moreThanTenFailuresAreAnOutageEvenIfTheyAreUnrelated(int others, Reason reason) {
    addHealthy(50);
    IntStream.rangeClosed(1, others).forEach(i -> watch(failed("a" + i, 0), 0));
    expect(watch(failed("a0", 2000), 2000), 2005, reason);
  }

  @Test
  void failuresOfMostVolumesAreAnOutageEvenIfOthersHaveRecovered() {
    IntStream.range(1, 5).forEach(i -> watch(failed("a" + i, 0), 0));
    Claim claim = watch(failed("a0", 2000), 2000);
    watch(failed("a5", 2000), 2000);
    watch(healthy("a5"), 2001);
    expect(claim, 2020, Reason.OUTAGE);
  }

  @Test
  void anAbandonedPvcBlocksNothingUnlessMostVolumesHaveFailed() {
    watch(failed("a1", 0), 0);
    Claim claim = watch(failed("a0", 2000), 2000);
    expect(claim, 2005, Reason.OUTAGE);
    addHealthy(2);
    expect(claim, 2005, Reason.SAFE);
  }

  @Test
  void aPvcOfAnUnknownDriverMayBePartOfTheOutage() {
    guard.observe(failed("b0", 0), at(0));
    expect(watch(failed("a0", 0), 0), 60, Reason.OUTAGE);
  }

  @Test
  void deletingTheOtherPvcsOfAnOutageStartsTheSettleTime() {
    Claim claim = watch(failed("a0", 0), 0);
    guard.forget(watch(failed("a1", 0), 0), at(60));
    expect(claim, 69, Reason.SETTLING);
    expect(claim, 70, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"69, SETTLING", "70, SAFE"})
  void deletingAPvcThatRecoveredWithinTheSettleTimeStartsItAgain(int minute, Reason reason) {
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    guard.forget(watch(healthy("a1"), 60), at(minute));
    expect(claim, 71, reason);
  }

  @Test
  void aFailureFoundByAListMayBeTheEndOfAnOutage() {
    addHealthy(1);
    watch(failed("a0", 0), 0);
    for (int poll = 0; poll < 18; poll++) {
      guard.observeListed(failed("a0", 0), at(60).plusSeconds(30L * poll));
    }
    expect(failed("a0", 0), 69, Reason.SETTLING);
    expect(failed("a0", 0), 70, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"60, 0", "60, 60", "65, 0"})
  void aFailureThatANewGuardGetsAsAWatchEventMayBeTheEndOfAnOutage(int minute, int since) {
    watch(healthy("a1"), 60);
    Claim claim = watch(failed("a0", since), minute);
    expect(claim, minute + 9, Reason.SETTLING);
    expect(claim, minute + 10, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"59, SETTLING", "60, SAFE"})
  void aFailedPvcThatArrivesInTheFirstMinuteCountsAsListed(int seconds, Reason reason) {
    watch(healthy("a1"), 0);
    Instant now = at(0).plusSeconds(seconds);
    guard.observe(failed("a0", 0), now);
    assertThat(reasonWithoutMinAge(failed("a0", 0), now)).isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({"60, SAFE", "61, SETTLING"})
  void aNewPvcWhoseFailureIsOlderThanAMinuteCountsAsListed(int seconds, Reason reason) {
    watch(healthy("a1"), 0);
    Instant now = at(30).plusSeconds(seconds);
    guard.observe(failed("a0", 30), now);
    assertThat(reasonWithoutMinAge(failed("a0", 30), now)).isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({"59, SAFE", "60, SETTLING"})
  void aListAMinuteAfterTheLastObservationStartsTheSettleTime(int seconds, Reason reason) {
    watch(healthy("a1"), 0);
    Claim claim = watch(failed("a0", 30), 30);
    Instant now = at(30).plusSeconds(seconds);
    guard.observeListed(claim, now);
    assertThat(reasonWithoutMinAge(claim, now)).isEqualTo(reason);
  }

  @Test
  void aReplicaHasNoWorkingVolumeWithoutAPvcOrIfItsNodeReportsAFault() {
    for (List<Claim> claims :
        List.of(List.<Claim>of(), List.of(onNodes("a1", 0, node("unhealthy", 0, 1))))) {
      var replica = new Disruption.Replica("db-1", true, claims);
      assertThat(new Disruption(List.of(replica), List.of()).check().isSafe()).isFalse();
    }
  }

  @Test
  void aNewerVersionDoesNotInheritTheObservedOutage() {
    assertThat(guard.hasObserved(watch(failed("a0", 0), 0))).isTrue();
    assertThat(guard.hasObserved(failed("a0", 59))).isFalse();
    expect(failed("a0", 59), 60, Reason.TOO_EARLY);
  }

  @Test
  void copiedHealthProvesNothing() {
    for (Claim copy : List.of(vsphere("a0", 60, "inaccessible", 0), restored("b0", 60, 0))) {
      var ages = new ConditionAges();
      ages.observe(copy, at(61));
      assertThat(ages.since(copy, INACCESSIBLE)).contains(at(60));
      expect(watch(copy, 61), 600, Reason.UNPROVEN);
    }
    expect(watch(vsphere("a0", 60, "inaccessible", 600), 600), 605, Reason.SAFE);
  }

  @Test
  void aBackupAppliedOverTheLivePvcProvesNothing() {
    watch(vsphere("a0", 0, "accessible", 30), 30);
    expect(watch(vsphere("a0", 0, "inaccessible", 10), 60), 600, Reason.UNPROVEN);
  }

  @ParameterizedTest
  @CsvSource({"DEGRADED, SAFE", "INACCESSIBLE, NOT_FAILED", "DATA_LOSS, NOT_FAILED"})
  void aNodeReportCountsOnlyAsDegraded(VolumeHealthStatusType status, Reason reason) {
    Claim claim = watch(onNodes("a0", 0, node("unhealthy", 0, 20)), 20);
    assertThat(guard.checkAge(claim, Set.of(status), Duration.ofMinutes(5), at(20)).reason())
        .isEqualTo(reason);
  }

  @Test
  void aNodeReportCountsOnlyUntilItWasLastChecked() {
    expect(watch(onNodes("a0", 0, node("unhealthy", 0, 3)), 3), 7, Reason.TOO_EARLY);
    Claim renewed = watch(onNodes("a0", 0, node("unhealthy", 0, 7)), 7);
    expect(renewed, 7, Reason.SAFE);
    expect(renewed, 13, Reason.UNPROVEN);
    expect(watch(onNodes("a0", 0, node("unhealthy", 0, 60)), 60), 60, Reason.TOO_EARLY);
  }

  @ParameterizedTest
  @CsvSource({"300, SAFE", "301, UNPROVEN"})
  void aNodeReportCountsForFiveMinutesAfterItsLastCheck(int seconds, Reason reason) {
    Claim claim = watch(onNodes("a0", 0, node("unhealthy", 0, 20)), 20);
    Instant now = at(20).plusSeconds(seconds);
    assertThat(guard.checkAge(claim, Set.of(DEGRADED), Duration.ofMinutes(10), now).reason())
        .isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({"25, SAFE", "26, TOO_EARLY"})
  void aGapOfMoreThanFiveMinutesBetweenChecksRestartsTheAge(int minute, Reason reason) {
    watch(onNodes("a0", 0, node("unhealthy", 0, 20)), 20);
    expect(watch(onNodes("a0", 0, node("unhealthy", 0, minute)), minute), minute, reason);
  }

  @ParameterizedTest
  @CsvSource({"25, UNPROVEN", "26, SAFE"})
  void aNodeDisputesAFailureForFiveMinutesAfterItsLastCheck(int minute, Reason reason) {
    Claim claim = onNodes("a0", 0, node("unhealthy", 0, minute), node("healthy", 0, 20));
    expect(watch(claim, minute), minute, reason);
  }

  @Test
  void aCopiedNodeReportCountsFromTheCreationOfThePvc() {
    expect(watch(onNodes("a0", 60, node("unhealthy", 0, 59)), 60), 60, Reason.UNPROVEN);
    expect(watch(onNodes("a0", 60, node("unhealthy", 0, 62)), 62), 62, Reason.TOO_EARLY);
    expect(watch(onNodes("a0", 60, node("unhealthy", 0, 65)), 65), 65, Reason.SAFE);
  }

  @Test
  void allNodesThatStillCheckMustAgree() {
    expect(
        watch(onNodes("a0", 0, node("unhealthy", 0, 60), node("healthy", 0, 60)), 60),
        60,
        Reason.UNPROVEN);
    expect(
        watch(onNodes("b0", 0, node("unhealthy", 0, 60), node("healthy", 0, 20)), 60),
        60,
        Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    "3,2,1,1,true",
    "3,2,1,2,false",
    "3,2,0,1,false",
    "2,2,0,0,true",
    "2,2,0,1,false",
    "1,2,0,0,false"
  })
  void aBudgetMustCoverAllPodsOfThePvc(
      int healthy, int desired, int allowed, int evicted, boolean isSafe) {
    var budget = new Disruption.Budget("db", healthy, desired, allowed, evicted);
    assertThat(new Disruption(List.of(), List.of(budget)).check().isSafe()).isEqualTo(isSafe);
  }

  @Test
  void otherReplicasMustBeReadyAndOneMustHaveItsData() {
    var good = new Disruption.Replica("db-0", true, List.of(healthy("a0")));
    var syncing = new Disruption.Replica("db-1", false, List.of(healthy("a1")));
    var broken = new Disruption.Replica("db-2", true, List.of(failed("a2", 0)));
    assertThat(new Disruption(List.of(good, broken), List.of()).check().isSafe()).isTrue();
    assertThat(new Disruption(List.of(good, syncing), List.of()).check().isSafe()).isFalse();
    assertThat(new Disruption(List.of(broken), List.of()).check().isSafe()).isFalse();
  }

  @Test
  void aNewFailureDoesNotInheritTheAgeOfCopiedHealth() {
    watch(vsphere("a0", 60, "inaccessible", 0), 60);
    expect(watch(failed("a0", 90), 90), 90, Reason.TOO_EARLY);
  }

  @Test
  void aRelistThatDeliversOnlyTheRecoveredPvcsStartsTheSettleTime() {
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    guard.observeListed(healthy("a1"), at(60));
    expect(claim, 69, Reason.SETTLING);
    expect(claim, 70, Reason.SAFE);
  }

  @Test
  void anUnobservedPvcIsNeverSafe() {
    assertThat(guard.hasObserved(failed("a0", 0))).isFalse();
    expect(failed("a0", 0), 60, Reason.TOO_EARLY);
    watch(onNodes("a0", 0, node("unhealthy", 0, 1)), 1);
    assertThat(guard.hasObserved(onNodes("a0", 0, node("healthy", 2, 2)))).isFalse();
  }

  @Test
  void aPvcThatComesBackWithItsUidHasNoAge() {
    Claim withoutTime = failed("a0", 9999);
    guard.forget(watch(withoutTime, 0), at(1));
    expect(watch(withoutTime, 60), 60, Reason.TOO_EARLY);
  }

  @Test
  void aVersionWithoutATimeDoesNotInheritAnAge() {
    watch(failed("a0", 0), 0);
    expect(Pvcs.failedWithoutTime("a0"), 60, Reason.TOO_EARLY);
  }

  @Test
  void aNewFailureDoesNotInheritTheAgeOfRestoredHealth() {
    watch(restored("a0", 60, 0), 60);
    guard.observe(Pvcs.failedAndDegraded("a0", 90), at(90));
    expect(Pvcs.failedAndDegraded("a0", 90), 90, Reason.TOO_EARLY);
  }

  @Test
  void aNewFailureDoesNotInheritTheAgeOfDifferentVsphereHealth() {
    watch(vsphere("a0", 0, "inaccessible", 10), 10);
    expect(watch(Pvcs.failedAndDegraded("a0", 90), 90), 90, Reason.TOO_EARLY);
  }

  @Test
  void theDeletionOfAPvcCountsOnlyForItsOwnDriver() {
    watch(healthy("a1"), 0);
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("b0", 0), 0);
    guard.forget(watch(failed("b1", 0), 0), at(60));
    expect(claim, 60, Reason.SAFE);
  }

  @Test
  void aReleasedVolumeDoesNotNameTheDriverOfAnUnknownPvc() {
    var bound = volumeOf(failed("b0", 0));
    guard.observe(new PersistentVolume("pv", "b", "", "b0", false, Set.of(), bound.volumeMode()));
    guard.observe(failed("b0", 0), at(0));
    expect(watch(failed("a0", 0), 0), 60, Reason.OUTAGE);
  }

  @Test
  void neitherThePvcItselfNorAnUnboundOneCountsAsWorking() {
    watch(failed("a1", 0), 0);
    addHealthy(1);
    guard.observe(Claim.parse("{\"metadata\": {\"uid\": \"pending\"}}"), at(0));
    expect(watch(failed("a0", 2000), 2000), 2005, Reason.OUTAGE);
  }

  @Test
  void aNegativeSettleTimeIsRejected() {
    assertThatThrownBy(() -> new ActionGuard(Duration.ofSeconds(-1)))
        .hasMessageContaining("settleTime");
  }

  @Test
  void criteriaThatProveNothingAreRejected() {
    var unknown = Set.of(VolumeHealthStatusType.UNKNOWN);
    var negative = Duration.ofSeconds(-1);
    Claim claim = failed("a0", 0);
    assertThatThrownBy(() -> guard.checkAge(claim, unknown, Duration.ZERO, at(0)))
        .hasMessageContaining("UNKNOWN");
    assertThatThrownBy(() -> guard.checkAge(claim, Set.of(INACCESSIBLE), negative, at(0)))
        .hasMessageContaining("minAge");
    assertThatThrownBy(() -> ReplacementPolicy.after(negative, Set.of(INACCESSIBLE)))
        .hasMessageContaining("minAge");
    assertThatThrownBy(() -> ReplacementPolicy.after(Duration.ZERO, Set.of()))
        .hasMessageContaining("at least one status");
  }

  @Test
  void aHealthyPvcIsNotPartOfAnOutage() {
    watch(failed("a1", 0), 0);
    watch(failed("a2", 0), 0);
    expect(watch(healthy("a0"), 0), 1, Reason.NOT_FAILED);
  }

  @Test
  void aNodesHealthyReportLimitsTheAgeAfterTheNodeHasStoppedChecking() {
    Claim disputed = onNodes("a0", 0, node("unhealthy", 0, 24), node("healthy", 0, 20));
    expect(watch(disputed, 26), 26, Reason.TOO_EARLY);
    Claim agreed = onNodes("b0", 0, node("unhealthy", 0, 24), node("unhealthy", 0, 20));
    expect(watch(agreed, 26), 26, Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"since", "lastChecked"})
  void aNodeReportWithoutATimeProvesNothing(String field) {
    String report = node("unhealthy", 0, 60).replace(field, "other");
    expect(watch(onNodes("a0", 0, report), 60), 60, Reason.UNPROVEN);
  }

  @Test
  void aHealthyNodeDoesNotRenewTheFaultOfAnother() {
    addHealthy(5);
    Claim claim = watch(failed("a0", 0), 0);
    watch(onNodes("a1", 0, node("unhealthy", 0, 1), node("healthy", 0, 1)), 1);
    watch(onNodes("a1", 0, node("unhealthy", 0, 1), node("healthy", 0, 5)), 5);
    expect(claim, 6, Reason.OUTAGE);
    expect(claim, 7, Reason.SETTLING);
  }

  @Test
  void aReplicaWorksIfItsPvcIsBoundAndAtWorstDegraded() {
    Claim slow =
        Claim.parse(
            """
            {"metadata": {"uid": "a1"}, "status": {"phase": "Bound",
              "healthStatus": {"healthConditions": [{"status": "Degraded", "reason": "Slow"}]}}}
            """);
    Claim pending = Claim.parse("{\"metadata\": {\"uid\": \"a1\"}}");
    for (Claim claim : List.of(slow, pending)) {
      var replica = new Disruption.Replica("db-1", true, List.of(claim));
      assertThat(new Disruption(List.of(replica), List.of()).check().isSafe())
          .isEqualTo(claim.isBound());
    }
  }

  @Test
  void aListedChangeDoesNotInheritAnAge() {
    watch(failed("a0", 0), 0);
    guard.observeListed(Pvcs.failedAndDegraded("a0", 90), at(90));
    expect(Pvcs.failedAndDegraded("a0", 90), 90, Reason.TOO_EARLY);
  }

  @Test
  void aNodeReportBelongsToTheOutageInWhichItWasFirstSeen() {
    addHealthy(5);
    watch(onNodes("a1", 0, node("unhealthy", 0, 0)), 0);
    watch(onNodes("a1", 0, node("healthy", 1, 1)), 1);
    Claim claim = watch(failed("a0", 2000), 2000);
    for (int minute = 2000; minute <= 4000; minute += 4) {
      watch(onNodes("a1", 0, node("unhealthy", 2000, minute)), minute);
    }
    expect(claim, 4000, Reason.OUTAGE);
  }

  @Test
  void aRecoveryCountsFromWhenItWasFirstSeen() {
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    watch(healthy("a1"), 20);
    watch(healthy("a1"), 29);
    expect(claim, 30, Reason.SAFE);
  }

  @Test
  void aVolumeThatMayHaveRecoveredBeforeTheFailureMakesNoStraggler() {
    addHealthy(50);
    IntStream.range(2, 5).forEach(i -> watch(failed("a" + i, 0), 0));
    Claim claim = watch(failed("a0", 5), 5);
    watch(failed("a1", 5), 5);
    IntStream.range(2, 5).forEach(i -> guard.observeListed(healthy("a" + i), at(60)));
    expect(claim, 90, Reason.OUTAGE);
  }

  @Test
  void aPvcThatWasRecreatedTwiceLeavesNoWorkingVolumeBehind() {
    for (String uid : List.of("a2", "a3", "a4")) {
      String json = "{'metadata': {'name': 'same', 'uid': '%s'}, 'status': {'phase': 'Bound'}}";
      watch(Claim.parse(json.formatted(uid).replace('\'', '"')), 0);
    }
    watch(failed("a1", 0), 0);
    expect(watch(failed("a0", 2000), 2000), 2005, Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"1439, OUTAGE", "1440, SAFE"})
  void failuresThatBeganAtLeastADayApartAreUnrelated(int minute, Reason reason) {
    addHealthy(2);
    watch(failed("a1", 0), 0);
    expect(watch(failed("a0", minute), minute), minute + 20, reason);
  }

  @ParameterizedTest
  @CsvSource({"1439, OUTAGE, OUTAGE", "1440, SETTLING, SAFE"})
  void aFailureAtLeastADayLaterOnlyStartsTheSettleTime(
      int minute, Reason afterNineMinutes, Reason afterTenMinutes) {
    addHealthy(2);
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", minute), minute);
    expect(claim, minute + 9, afterNineMinutes);
    expect(claim, minute + 10, afterTenMinutes);
  }

  @Test
  void deletingTheOnlyFailedPvcDelaysNothing() {
    addHealthy(2);
    watch(healthy("a0"), 0);
    guard.forget(watch(failed("a1", 0), 0), at(60));
    expect(watch(failed("a0", 61), 61), 66, Reason.SAFE);
  }

  @Test
  void aReleasedVolumeStillNamesTheDriverOfAKnownPvc() {
    guard.observe(failed("b0", 0), at(0));
    guard.observe(new PersistentVolume("pv", "b", "", "b0", false, Set.of(), VolumeMode.BLOCK));
    expect(watch(failed("a0", 0), 0), 60, Reason.SAFE);
  }

  @Test
  void pvcsWithoutANameDoNotReplaceEachOther() {
    String json = "{\"metadata\": {\"uid\": \"%s\"}}";
    Claim first = watch(Claim.parse(json.formatted("a0")), 0);
    watch(Claim.parse(json.formatted("a1")), 0);
    assertThat(guard.hasObserved(first)).isTrue();
  }

  @Test
  void aVolumeIsNotItsOwnPeer() {
    expect(watch(failed("a0", 0), 60), 60, Reason.SAFE);
  }

  @Test
  void theGuardRemembersABoundedNumberOfDeletionsAndNoDriverForThem() {
    var volume = volumeOf(healthy("b0"));
    for (int i = 0; i < 1100; i++) {
      guard.forget(
          new Claim("", "", "a" + i, "", "", true, VolumeHealthStatus.ABSENT, List.of()), at(0));
    }
    guard.forget(healthy("b0"), at(0));
    guard.observe(volume);
    assertThat(Reachable.strings(guard)).hasSizeLessThan(1010).doesNotContain("b");
  }

  @Test
  void vsphereHealthWithoutATimeKeepsItsAgeWhileItStaysTheSame() {
    var ages = new ConditionAges();
    Claim claim = vsphere("a0", 0, "inaccessible", 9999);
    ages.observe(claim, at(1));
    ages.observe(claim, at(5));
    assertThat(ages.since(claim, INACCESSIBLE)).contains(at(1));
  }

  @Test
  void theAgesHoldNothingAboutAPvcThatIsHealthyOrDeleted() {
    var ages = new ConditionAges();
    List.of("a0", "a1").forEach(uid -> ages.observe(failed(uid, 0), at(0)));
    ages.observe(healthy("a0"), at(1));
    ages.forget(failed("a1", 0));
    assertThat(Reachable.strings(ages)).doesNotContain("a0", "a1");
  }

  @Test
  void theFirstNodeReportOnAWatchedPvcCountsFromItsOwnTime() {
    watch(healthy("a0"), 0);
    expect(watch(onNodes("a0", 0, node("unhealthy", 55, 60)), 60), 60, Reason.SAFE);
  }

  @Test
  void aPvcThatItsNodesReportAsHealthyHasNotFailed() {
    expect(watch(onNodes("a0", 0, node("healthy", 0, 60)), 60), 60, Reason.NOT_FAILED);
  }

  @Test
  void aListedNodeReportThatWentStaleLongAgoDelaysNothing() {
    Claim claim = watch(failed("a0", 0), 0);
    guard.observeListed(onNodes("a1", 0, node("unhealthy", 0, 1)), at(60));
    expect(claim, 60, Reason.SAFE);
  }

  @Test
  void aStatusIsTrustedEvenIfItIsOlderThanAnAnnotationOfVsphere() {
    watch(vsphere("a0", 0, "accessible", 30), 30);
    expect(watch(failed("a0", 10), 60), 60, Reason.SAFE);
  }

  @Test
  void anOutageEndsTheMomentThatTheOtherVolumeRecovers() {
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    watch(healthy("a1"), 20);
    expect(claim, 20, Reason.SETTLING);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, 10, 20, SAFE", // The first report has expired.
    "14, 18, 14, 19, TOO_EARLY",
    "14, 19, 14, 20, SAFE",
    "16, 20, 0, 20, TOO_EARLY",
    "15, 20, 0, 20, SAFE"
  })
  void theAgeIsTheTimeInWhichAllNodesThatStillCheckReportedTheFailure(
      int since, int checked, int otherSince, int otherChecked, Reason reason) {
    String one = node("unhealthy", since, checked);
    String other = node("unhealthy", otherSince, otherChecked);
    expect(watch(onNodes("a0", 0, one, other), 20), 20, reason);
    expect(watch(onNodes("b0", 0, other, one), 20), 20, reason);
  }

  @Test
  void aGapBetweenChecksRestartsTheAgeBesideAnExpiredReportToo() {
    String expired = node("unhealthy", 0, 1);
    watch(onNodes("a0", 0, expired, node("unhealthy", 0, 20)), 20);
    watch(onNodes("b0", 0, node("unhealthy", 0, 20), expired), 20);
    expect(watch(onNodes("a0", 0, expired, node("unhealthy", 0, 26)), 26), 26, Reason.TOO_EARLY);
    expect(watch(onNodes("b0", 0, node("unhealthy", 0, 26), expired), 26), 26, Reason.TOO_EARLY);
  }

  @Test
  void aNodeReportFromAnUnsetClockProvesNothing() {
    watch(healthy("a0"), 0);
    String report = node("unhealthy", 0, 60).replace(at(0).toString(), "1970-01-02T00:00:00Z");
    expect(watch(onNodes("a0", 0, report), 60), 60, Reason.UNPROVEN);
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, DEGRADED", "DEGRADED, INACCESSIBLE"})
  void theOldestStatusThatIsActedOnGivesTheAge(
      VolumeHealthStatusType first, VolumeHealthStatusType second) {
    watch(withStatuses("a0", 0, first), 0);
    expect(watch(withStatuses("a0", 5, first, second), 5), 5, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"59, UNPROVEN", "60, SAFE"})
  void healthCountsAsCopiedOnlyIfItIsOlderThanItsPvc(int since, Reason reason) {
    expect(watch(restored("a0", 60, since), 60), 65, reason);
    expect(watch(vsphere("b0", 60, "inaccessible", since), 60), 65, reason);
  }

  @Test
  void restoredHealthWithoutATimeProvesNothing() {
    Claim claim =
        Claim.parse(
            """
            {"metadata": {"uid": "a0", "creationTimestamp": "2026-12-01T00:00:00Z",
               "labels": {"velero.io/restore-name": "r"}},
             "status": {"phase": "Bound",
               "healthStatus": {"healthConditions": [{"status": "Inaccessible", "reason": "X"}]}}}
            """);
    expect(watch(claim, 0), 60, Reason.UNPROVEN);
  }

  @Test
  void theAgeOfARestoredStatusCountsFromItsConfirmation() {
    watch(restored("a0", 60, 0), 60);
    Claim confirmed = watch(restored("a0", 60, 90), 90);
    expect(confirmed, 94, Reason.TOO_EARLY);
    expect(confirmed, 95, Reason.SAFE);
  }

  @Test
  void aVsphereTimeInTheFutureDoesNotDiscreditLaterFailures() {
    watch(vsphere("a0", 0, "accessible", 9999), 30);
    expect(watch(vsphere("a0", 0, "inaccessible", 60), 60), 65, Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DEGRADED", "DATA_LOSS", "UNKNOWN"})
  void anOldStatusThatIsNotActedOnDoesNotMakeTheFailureUnrelated(VolumeHealthStatusType old) {
    addHealthy(5);
    watch(withStatuses("a0", 0, old), 0);
    Claim claim = watch(withStatuses("a0", 2000, old, INACCESSIBLE), 2000);
    watch(failed("a1", 2000), 2000);
    assertThat(reasonWithoutMinAge(claim, at(2020))).isEqualTo(Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, DATA_LOSS", "DATA_LOSS, INACCESSIBLE"})
  void aVolumeThatChangesToAnotherFailureHasNotRecovered(
      VolumeHealthStatusType first, VolumeHealthStatusType second) {
    addHealthy(5);
    Claim claim = watch(failed("a0", 0), 0);
    watch(withStatuses("a1", 0, first), 0);
    watch(withStatuses("a1", 5, second), 5);
    expect(claim, 60, Reason.OUTAGE);
  }

  @Test
  void nodeReportsThatExpireAreNoRecoveries() {
    addHealthy(50);
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    IntStream.range(2, 5).forEach(i -> watch(onNodes("a" + i, 0, node("unhealthy", 0, 1)), 1));
    expect(claim, 60, Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"a1, a2", "a2, a1"})
  void theSettleTimeCountsFromTheLastRecovery(String first, String second) {
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    watch(failed("a2", 0), 0);
    watch(healthy(first), 20);
    watch(healthy(second), 25);
    expect(claim, 34, Reason.SETTLING);
    expect(claim, 35, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"a1, a2", "a2, a1"})
  void anOldFailureDoesNotHideARecentRecovery(String old, String recent) {
    addHealthy(5);
    watch(failed(old, 0), 0);
    Claim claim = watch(failed("a0", 2000), 2000);
    watch(failed(recent, 2000), 2000);
    watch(healthy(recent), 2020);
    expect(claim, 2029, Reason.SETTLING);
    expect(claim, 2030, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    "deletion, deletion",
    "deletion, recovery",
    "deletion, list",
    "recovery, deletion",
    "list, deletion",
    "list, recovery",
    "recovery, list"
  })
  void eachCauseStartsTheSettleTimeAgainAfterAnother(String first, String second) {
    addHealthy(1);
    Claim claim = watch(failed("a0", 0), 0);
    watch(failed("a1", 0), 0);
    watch(failed("a2", 0), 0);
    endFailure("a1", first, 20);
    endFailure("a2", second, 25);
    expect(claim, 34, Reason.SETTLING);
    expect(claim, 35, Reason.SAFE);
  }

  private void endFailure(String uid, String cause, int minute) {
    switch (cause) {
      case "deletion" -> guard.forget(failed(uid, 0), at(minute));
      case "list" -> guard.observeListed(healthy(uid), at(minute));
      default -> watch(healthy(uid), minute);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 20", "20, 1"})
  void anotherVolumeCountsAsFailedWhileAnyOfItsNodesRenewsItsReport(int checked, int otherChecked) {
    addHealthy(5);
    Claim claim = watch(failed("a0", 0), 0);
    watch(onNodes("a1", 0, node("unhealthy", 0, checked), node("unhealthy", 0, otherChecked)), 20);
    expect(claim, 20, Reason.OUTAGE);
  }
}
