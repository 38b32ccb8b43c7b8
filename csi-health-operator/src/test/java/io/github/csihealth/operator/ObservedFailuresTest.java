package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Conditions.conditionsOf;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failedAndDegradedSince;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failedSince;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthy;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthyBetween;
import static io.github.csihealth.reconcile.fixtures.Pvcs.restored;
import static io.github.csihealth.reconcile.fixtures.Pvcs.unhealthyBetween;
import static io.github.csihealth.reconcile.fixtures.Pvcs.volumeOf;
import static io.github.csihealth.reconcile.fixtures.Pvcs.vsphere;
import static io.github.csihealth.reconcile.fixtures.Pvcs.withNodeReports;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Pvcs;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The rules on the age of a failure and on outages. Here, <em>the guard</em> is an {@link
 * ObservedFailuresFixture}, which applies both. Times are minutes. A failure is safe to act on
 * after 5 minutes. The first letter of a PVC's UID is its driver.
 *
 * <p>The guard counts the failed volumes of one driver. There is an <em>outage</em> if:
 *
 * <ul>
 *   <li>more than ten have failed;
 *   <li>at least two have failed, and they are more than half of all. Tests add healthy PVCs to
 *       avoid this case;
 *   <li>another failure began less than a day from the checked one. This ends once the volumes that
 *       have recovered from the outage outnumber those that are still failed.
 * </ul>
 *
 * <p>After another volume fails or recovers, the guard waits for its <em>settle time</em> of 10
 * minutes. A list does not show what happened before it. So a failure that comes from a list, or
 * <em>counts as listed</em>, starts the settle time too, if the driver has other volumes. The first
 * watch event of a PVC counts as listed if it comes in the guard's first minute, or if the failure
 * is over a minute old.
 */
class ObservedFailuresTest {
  private static final int OVER_A_DAY = 2000;
  private static final int FAR_FUTURE = 9999;
  private static final int SETTLE_TIME = 10;

  /** The guard keeps the UIDs of this many deleted PVCs. */
  private static final int REMEMBERED_DELETIONS = 1000;

  /** Room for the few strings of a guard that are not the UIDs of deleted PVCs. */
  private static final int OTHER_STRINGS = 10;

  private final ObservedFailuresFixture guard = new ObservedFailuresFixture();

  /** Delivers the PV and the PVC as watch events, and returns the PVC. */
  private Claim watchAt(int minute, Claim claim) {
    guard.observe(volumeOf(claim));
    guard.observe(claim, at(minute));
    return claim;
  }

  private Decision checkAt(int minute, Claim claim) {
    return guard.checkAgeAndOutage(
        claim, Set.of(INACCESSIBLE, DEGRADED), Duration.ofMinutes(5), at(minute));
  }

  private void assertReasonAt(int minute, Claim claim, Reason reason) {
    assertThat(checkAt(minute, claim).reason()).isEqualTo(reason);
  }

  private void watchAndAssertAt(int minute, Claim claim, Reason reason) {
    assertReasonAt(minute, watchAt(minute, claim), reason);
  }

  private static Claim boundClaim(String uid, VolumeHealthStatus health) {
    return new Claim("", "", uid, "", "", /* isBound= */ true, health, List.of());
  }

  /** The mode has no effect on the guard. The two callers vary it only to cover both modes. */
  private static PersistentVolume releasedVolumeOfB0(VolumeMode mode) {
    return new PersistentVolume("pv", "b", "", "b0", /* isBound= */ false, Set.of(), mode);
  }

  private void assertSettlesFrom(int minute, Claim claim) {
    assertReasonAt(minute + SETTLE_TIME - 1, claim, Reason.SETTLING);
    assertReasonAt(minute + SETTLE_TIME, claim, Reason.SAFE);
  }

  /** Checks for an outage or a settle time, whatever the age of the failure. */
  private Reason reasonWithoutMinAge(Claim claim, Instant now) {
    return guard.checkAgeAndOutage(claim, Set.of(INACCESSIBLE), Duration.ZERO, now).reason();
  }

  private static Claim withStatusesSince(
      String uid, int since, VolumeHealthStatusType... statuses) {
    var health = new VolumeHealthStatus(conditionsOf(statuses), at(since));
    return boundClaim(uid, health);
  }

  /** The PVCs are of the driver "a". */
  private void addHealthyPvcs(int count) {
    IntStream.range(0, count).forEach(i -> watchAt(0, healthy("a-healthy" + i)));
  }

  private void endFailure(String uid, String cause, int minute) {
    switch (cause) {
      case "deletion" -> guard.forget(failedSince(uid, 0), at(minute));
      case "list" -> guard.observeListed(healthy(uid), at(minute));
      case "recovery" -> watchAt(minute, healthy(uid));
      default -> throw new AssertionError(cause);
    }
  }

  // The age of a failure

  @Test
  void aLoneFailureIsSafeAtItsMinimumAge() {
    watchAndAssertAt(0, healthy("a1"), Reason.NOT_FAILED); // A working volume of the driver.
    watchAt(0, failedSince("b0", 0)); // Another driver's failure does not count.
    watchAt(0, healthy("a0")); // The guard sees the failure begin, so no settle time starts.
    Claim claim = watchAt(0, failedSince("a0", 0));
    assertThat(checkAt(2, claim).message())
        .as("the message does not change with time")
        .isEqualTo(checkAt(3, claim).message());
    assertThat(checkAt(2, claim).checkAgain()).as("until minute 5").contains(Duration.ofMinutes(3));
    assertReasonAt(5, claim, Reason.SAFE);
  }

  @Test
  void anUnobservedVersionDoesNotInheritAnAge() {
    assertThat(guard.hasObserved(watchAt(0, failedSince("a0", 0)))).isTrue();
    assertThat(guard.hasObserved(failedSince("a0", 59))).isFalse();
    assertReasonAt(60, failedSince("a0", 59), Reason.TOO_EARLY);
  }

  @Test
  void anUnobservedPvcIsNeverSafe() {
    assertThat(guard.hasObserved(failedSince("a0", 0))).isFalse();
    assertReasonAt(60, failedSince("a0", 0), Reason.TOO_EARLY);
    watchAt(1, withNodeReports("a0", unhealthyBetween(0, 1)));
    assertThat(guard.hasObserved(withNodeReports("a0", healthyBetween(2, 2)))).isFalse();
  }

  /**
   * The stored time is in the future, so only the first observation could give the failure an age.
   */
  @Test
  void aPvcThatComesBackWithItsUidHasNoAge() {
    Claim withFutureTime = failedSince("a0", FAR_FUTURE);
    guard.forget(watchAt(0, withFutureTime), at(1));
    watchAndAssertAt(60, withFutureTime, Reason.TOO_EARLY);
  }

  @Test
  void aVersionWithoutATimeDoesNotInheritAnAge() {
    watchAt(0, failedSince("a0", 0));
    assertReasonAt(60, Pvcs.failedWithoutTime("a0"), Reason.TOO_EARLY);
  }

  @Test
  void aListedChangeDoesNotInheritAnAge() {
    watchAt(0, failedSince("a0", 0));
    guard.observeListed(failedAndDegradedSince("a0", 90), at(90));
    assertReasonAt(90, failedAndDegradedSince("a0", 90), Reason.TOO_EARLY);
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, DEGRADED", "DEGRADED, INACCESSIBLE"})
  void theOldestStatusThatIsActedOnGivesTheAge(
      VolumeHealthStatusType first, VolumeHealthStatusType second) {
    watchAt(0, withStatusesSince("a0", 0, first));
    watchAndAssertAt(5, withStatusesSince("a0", 5, first, second), Reason.SAFE);
  }

  // Health that may be copied from a backup

  @Test
  void copiedHealthProvesNothing() {
    // Each failure is older than its PVC, so its age counts from the creation at most.
    for (Claim copy :
        List.of(
            vsphere("a0", /* created= */ 60, "inaccessible", /* since= */ 0),
            restored("b0", /* created= */ 60, /* since= */ 0))) {
      var ages = new ConditionAges();
      ages.observe(copy, at(61));
      assertThat(ages.since(copy, INACCESSIBLE)).contains(at(60));
      assertReasonAt(600, watchAt(61, copy), Reason.UNPROVEN);
    }
    // A failure that is reported anew counts.
    assertReasonAt(
        605,
        watchAt(600, vsphere("a0", /* created= */ 60, "inaccessible", /* since= */ 600)),
        Reason.SAFE);
  }

  @Test
  void aBackupAppliedOverTheLivePvcProvesNothing() {
    watchAt(30, vsphere("a0", "accessible", /* since= */ 30));
    // The time of the health goes back from minute 30 to 10.
    assertReasonAt(
        600, watchAt(60, vsphere("a0", "inaccessible", /* since= */ 10)), Reason.UNPROVEN);
  }

  @Test
  void aNewFailureDoesNotInheritTheAgeOfCopiedHealth() {
    watchAt(60, vsphere("a0", /* created= */ 60, "inaccessible", /* since= */ 0));
    watchAndAssertAt(90, failedSince("a0", 90), Reason.TOO_EARLY);
  }

  @Test
  void aNewFailureDoesNotInheritTheAgeOfRestoredHealth() {
    watchAt(60, restored("a0", /* created= */ 60, /* since= */ 0));
    guard.observe(failedAndDegradedSince("a0", 90), at(90));
    assertReasonAt(90, failedAndDegradedSince("a0", 90), Reason.TOO_EARLY);
  }

  @Test
  void aNewFailureDoesNotInheritTheAgeOfDifferentVsphereHealth() {
    watchAt(10, vsphere("a0", "inaccessible", /* since= */ 10));
    watchAndAssertAt(90, failedAndDegradedSince("a0", 90), Reason.TOO_EARLY);
  }

  @Test
  void aStatusIsTrustedEvenIfItIsOlderThanAnAnnotationOfVsphere() {
    watchAt(30, vsphere("a0", "accessible", /* since= */ 30));
    watchAndAssertAt(60, failedSince("a0", 10), Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"59, UNPROVEN", "60, SAFE"})
  void healthCountsAsCopiedOnlyIfItIsOlderThanItsPvc(int since, Reason reason) {
    assertReasonAt(65, watchAt(60, restored("a0", /* created= */ 60, since)), reason);
    assertReasonAt(
        65,
        watchAt(60, vsphere("b0", /* created= */ 60, "inaccessible", /* since= */ since)),
        reason);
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
    assertReasonAt(60, watchAt(0, claim), Reason.UNPROVEN);
  }

  @Test
  void theAgeOfARestoredStatusCountsFromItsConfirmation() {
    watchAt(60, restored("a0", /* created= */ 60, /* since= */ 0));
    Claim confirmed = watchAt(90, restored("a0", /* created= */ 60, /* since= */ 90));
    assertReasonAt(94, confirmed, Reason.TOO_EARLY);
    assertReasonAt(95, confirmed, Reason.SAFE);
  }

  @Test
  void aVsphereTimeInTheFutureDoesNotDiscreditLaterFailures() {
    watchAt(30, vsphere("a0", "accessible", /* since= */ FAR_FUTURE));
    assertReasonAt(65, watchAt(60, vsphere("a0", "inaccessible", /* since= */ 60)), Reason.SAFE);
  }

  // Reports of nodes, from csi-addons
  //
  // Each node's report has the start of its state and the time of its last check. The report
  // expires five minutes after that check.

  @ParameterizedTest
  @CsvSource({"DEGRADED, SAFE", "INACCESSIBLE, NOT_FAILED", "DATA_LOSS, NOT_FAILED"})
  void aNodeReportCountsOnlyAsDegraded(VolumeHealthStatusType status, Reason reason) {
    Claim claim = watchAt(20, withNodeReports("a0", unhealthyBetween(0, 20)));
    assertThat(guard.checkAge(claim, Set.of(status), Duration.ofMinutes(5), at(20)).reason())
        .isEqualTo(reason);
  }

  @Test
  void aNodeReportCountsOnlyUntilItWasLastChecked() {
    // The report proves only three minutes of failure.
    assertReasonAt(7, watchAt(3, withNodeReports("a0", unhealthyBetween(0, 3))), Reason.TOO_EARLY);
    Claim renewed = watchAt(7, withNodeReports("a0", unhealthyBetween(0, 7)));
    assertReasonAt(7, renewed, Reason.SAFE);
    assertReasonAt(13, renewed, Reason.UNPROVEN); // It expires five minutes after its last check.
    // After a gap between the checks, the age starts again.
    watchAndAssertAt(60, withNodeReports("a0", unhealthyBetween(0, 60)), Reason.TOO_EARLY);
  }

  @ParameterizedTest
  @CsvSource({"300, SAFE", "301, UNPROVEN"})
  void aNodeReportCountsForFiveMinutesAfterItsLastCheck(int seconds, Reason reason) {
    Claim claim = watchAt(20, withNodeReports("a0", unhealthyBetween(0, 20)));
    Instant now = at(20).plusSeconds(seconds);
    assertThat(guard.checkAge(claim, Set.of(DEGRADED), Duration.ofMinutes(10), now).reason())
        .isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({"25, SAFE", "26, TOO_EARLY"})
  void aGapOfMoreThanFiveMinutesBetweenChecksRestartsTheAge(int minute, Reason reason) {
    watchAt(20, withNodeReports("a0", unhealthyBetween(0, 20)));
    watchAndAssertAt(minute, withNodeReports("a0", unhealthyBetween(0, minute)), reason);
  }

  @ParameterizedTest
  @CsvSource({"25, UNPROVEN", "26, SAFE"})
  void aNodeDisputesAFailureForFiveMinutesAfterItsLastCheck(int minute, Reason reason) {
    Claim claim = withNodeReports("a0", unhealthyBetween(0, minute), healthyBetween(0, 20));
    watchAndAssertAt(minute, claim, reason);
  }

  @Test
  void aCopiedNodeReportCountsFromTheCreationOfThePvc() {
    watchAndAssertAt(
        60, withNodeReports("a0", /* created= */ 60, unhealthyBetween(0, 59)), Reason.UNPROVEN);
    watchAndAssertAt(
        62, withNodeReports("a0", /* created= */ 60, unhealthyBetween(0, 62)), Reason.TOO_EARLY);
    watchAndAssertAt(
        65, withNodeReports("a0", /* created= */ 60, unhealthyBetween(0, 65)), Reason.SAFE);
  }

  @Test
  void allNodesThatStillCheckMustAgree() {
    watchAndAssertAt(
        60, withNodeReports("a0", unhealthyBetween(0, 60), healthyBetween(0, 60)), Reason.UNPROVEN);
    watchAndAssertAt(
        60, withNodeReports("b0", unhealthyBetween(0, 60), healthyBetween(0, 20)), Reason.SAFE);
  }

  @Test
  void aNodesHealthyReportLimitsTheAgeAfterTheNodeHasStoppedChecking() {
    // The failure is undisputed only from minute 20 to 24, which is less than five minutes.
    Claim disputed = withNodeReports("a0", unhealthyBetween(0, 24), healthyBetween(0, 20));
    watchAndAssertAt(26, disputed, Reason.TOO_EARLY);
    Claim agreed = withNodeReports("b0", unhealthyBetween(0, 24), unhealthyBetween(0, 20));
    watchAndAssertAt(26, agreed, Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"since", "lastChecked"})
  void aNodeReportWithoutATimeProvesNothing(String field) {
    // Renaming the field removes it.
    String report = unhealthyBetween(0, 60).replace(field, "other");
    watchAndAssertAt(60, withNodeReports("a0", report), Reason.UNPROVEN);
  }

  @Test
  void theFirstNodeReportOnAWatchedPvcCountsFromItsOwnTime() {
    watchAt(0, healthy("a0"));
    watchAndAssertAt(60, withNodeReports("a0", unhealthyBetween(55, 60)), Reason.SAFE);
  }

  @Test
  void aPvcThatItsNodesReportAsHealthyHasNotFailed() {
    watchAndAssertAt(60, withNodeReports("a0", healthyBetween(0, 60)), Reason.NOT_FAILED);
  }

  @ParameterizedTest
  @CsvSource({
    // One node's report (since, checked), another node's, and the reason in minute 20.
    "0, 1, 10, 20, SAFE", // The first report has expired.
    "14, 18, 14, 19, TOO_EARLY", // Both agree for four minutes.
    "14, 19, 14, 20, SAFE", // Both agree for five minutes.
    "16, 20, 0, 20, TOO_EARLY", // Both agree for four minutes.
    "15, 20, 0, 20, SAFE" // Both agree for five minutes.
  })
  void theAgeIsTheTimeInWhichAllNodesThatStillCheckReportedTheFailure(
      int since, int checked, int otherSince, int otherChecked, Reason reason) {
    String one = unhealthyBetween(since, checked);
    String other = unhealthyBetween(otherSince, otherChecked);
    watchAndAssertAt(20, withNodeReports("a0", one, other), reason);
    watchAndAssertAt(20, withNodeReports("b0", other, one), reason);
  }

  @Test
  void aGapBetweenChecksRestartsTheAgeBesideAnExpiredReportToo() {
    String expired = unhealthyBetween(0, 1);
    watchAt(20, withNodeReports("a0", expired, unhealthyBetween(0, 20)));
    watchAt(20, withNodeReports("b0", unhealthyBetween(0, 20), expired));
    watchAndAssertAt(26, withNodeReports("a0", expired, unhealthyBetween(0, 26)), Reason.TOO_EARLY);
    watchAndAssertAt(26, withNodeReports("b0", unhealthyBetween(0, 26), expired), Reason.TOO_EARLY);
  }

  @Test
  void aNodeReportFromAnUnsetClockProvesNothing() {
    watchAt(0, healthy("a0"));
    String report = unhealthyBetween(0, 60).replace(at(0).toString(), "1970-01-02T00:00:00Z");
    watchAndAssertAt(60, withNodeReports("a0", report), Reason.UNPROVEN);
  }

  // Outages

  @Test
  void twoFailuresAreAnOutageUntilTheSettleTimeAfterARecovery() {
    addHealthyPvcs(50);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(1, failedSince("a1", 1));
    assertReasonAt(5000, claim, Reason.OUTAGE);
    watchAt(5000, healthy("a1"));
    assertThat(checkAt(5001, claim).checkAgain()).contains(Duration.ofMinutes(SETTLE_TIME - 1));
    assertReasonAt(5010, claim, Reason.SAFE);
  }

  /**
   * A <em>straggler</em> is a volume that stays failed while others recover from its outage. Up to
   * ten stragglers are safe to act on, if the recovered volumes outnumber them.
   */
  @ParameterizedTest
  @CsvSource({
    // left, recovered, reason
    "2, 3, SAFE",
    "2, 2, OUTAGE",
    "10, 30, SAFE",
    "11, 30, OUTAGE"
  })
  void stragglersAreASmallMinorityOfTheirOutage(int left, int recovered, Reason reason) {
    addHealthyPvcs(50);
    IntStream.range(0, left + recovered).forEach(i -> watchAt(0, failedSince("a" + i, 0)));
    IntStream.range(left, left + recovered).forEach(i -> watchAt(60, healthy("a" + i)));
    assertThat(checkAt(60 + SETTLE_TIME - 1, failedSince("a0", 0)).isSafe()).isFalse();
    assertReasonAt(60 + SETTLE_TIME, failedSince("a0", 0), reason);
  }

  @ParameterizedTest
  @CsvSource({"9, SAFE", "10, OUTAGE"})
  void moreThanTenFailuresAreAnOutageEvenIfTheyAreUnrelated(int others, Reason reason) {
    addHealthyPvcs(50);
    IntStream.rangeClosed(1, others).forEach(i -> watchAt(0, failedSince("a" + i, 0)));
    assertReasonAt(OVER_A_DAY + 5, watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY)), reason);
  }

  /** Five of the six volumes have failed; only a5 has recovered. */
  @Test
  void failuresOfMostVolumesAreAnOutageEvenIfOthersHaveRecovered() {
    IntStream.range(1, 5).forEach(i -> watchAt(0, failedSince("a" + i, 0)));
    Claim claim = watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY));
    watchAt(OVER_A_DAY, failedSince("a5", OVER_A_DAY));
    watchAt(OVER_A_DAY + 1, healthy("a5"));
    assertReasonAt(OVER_A_DAY + 20, claim, Reason.OUTAGE);
  }

  /** a1 has failed long ago. First both volumes have failed, and then only two of four. */
  @Test
  void anAbandonedPvcBlocksNothingUnlessMostVolumesHaveFailed() {
    watchAt(0, failedSince("a1", 0));
    Claim claim = watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY));
    assertReasonAt(OVER_A_DAY + 5, claim, Reason.OUTAGE);
    addHealthyPvcs(2);
    assertReasonAt(OVER_A_DAY + 5, claim, Reason.SAFE);
  }

  @Test
  void aPvcOfAnUnknownDriverMayBePartOfTheOutage() {
    guard.observe(failedSince("b0", 0), at(0)); // Without its PV, which names the driver.
    assertReasonAt(60, watchAt(0, failedSince("a0", 0)), Reason.OUTAGE);
  }

  /** The PV is observed before its PVC, so the driver of b0 stays unknown, and may be "a". */
  @Test
  void aReleasedVolumeDoesNotNameTheDriverOfAnUnknownPvc() {
    guard.observe(releasedVolumeOfB0(VolumeMode.FILESYSTEM));
    guard.observe(failedSince("b0", 0), at(0));
    assertReasonAt(60, watchAt(0, failedSince("a0", 0)), Reason.OUTAGE);
  }

  /** Two of three volumes have failed. With one more that works, it would be only half. */
  @Test
  void neitherThePvcItselfNorAnUnboundOneCountsAsWorking() {
    watchAt(0, failedSince("a1", 0));
    addHealthyPvcs(1);
    guard.observe(Claim.parse("{\"metadata\": {\"uid\": \"pending\"}}"), at(0));
    assertReasonAt(
        OVER_A_DAY + 5, watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY)), Reason.OUTAGE);
  }

  @Test
  void aHealthyPvcIsNotPartOfAnOutage() {
    watchAt(0, failedSince("a1", 0));
    watchAt(0, failedSince("a2", 0));
    assertReasonAt(1, watchAt(0, healthy("a0")), Reason.NOT_FAILED);
  }

  /** The fault of a1 was last checked in minute 1, so it counts until minute 6. */
  @Test
  void aHealthyNodeDoesNotRenewTheFaultOfAnother() {
    addHealthyPvcs(5);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(1, withNodeReports("a1", unhealthyBetween(0, 1), healthyBetween(0, 1)));
    watchAt(5, withNodeReports("a1", unhealthyBetween(0, 1), healthyBetween(0, 5)));
    assertReasonAt(6, claim, Reason.OUTAGE);
    assertReasonAt(7, claim, Reason.SETTLING);
  }

  /** The renewals go on for over a day. They must not move the start of a1's second failure. */
  @Test
  void aNodeReportBelongsToTheOutageInWhichItWasFirstSeen() {
    addHealthyPvcs(5);
    watchAt(0, withNodeReports("a1", unhealthyBetween(0, 0)));
    watchAt(1, withNodeReports("a1", healthyBetween(1, 1)));
    Claim claim = watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY));
    // a1 fails again together with a0. Its node renews the report within each five minutes.
    for (int minute = OVER_A_DAY; minute <= 2 * OVER_A_DAY; minute += 4) {
      watchAt(minute, withNodeReports("a1", unhealthyBetween(OVER_A_DAY, minute)));
    }
    assertReasonAt(2 * OVER_A_DAY, claim, Reason.OUTAGE);
  }

  @Test
  void aVolumeThatMayHaveRecoveredBeforeTheFailureMakesNoStraggler() {
    addHealthyPvcs(50);
    IntStream.range(2, 5).forEach(i -> watchAt(0, failedSince("a" + i, 0)));
    Claim claim = watchAt(5, failedSince("a0", 5));
    watchAt(5, failedSince("a1", 5));
    // A list does not say when they recovered, so that may have been before minute 5.
    IntStream.range(2, 5).forEach(i -> guard.observeListed(healthy("a" + i), at(60)));
    assertReasonAt(90, claim, Reason.OUTAGE);
  }

  /** Only a4 works, so most volumes have failed. If a2 or a3 still counted, a0 would be safe. */
  @Test
  void aPvcThatWasRecreatedTwiceLeavesNoWorkingVolumeBehind() {
    for (String uid : List.of("a2", "a3", "a4")) {
      String json = "{'metadata': {'name': 'same', 'uid': '%s'}, 'status': {'phase': 'Bound'}}";
      watchAt(0, Claim.parse(json.formatted(uid).replace('\'', '"')));
    }
    watchAt(0, failedSince("a1", 0));
    assertReasonAt(
        OVER_A_DAY + 5, watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY)), Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"1439, OUTAGE", "1440, SAFE"})
  void failuresThatBeganAtLeastADayApartAreUnrelated(int minute, Reason reason) {
    addHealthyPvcs(2);
    watchAt(0, failedSince("a1", 0));
    assertReasonAt(minute + 20, watchAt(minute, failedSince("a0", minute)), reason);
  }

  /** The PV is observed after its PVC, so b0 is known to have another driver. */
  @Test
  void aReleasedVolumeStillNamesTheDriverOfAKnownPvc() {
    guard.observe(failedSince("b0", 0), at(0));
    guard.observe(releasedVolumeOfB0(VolumeMode.BLOCK));
    assertReasonAt(60, watchAt(0, failedSince("a0", 0)), Reason.SAFE);
  }

  /**
   * The failure counts as listed, so any other volume of the driver would start the settle time.
   */
  @Test
  void aVolumeIsNotItsOwnPeer() {
    watchAndAssertAt(60, failedSince("a0", 0), Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DEGRADED", "DATA_LOSS", "UNKNOWN"})
  void anOldStatusThatIsNotActedOnDoesNotMakeTheFailureUnrelated(VolumeHealthStatusType old) {
    addHealthyPvcs(5);
    watchAt(0, withStatusesSince("a0", 0, old));
    Claim claim = watchAt(OVER_A_DAY, withStatusesSince("a0", OVER_A_DAY, old, INACCESSIBLE));
    watchAt(OVER_A_DAY, failedSince("a1", OVER_A_DAY));
    assertThat(reasonWithoutMinAge(claim, at(OVER_A_DAY + 20))).isEqualTo(Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, DATA_LOSS", "DATA_LOSS, INACCESSIBLE"})
  void aVolumeThatChangesToAnotherFailureHasNotRecovered(
      VolumeHealthStatusType first, VolumeHealthStatusType second) {
    addHealthyPvcs(5);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, withStatusesSince("a1", 0, first));
    watchAt(5, withStatusesSince("a1", 5, second));
    assertReasonAt(60, claim, Reason.OUTAGE);
  }

  @Test
  void nodeReportsThatExpireAreNoRecoveries() {
    addHealthyPvcs(50);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    IntStream.range(2, 5)
        .forEach(i -> watchAt(1, withNodeReports("a" + i, unhealthyBetween(0, 1))));
    assertReasonAt(60, claim, Reason.OUTAGE);
  }

  @ParameterizedTest
  @CsvSource({"1, 20", "20, 1"})
  void anotherVolumeCountsAsFailedWhileAnyOfItsNodesRenewsItsReport(int checked, int otherChecked) {
    addHealthyPvcs(5);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(
        20, withNodeReports("a1", unhealthyBetween(0, checked), unhealthyBetween(0, otherChecked)));
    assertReasonAt(20, claim, Reason.OUTAGE);
  }

  // The settle time

  @Test
  void deletingTheOtherPvcsOfAnOutageStartsTheSettleTime() {
    Claim claim = watchAt(0, failedSince("a0", 0));
    guard.forget(watchAt(0, failedSince("a1", 0)), at(60));
    assertSettlesFrom(60, claim);
  }

  /** The other PVC recovers in minute 60, so its first settle time ends in minute 70. */
  @ParameterizedTest
  @CsvSource({"69, SETTLING", "70, SAFE"})
  void deletingAPvcThatRecoveredWithinTheSettleTimeStartsItAgain(int minute, Reason reason) {
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    guard.forget(watchAt(60, healthy("a1")), at(minute));
    assertReasonAt(71, claim, reason);
  }

  @Test
  void aFailureFoundByAListMayBeTheEndOfAnOutage() {
    addHealthyPvcs(1);
    watchAt(0, failedSince("a0", 0));
    // Lists follow for nine minutes. They are under a minute apart, so only the first one starts
    // the settle time.
    for (int poll = 0; poll < 18; poll++) {
      guard.observeListed(failedSince("a0", 0), at(60).plusSeconds(30L * poll));
    }
    assertSettlesFrom(60, failedSince("a0", 0));
  }

  @ParameterizedTest
  @CsvSource({
    // the minute in which the failure arrives, the minute in which it began
    "60, 0",
    "60, 60",
    "65, 0"
  })
  void aFailureThatANewGuardGetsAsAWatchEventMayBeTheEndOfAnOutage(int minute, int since) {
    watchAt(60, healthy("a1")); // The guard's first event.
    Claim claim = watchAt(minute, failedSince("a0", since));
    assertSettlesFrom(minute, claim);
  }

  /** An informer delivers its first list as watch events. */
  @ParameterizedTest
  @CsvSource({"59, SETTLING", "60, SAFE"})
  void aFailedPvcThatArrivesInTheFirstMinuteCountsAsListed(int seconds, Reason reason) {
    watchAt(0, healthy("a1"));
    Instant now = at(0).plusSeconds(seconds);
    guard.observe(failedSince("a0", 0), now);
    assertThat(reasonWithoutMinAge(failedSince("a0", 0), now)).isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({"60, SAFE", "61, SETTLING"})
  void aNewPvcWhoseFailureIsOlderThanAMinuteCountsAsListed(int seconds, Reason reason) {
    watchAt(0, healthy("a1"));
    Instant now = at(30).plusSeconds(seconds);
    guard.observe(failedSince("a0", 30), now);
    assertThat(reasonWithoutMinAge(failedSince("a0", 30), now)).isEqualTo(reason);
  }

  @ParameterizedTest
  @CsvSource({"59, SAFE", "60, SETTLING"})
  void aListAMinuteAfterTheLastObservationStartsTheSettleTime(int seconds, Reason reason) {
    watchAt(0, healthy("a1"));
    Claim claim = watchAt(30, failedSince("a0", 30));
    Instant now = at(30).plusSeconds(seconds);
    guard.observeListed(claim, now);
    assertThat(reasonWithoutMinAge(claim, now)).isEqualTo(reason);
  }

  @Test
  void aRelistThatDeliversOnlyTheRecoveredPvcsStartsTheSettleTime() {
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    guard.observeListed(healthy("a1"), at(60));
    assertSettlesFrom(60, claim);
  }

  @Test
  void theDeletionOfAPvcCountsOnlyForItsOwnDriver() {
    watchAt(0, healthy("a1"));
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("b0", 0));
    guard.forget(watchAt(0, failedSince("b1", 0)), at(60));
    assertReasonAt(60, claim, Reason.SAFE);
  }

  @Test
  void aRecoveryCountsFromWhenItWasFirstSeen() {
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    watchAt(20, healthy("a1"));
    watchAt(29, healthy("a1"));
    assertReasonAt(30, claim, Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    // minute (a day has 1440), afterNineMinutes, afterTenMinutes
    "1439, OUTAGE, OUTAGE",
    "1440, SETTLING, SAFE"
  })
  void aFailureAtLeastADayLaterOnlyStartsTheSettleTime(
      int minute, Reason afterNineMinutes, Reason afterTenMinutes) {
    addHealthyPvcs(2);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(minute, failedSince("a1", minute));
    assertReasonAt(minute + 9, claim, afterNineMinutes);
    assertReasonAt(minute + 10, claim, afterTenMinutes);
  }

  @Test
  void deletingTheOnlyFailedPvcDelaysNothing() {
    addHealthyPvcs(2);
    watchAt(0, healthy("a0"));
    guard.forget(watchAt(0, failedSince("a1", 0)), at(60));
    assertReasonAt(66, watchAt(61, failedSince("a0", 61)), Reason.SAFE);
  }

  @Test
  void aListedNodeReportThatWentStaleLongAgoDelaysNothing() {
    Claim claim = watchAt(0, failedSince("a0", 0));
    guard.observeListed(withNodeReports("a1", unhealthyBetween(0, 1)), at(60));
    assertReasonAt(60, claim, Reason.SAFE);
  }

  @Test
  void anOutageEndsTheMomentThatTheOtherVolumeRecovers() {
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    watchAt(20, healthy("a1"));
    assertReasonAt(20, claim, Reason.SETTLING);
  }

  @ParameterizedTest
  @CsvSource({"a1, a2", "a2, a1"})
  void theSettleTimeCountsFromTheLastRecovery(String first, String second) {
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    watchAt(0, failedSince("a2", 0));
    watchAt(20, healthy(first));
    watchAt(25, healthy(second));
    assertSettlesFrom(25, claim);
  }

  @ParameterizedTest
  @CsvSource({"a1, a2", "a2, a1"})
  void anOldFailureDoesNotHideARecentRecovery(String old, String recent) {
    addHealthyPvcs(5);
    watchAt(0, failedSince(old, 0));
    Claim claim = watchAt(OVER_A_DAY, failedSince("a0", OVER_A_DAY));
    watchAt(OVER_A_DAY, failedSince(recent, OVER_A_DAY));
    watchAt(OVER_A_DAY + 20, healthy(recent));
    assertSettlesFrom(OVER_A_DAY + 20, claim);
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
    addHealthyPvcs(1);
    Claim claim = watchAt(0, failedSince("a0", 0));
    watchAt(0, failedSince("a1", 0));
    watchAt(0, failedSince("a2", 0));
    endFailure("a1", first, 20);
    endFailure("a2", second, 25);
    assertSettlesFrom(25, claim);
  }

  // Memory and invalid input

  @Test
  void pvcsWithoutANameDoNotReplaceEachOther() {
    String json = "{\"metadata\": {\"uid\": \"%s\"}}";
    Claim first = watchAt(0, Claim.parse(json.formatted("a0")));
    watchAt(0, Claim.parse(json.formatted("a1")));
    assertThat(guard.hasObserved(first)).isTrue();
  }

  @Test
  void theGuardForgetsAPvcThatIsReplacedUnderItsName() {
    var api = new FakeApiServer();
    api.create("data");
    Claim old = api.claim("data");
    guard.observe(old, at(0));
    api.create("data");
    guard.observeListed(api.claim("data"), at(0));
    assertThat(guard.hasObserved(old)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("exhaustive")
  void theGuardForgetsDeletedPvcsWhosePvsAreObservedLater(boolean isReleased) {
    for (int i = 0; i < 3 * REMEMBERED_DELETIONS; i++) {
      Claim claim = failedSince("a" + i, 0);
      PersistentVolume bound = volumeOf(claim);
      guard.observe(claim, at(1));
      guard.observe(bound);
      guard.forget(claim, at(1));
      guard.observe(
          new PersistentVolume(
              "pv",
              "a",
              "",
              claim.uid(),
              /* isBound= */ !isReleased,
              Set.of(),
              VolumeMode.FILESYSTEM));
    }
    assertThat(Reachable.strings(guard)).hasSizeLessThan(REMEMBERED_DELETIONS + OTHER_STRINGS);
  }

  /** The PV of b0 is observed after the deletion of its PVC, so its driver must not be stored. */
  @Test
  void theGuardRemembersABoundedNumberOfDeletionsAndNoDriverForThem() {
    var volume = volumeOf(healthy("b0"));
    for (int i = 0; i < REMEMBERED_DELETIONS + 100; i++) {
      guard.forget(boundClaim("a" + i, VolumeHealthStatus.ABSENT), at(0));
    }
    guard.forget(healthy("b0"), at(0));
    guard.observe(volume);
    assertThat(Reachable.strings(guard))
        .hasSizeLessThan(REMEMBERED_DELETIONS + OTHER_STRINGS)
        .doesNotContain(volume.driver());
  }

  @Test
  void aNegativeSettleTimeIsRejected() {
    assertThatThrownBy(() -> new ClusterView(Set.of(), Duration.ofSeconds(-1)))
        .hasMessageContaining("settleTime");
  }
}
