package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.reportOf;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Gateways;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When a controller writes its heartbeat, and what that says about its polls. A call of {@code
 * confirm} ends a poll, and names the volumes that it has checked. The poll interval is a minute.
 * The Lease is renewed every 20 seconds. It is written as early as one second after the last write
 * if a PVC turns stale, and five seconds after it if a PVC turns fresh.
 *
 * <p>The annotation "unchecked" has an entry {@code id:start-end} for each volume that a poll has
 * not checked. Its times are epoch seconds, and its end is empty while the volume is unchecked.
 *
 * <p>The annotation "last-contact" is when a poll last found a working volume. Until then, it is
 * the time at which the Lease was created, which is T0. The annotation "contact-restored" is when a
 * volume worked again after a long period in which none did.
 */
class HeartbeatLeaseTest {
  /** How many entries fit into the annotation "unchecked". */
  private static final int MAX_UNCHECKED = 32;

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data", "other");

  @BeforeEach
  void start() {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(1));
    fixture.restart();
  }

  /** Ends a poll that has checked only these volumes, and runs past the next renewal. */
  private void pollAndRun20Seconds(String... confirmed) {
    fixture.controller().confirm(Set.of(confirmed)::contains, fixture.now(), fixture.now());
    fixture.runSeconds(20);
  }

  /** Runs until the next renewal, so that a write in the second after it cannot be a renewal. */
  private void runNextRenewal() {
    fixture.setClock(fixture.controller().nextWakeUp().orElseThrow());
    fixture.runNow();
  }

  private String annotation(String name) {
    return fixture
        .api
        .lease()
        .copy()
        .at("/metadata/annotations")
        .path("csihealth.github.io/" + name)
        .asText();
  }

  private List<String> leaseMethods() {
    return fixture.sent(LEASES).stream().map(sent -> sent.request().method()).toList();
  }

  @Test
  void theLeaseIsCreatedOnceAndThenUpdatedEveryTwentySeconds() {
    fixture.runSeconds(59);
    assertThat(leaseMethods()).containsExactly("GET", "POST", "PUT", "PUT");
    assertThat(fixture.sent(LEASES).get(1).request().body()).doesNotContain("resourceVersion");
    Heartbeat heartbeat = fixture.api.lease().heartbeats().get(0);
    assertThat(heartbeat.renewTime()).isEqualTo(T0.plusSeconds(40));
    assertThat(heartbeat.toString()).contains(FakeApiServer.DRIVER, "storage");
  }

  /**
   * The names must never change, because RBAC rules list them. The empty shard means none, and null
   * is hashed as the text "null".
   */
  @ParameterizedTest
  @CsvSource({
    // shard, name of the Lease
    "'',          volume-health-disk-example-com-ad03bab0",
    "null,        volume-health-disk-example-com-82de0885",
    "tier=gold,   volume-health-disk-example-com-b785c5b5",
    "tier=silver, volume-health-disk-example-com-d4aa83a9"
  })
  void eachShardHasALeaseOfItsOwn(String shard, String leaseName) {
    fixture.options.shard(shard);
    fixture.restart();
    assertThat(fixture.api.lease().copy().at("/metadata/name").asText()).isEqualTo(leaseName);
    assertThat(Heartbeat.leaseName(FakeApiServer.DRIVER, shard)).isEqualTo(leaseName);
  }

  @Test
  void aPvcIsFreshSoonAfterTheFirstPollAndAfterAChange() {
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(1);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.FRESH);
    fixture.touch("data");
    fixture.runSeconds(5);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.FRESH);
  }

  @Test
  void anUnchangedPollOrAnUnboundPvcCausesNoExtraLeaseUpdate() {
    pollAndRun20Seconds("data", "other");
    fixture.clearSent();
    fixture.api.create("unbound");
    fixture.api.patch("unbound", "{'status': {'phase': 'Pending'}}");
    // The fake creates each PVC as Bound. Discard that watch event, so that the controller sees
    // the PVC only as Pending.
    assertThat(fixture.api.takeClaimChange()).isPresent();
    for (int i = 0; i < 4; i++) {
      fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
      fixture.runSeconds(5);
    }
    assertThat(leaseMethods()).as("only the routine renewal").containsExactly("PUT");
  }

  @Test
  void aVolumeThatIsCheckedAgainIsFreshWithinFiveSeconds() {
    pollAndRun20Seconds("data", "other");
    fixture.controller().reportFailure("data", fixture.now());
    fixture.runSeconds(1);
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(1);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.STALE);
    fixture.runSeconds(4);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.FRESH);
  }

  @Test
  void aWithdrawalMakesPvcsStaleAtOnceButCannotOverwriteASuccessor() {
    pollAndRun20Seconds("data", "other");
    ControllerRequest withdrawal = fixture.controller().withdrawHeartbeat().orElseThrow();
    assertThat(fixture.api.handle(withdrawal).status()).isEqualTo(200);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.STALE);
    ClaimHealthController predecessor = fixture.controller();
    fixture.restart();
    assertThat(fixture.api.handle(predecessor.withdrawHeartbeat().orElseThrow()).status())
        .isEqualTo(409);
  }

  @Test
  void aHeartbeatThatWasNeverPublishedNeedsNoWithdrawal() {
    assertThat(fixture.options.build().withdrawHeartbeat()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 409, 500})
  void aFailedUpdateIsLoggedAndTheLeaseIsReadAgainWithBackoff(int code) {
    for (int outage = 0; outage < 3; outage++) {
      fixture.clearSent();
      fixture.setClock(fixture.controller().nextWakeUp().orElseThrow()); // The next renewal is due.
      fixture.respondTo(LEASES, FakeApiServer.status(code));
      fixture.runNow();
      fixture.healNetwork();
      assertThat(leaseMethods()).containsExactly("PUT");
      fixture.runSeconds(2);
      assertThat(leaseMethods()).containsExactly("PUT", "GET", "PUT");
    }
    assertThat(fixture.onlyWarning())
        .as("one for all three")
        .contains("cannot publish the heartbeat");
  }

  @Test
  void aVolumeIsUncheckedSinceItsFirstFailedPollAndListedForAnHourAfterItsLast() {
    pollAndRun20Seconds("other");
    pollAndRun20Seconds("other");
    assertThat(annotation("unchecked")).matches("\\w+:" + T0.getEpochSecond() + "-");
    pollAndRun20Seconds("data", "other");
    pollAndRun20Seconds("data", "other");
    assertThat(annotation("unchecked"))
        .matches("\\w+:%s-%s".formatted(T0.getEpochSecond(), T0.getEpochSecond() + 40));
    fixture.setClock(T0.plusSeconds(40 + 3599)); // The entry ended at second 40.
    pollAndRun20Seconds("data", "other");
    assertThat(annotation("unchecked")).isNotEmpty();
    pollAndRun20Seconds("data", "other");
    assertThat(annotation("unchecked")).isEmpty();
  }

  @Test
  void aPvcThatWasCreatedDuringAPollIsNotUnchecked() {
    Instant pollStart = T0;
    fixture.runSeconds(20);
    fixture.create("new");
    fixture.controller().confirm(Set.of("data", "other")::contains, pollStart, fixture.now());
    fixture.runSeconds(20);
    assertThat(annotation("unchecked")).isEmpty();
  }

  @Test
  void theLeaseListsAtMost32UncheckedVolumes() {
    fixture.createAndReportMany(MAX_UNCHECKED + 1, SLOW);
    pollAndRun20Seconds("data", "other");
    assertThat(annotation("unchecked").split(" ")).hasSize(MAX_UNCHECKED);
  }

  @ParameterizedTest
  @CsvSource({
    // seconds without a working volume, isRecorded
    "180, false",
    "181, true"
  })
  void aPeriodWithoutAWorkingVolumeIsRecordedIfItExceedsTwoIntervalsAndAMinute(
      int seconds, boolean isRecorded) {
    pollAndRun20Seconds("data");
    pollAndRun20Seconds();
    assertThat(annotation("last-contact")).isEqualTo(T0.toString());
    fixture.setClock(T0.plusSeconds(seconds));
    pollAndRun20Seconds("data");
    assertThat(annotation("contact-restored"))
        .isEqualTo(isRecorded ? T0.plusSeconds(seconds).toString() : "");
  }

  @Test
  void aDriverWithoutVolumesHasNoOutage() {
    fixture.controller().observeAll(List.of(), List.of());
    fixture.runSeconds(60);
    pollAndRun20Seconds();
    assertThat(annotation("last-contact")).isEqualTo(T0.plusSeconds(60).toString());
  }

  /** The annotation "claims-up-to" is the highest resourceVersion that the heartbeat covers. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void afterARestoreOfTheClusterTheHeartbeatCoversNoFutureVersions(boolean isPvcInTheBackup) {
    ObjectNode backup = fixture.api.claimJson("other");
    fixture.touch("other"); // The restore will take back this version, which is the highest.
    pollAndRun20Seconds("data", "other");

    // The watch shows the restore: the PVC other goes back to its old version, or disappears.
    if (isPvcInTheBackup) {
      fixture.controller().observe(Claim.fromTree(backup));
    } else {
      fixture.controller().forgetClaim(fixture.api.claim("other").uid());
    }
    pollAndRun20Seconds("data", "other");

    // The PVC other was created after data, so even its old version is the higher one.
    Claim newest = isPvcInTheBackup ? Claim.fromTree(backup) : fixture.api.claim("data");
    assertThat(annotation("claims-up-to")).isEqualTo(newest.resourceVersion());
  }

  @Test
  void parseListOmitsOtherLeasesAndRejectsOtherJson() {
    String list = "{\"kind\": \"LeaseList\", \"items\": [{\"metadata\": {}}, %s]}";
    assertThat(Heartbeat.parseList(list.formatted(fixture.api.lease().copy()))).hasSize(1);
    assertThatThrownBy(() -> Heartbeat.parseList("{}")).hasMessageEndingWith("list of Leases");
  }

  @Test
  void aFailedCallMakesItsPvcStaleWithinASecondOfTheLastWrite() {
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(1);
    fixture.controller().reportFailure("data", fixture.now());
    fixture.runSeconds(1);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void failedCallsCostAtMostOneLeaseUpdatePerSecond() {
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(1);
    fixture.controller().reportFailure("data", fixture.now());
    assertThat(fixture.controller().next(fixture.now().plusMillis(999))).isEmpty();
    assertThat(fixture.controller().next(fixture.now().plusSeconds(1))).isPresent();
  }

  /** With polls every 5 minutes, the limit is 11 minutes, or 660 seconds. */
  @ParameterizedTest
  @CsvSource({
    // seconds since the last poll, freshness
    "659, FRESH",
    "660, STALE"
  })
  void pvcsAreStaleOnceNoPollHasEndedForTwoIntervalsAndAMinute(int seconds, Freshness expected) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.restart();
    pollAndRun20Seconds("data", "other");
    fixture.setClock(T0.plusSeconds(seconds));
    fixture.runNow();
    assertThat(fixture.freshness("data")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    // secondsAhead, isExpired
    "59, false",
    "60, true"
  })
  void aRenewalThatIsAMinuteInTheFutureCountsAsExpired(int secondsAhead, boolean isExpired) {
    Heartbeat heartbeat = fixture.api.lease().heartbeats().get(0);
    assertThat(heartbeat.isExpired(T0.minusSeconds(secondsAhead))).isEqualTo(isExpired);
  }

  @Test
  void aLeaseThatCannotBeReadIsNotCreatedAgain() {
    fixture.respondTo(LEASES, FakeApiServer.status(500));
    fixture.clearSent();
    fixture.restart();
    fixture.runSeconds(5);
    assertThat(leaseMethods()).containsOnly("GET");
  }

  @Test
  void aLeaseIsCreatedAfterAGateways404Too() {
    fixture.api.lease().delete();
    fixture.respondIf(request -> request.method().equals("GET"), Gateways.page(404));
    fixture.clearSent();
    fixture.restart();
    assertThat(leaseMethods()).containsExactly("GET", "POST");
  }

  @Test
  void aVolumeThatWorksIsNotUncheckedWhileItsWriteIsPending() {
    fixture.respondTo(PATCHES, FakeApiServer.status(422));
    fixture.report("data", SLOW);
    pollAndRun20Seconds("data", "other");
    assertThat(annotation("unchecked")).isEmpty();
  }

  @Test
  void theLeaseHasTheStartOfThePollAndNotItsEnd() {
    fixture.runSeconds(30);
    fixture.controller().confirm(volume -> true, T0.plusSeconds(5), fixture.now());
    fixture.runSeconds(20);
    assertThat(annotation("poll-start")).isEqualTo(T0.plusSeconds(5).toString());
  }

  @Test
  void aChangeOfAnotherPvcDoesNotDelayThatAPvcTurnsStale() {
    pollAndRun20Seconds("data", "other");
    runNextRenewal();
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.FRESH);
    fixture.controller().reportFailure("data", fixture.now());
    fixture.touch("other");
    fixture.runSeconds(1);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void aPvcWithOneFailedCheckTurnsStaleWithinASecondWhenItsCallFails() {
    fixture.report("data", withFailedCheck(SLOW));
    pollAndRun20Seconds("data", "other");
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.FRESH);
    runNextRenewal();
    fixture.controller().reportFailure("data", fixture.now());
    fixture.runSeconds(1);
    assertThat(fixture.freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void theLatestPeriodWithoutAWorkingVolumeIsRecordedAndKept() {
    // Only the first two gaps exceed two poll intervals and a minute, which is 180 seconds.
    for (int seconds : List.of(0, 200, 400, 420)) {
      fixture.setClock(T0.plusSeconds(seconds));
      pollAndRun20Seconds("data");
    }
    assertThat(annotation("contact-restored")).isEqualTo(T0.plusSeconds(400).toString());
  }

  @Test
  void aLastContactInTheFutureCountsAsAPeriodWithoutAWorkingVolume() {
    fixture
        .api
        .lease()
        .forgeAnnotation("csihealth.github.io/last-contact", T0.plusSeconds(3600).toString());
    fixture.restart();
    pollAndRun20Seconds("data");
    assertThat(annotation("contact-restored")).isEqualTo(T0.toString());
  }

  @ParameterizedTest
  @CsvSource({
    // status, hasFailedCheck, works
    "DEGRADED, false, true",
    "DEGRADED, true, false",
    "INACCESSIBLE, false, false",
    "DATA_LOSS, false, false"
  })
  void aVolumeWorksIfAllItsChecksFindItAtWorstDegraded(
      VolumeHealthStatusType status, boolean hasFailedCheck, boolean works) {
    fixture.runSeconds(60);
    VolumeHealthReport found = reportOf(status);
    fixture.report("data", hasFailedCheck ? withFailedCheck(found) : found);
    pollAndRun20Seconds("data");
    Instant timeOfThePoll = T0.plusSeconds(60);
    assertThat(annotation("last-contact")).isEqualTo((works ? timeOfThePoll : T0).toString());
  }

  @Test
  void aVolumeThatIsUncheckedNowDisplacesOneThatWasCheckedAgain() {
    fixture.createAndReportMany(MAX_UNCHECKED, SLOW);
    pollAndRun20Seconds("data", "other");
    fixture.controller().confirm(volume -> !volume.equals("data"), fixture.now(), fixture.now());
    fixture.runSeconds(20);
    assertThat(annotation("unchecked").split(" "))
        .hasSize(MAX_UNCHECKED)
        .filteredOn(entry -> entry.endsWith("-"))
        .as("the entry of data, which has no end")
        .hasSize(1);
  }

  @Test
  void aFullLeaseKeepsTheVolumesThatAreUncheckedForLongest() {
    fixture.createAndReportMany(MAX_UNCHECKED, SLOW);
    pollAndRun20Seconds("data", "other");
    pollAndRun20Seconds(); // Now data and other are unchecked too, but not since T0.
    assertThat(annotation("unchecked").split(" "))
        .allMatch(entry -> entry.endsWith(":" + T0.getEpochSecond() + "-"));
  }
}
