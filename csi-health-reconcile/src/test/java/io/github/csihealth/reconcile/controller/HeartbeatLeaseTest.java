package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.reportOf;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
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
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.Gateways;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a controller writes its heartbeat, and what that says about its polls. */
class HeartbeatLeaseTest {
  private final ControllerRig rig = new ControllerRig("data", "other");

  @BeforeEach
  void start() {
    rig.options.heartbeat("storage", Duration.ofMinutes(1));
    rig.restart();
  }

  private void poll(String... confirmed) {
    rig.controller.confirm(Set.of(confirmed)::contains, rig.now, rig.now);
    rig.run(20);
  }

  private String annotation(String name) {
    return rig.api.lease.at("/metadata/annotations").path("csihealth.github.io/" + name).asText();
  }

  private List<String> methods() {
    return rig.sent(LEASES).stream().map(sent -> sent.request().method()).toList();
  }

  @Test
  void theLeaseIsCreatedOnceAndThenUpdatedEveryTwentySeconds() {
    rig.run(59);
    assertThat(methods()).containsExactly("GET", "POST", "PUT", "PUT");
    assertThat(rig.sent(LEASES).get(1).request().body()).doesNotContain("resourceVersion");
    Heartbeat heartbeat = Heartbeat.parseList(rig.api.lease.toString()).get(0);
    assertThat(heartbeat.renewTime()).isEqualTo(T0.plusSeconds(40));
    assertThat(heartbeat.toString()).contains(SimulatedApi.DRIVER, "storage");
  }

  /** The names must never change, because RBAC rules list them. */
  @ParameterizedTest
  @CsvSource({
    "'',          volume-health-disk-example-com-ad03bab0",
    ",            volume-health-disk-example-com-82de0885",
    "tier=gold,   volume-health-disk-example-com-b785c5b5",
    "tier=silver, volume-health-disk-example-com-d4aa83a9"
  })
  void eachShardHasALeaseOfItsOwn(String shard, String leaseName) {
    rig.options.shard(shard);
    rig.restart();
    assertThat(rig.api.lease.at("/metadata/name").asText()).isEqualTo(leaseName);
    assertThat(Heartbeat.leaseName(SimulatedApi.DRIVER, shard)).isEqualTo(leaseName);
  }

  @Test
  void aPvcIsFreshSoonAfterTheFirstPollAndAfterAChange() {
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(1);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.FRESH);
    rig.api.patch("data", "{'metadata': {'labels': {'team': 'till'}}}");
    rig.run(5);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.FRESH);
  }

  @Test
  void anUnchangedPollOrAnUnboundPvcCausesNoExtraLeaseUpdate() {
    poll("data", "other");
    rig.sent.clear();
    rig.api.create("unbound");
    rig.api.patch("unbound", "{'status': {'phase': 'Pending'}}");
    rig.api.watch.remove();
    for (int i = 0; i < 4; i++) {
      rig.controller.confirm(volume -> true, rig.now);
      rig.run(5);
    }
    assertThat(methods()).containsExactly("PUT");
  }

  @Test
  void aVolumeThatIsCheckedAgainIsFreshWithinFiveSeconds() {
    poll("data", "other");
    rig.controller.reportFailure("data", rig.now);
    rig.run(1);
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(1);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.STALE);
    rig.run(4);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.FRESH);
  }

  @Test
  void aWithdrawalMakesPvcsStaleAtOnceButCannotOverwriteASuccessor() {
    poll("data", "other");
    ControllerRequest withdrawal = rig.controller.withdrawHeartbeat().orElseThrow();
    assertThat(rig.api.handle(withdrawal).status()).isEqualTo(200);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.STALE);
    ClaimHealthController predecessor = rig.controller;
    rig.restart();
    assertThat(rig.api.handle(predecessor.withdrawHeartbeat().orElseThrow()).status())
        .isEqualTo(409);
  }

  @Test
  void aHeartbeatThatWasNeverPublishedNeedsNoWithdrawal() {
    assertThat(rig.options.build().withdrawHeartbeat()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 409, 500})
  void aFailedUpdateIsLoggedAndTheLeaseIsReadAgainWithBackoff(int code) {
    for (int outage = 0; outage < 3; outage++) {
      rig.sent.clear();
      rig.now = rig.controller.nextWakeUp().orElseThrow();
      rig.fail(LEASES, SimulatedApi.status(code));
      rig.run(0);
      rig.heal();
      assertThat(methods()).containsExactly("PUT");
      rig.run(2);
      assertThat(methods()).containsExactly("PUT", "GET", "PUT");
    }
    assertThat(rig.warnings).singleElement().asString().contains("cannot publish the heartbeat");
  }

  @Test
  void aPollWithoutAStartCountsFromTheEndOfThePollBefore() {
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(60);
    assertThat(Instant.parse(annotation("poll-start"))).isBefore(T0);
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(20);
    assertThat(annotation("poll-start")).isEqualTo(T0.toString());
  }

  @Test
  void aVolumeIsUncheckedSinceItsFirstFailedPollAndListedForAnHourAfterItsLast() {
    poll("other");
    poll("other");
    assertThat(annotation("unchecked")).matches("\\w+:" + T0.getEpochSecond() + "-");
    poll("data", "other");
    poll("data", "other");
    assertThat(annotation("unchecked"))
        .matches("\\w+:%s-%s".formatted(T0.getEpochSecond(), T0.getEpochSecond() + 40));
    rig.now = T0.plusSeconds(40 + 3599);
    poll("data", "other");
    assertThat(annotation("unchecked")).isNotEmpty();
    poll("data", "other");
    assertThat(annotation("unchecked")).isEmpty();
  }

  @Test
  void aPvcThatWasCreatedDuringAPollIsNotUnchecked() {
    rig.run(20);
    rig.create("new");
    rig.controller.confirm(Set.of("data", "other")::contains, T0, rig.now);
    rig.run(20);
    assertThat(annotation("unchecked")).isEmpty();
  }

  @Test
  void theLeaseListsAtMost32UncheckedVolumes() {
    rig.reportMany(33, SLOW);
    poll("data", "other");
    assertThat(annotation("unchecked").split(" ")).hasSize(32);
  }

  @ParameterizedTest
  @CsvSource({"180, false", "181, true"})
  void aPeriodWithoutAWorkingVolumeIsRecordedIfItExceedsTwoIntervalsAndAMinute(
      int seconds, boolean counts) {
    poll("data");
    poll();
    assertThat(annotation("last-contact")).isEqualTo(T0.toString());
    rig.now = T0.plusSeconds(seconds);
    poll("data");
    assertThat(annotation("contact-restored"))
        .isEqualTo(counts ? T0.plusSeconds(seconds).toString() : "");
  }

  @Test
  void aDriverWithoutVolumesHasNoOutage() {
    rig.controller.observeAll(List.of(), List.of());
    rig.run(60);
    poll();
    assertThat(annotation("last-contact")).isEqualTo(T0.plusSeconds(60).toString());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void afterARestoreOfTheClusterTheHeartbeatCoversNoFutureVersions(boolean isPvcInTheBackup) {
    ObjectNode backup = rig.api.claims.get("other");
    rig.api.patch("other", "{'metadata': {'labels': {'team': 'till'}}}");
    poll("data", "other");
    if (isPvcInTheBackup) {
      rig.controller.observe(Claim.fromTree(backup));
    } else {
      rig.controller.forgetClaim(rig.api.claim("other").uid());
    }
    poll("data", "other");
    Claim newest = isPvcInTheBackup ? Claim.fromTree(backup) : rig.api.claim("data");
    assertThat(annotation("claims-up-to")).isEqualTo(newest.resourceVersion());
  }

  @Test
  void parseListOmitsOtherLeasesAndRejectsOtherJson() {
    String list = "{\"kind\": \"LeaseList\", \"items\": [{\"metadata\": {}}, %s]}";
    assertThat(Heartbeat.parseList(list.formatted(rig.api.lease))).hasSize(1);
    assertThatThrownBy(() -> Heartbeat.parseList("{}")).hasMessageEndingWith("list of Leases");
  }

  @Test
  void aFailedCallMakesItsPvcStaleWithinASecondOfTheLastWrite() {
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(1);
    rig.controller.reportFailure("data", rig.now);
    rig.run(1);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void failedCallsCostAtMostOneLeaseUpdatePerSecond() {
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(1);
    rig.controller.reportFailure("data", rig.now);
    assertThat(rig.controller.next(rig.now.plusMillis(999))).isEmpty();
    assertThat(rig.controller.next(rig.now.plusSeconds(1))).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"659, FRESH", "660, STALE"})
  void pvcsAreStaleOnceNoPollHasEndedForTwoIntervalsAndAMinute(int seconds, Freshness expected) {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    rig.restart();
    poll("data", "other");
    rig.now = T0.plusSeconds(seconds);
    rig.run(0);
    assertThat(rig.freshness("data")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"59, false", "60, true"})
  void aRenewalThatIsAMinuteInTheFutureCountsAsExpired(int secondsAhead, boolean isExpired) {
    Heartbeat heartbeat = Heartbeat.parseList(rig.api.lease.toString()).get(0);
    assertThat(heartbeat.isExpired(T0.minusSeconds(secondsAhead))).isEqualTo(isExpired);
  }

  @Test
  void aLeaseThatCannotBeReadIsNotCreatedAgain() {
    rig.fail(LEASES, SimulatedApi.status(500));
    rig.sent.clear();
    rig.restart();
    rig.run(5);
    assertThat(methods()).containsOnly("GET");
  }

  @Test
  void aLeaseIsCreatedAfterAGateways404Too() {
    rig.api.lease = null;
    rig.network =
        request -> request.method().equals("GET") ? Gateways.page(404) : rig.api.handle(request);
    rig.sent.clear();
    rig.restart();
    assertThat(methods()).containsExactly("GET", "POST");
  }

  @Test
  void aVolumeThatWorksIsNotUncheckedWhileItsWriteIsPending() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    rig.report("data", SLOW);
    poll("data", "other");
    assertThat(annotation("unchecked")).isEmpty();
  }

  @Test
  void theLeaseHasTheStartOfThePollAndNotItsEnd() {
    rig.run(30);
    rig.controller.confirm(volume -> true, T0.plusSeconds(5), rig.now);
    rig.run(20);
    assertThat(annotation("poll-start")).isEqualTo("2026-01-01T00:00:05Z");
  }

  @Test
  void aChangeOfAnotherPvcDoesNotDelayThatAPvcTurnsStale() {
    poll("data", "other");
    rig.now = rig.controller.nextWakeUp().orElseThrow();
    rig.run(0);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.FRESH);
    rig.controller.reportFailure("data", rig.now);
    rig.api.patch("other", "{'metadata': {'labels': {'team': 'till'}}}");
    rig.run(1);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void aPvcWithOneFailedCheckTurnsStaleWithinASecondWhenItsCallFails() {
    rig.report("data", withFailedCheck(SLOW));
    poll("data", "other");
    assertThat(rig.freshness("data")).isEqualTo(Freshness.FRESH);
    rig.now = rig.controller.nextWakeUp().orElseThrow();
    rig.run(0);
    rig.controller.reportFailure("data", rig.now);
    rig.run(1);
    assertThat(rig.freshness("data")).isEqualTo(Freshness.STALE);
  }

  @Test
  void theLatestPeriodWithoutAWorkingVolumeIsRecordedAndKept() {
    for (int seconds : List.of(0, 200, 400, 420)) {
      rig.now = T0.plusSeconds(seconds);
      poll("data");
    }
    assertThat(annotation("contact-restored")).isEqualTo("2026-01-01T00:06:40Z");
  }

  @Test
  void aLastContactInTheFutureCountsAsAPeriodWithoutAWorkingVolume() {
    rig.api
        .lease
        .withObject("/metadata/annotations")
        .put("csihealth.github.io/last-contact", "2026-01-01T01:00:00Z");
    rig.restart();
    poll("data");
    assertThat(annotation("contact-restored")).isEqualTo("2026-01-01T00:00:00Z");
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
    rig.run(60);
    VolumeHealthReport found = reportOf(status);
    rig.report("data", hasFailedCheck ? withFailedCheck(found) : found);
    poll("data");
    assertThat(annotation("last-contact")).isEqualTo(T0.plusSeconds(works ? 60 : 0).toString());
  }

  @Test
  void aVolumeThatIsUncheckedNowDisplacesOneThatWasCheckedAgain() {
    rig.reportMany(32, SLOW);
    poll("data", "other");
    rig.controller.confirm(volume -> !volume.equals("data"), rig.now, rig.now);
    rig.run(20);
    assertThat(annotation("unchecked").split(" "))
        .hasSize(32)
        .filteredOn(gap -> gap.endsWith("-"))
        .hasSize(1);
  }

  @Test
  void aFullLeaseKeepsTheVolumesThatAreUncheckedForLongest() {
    rig.reportMany(32, SLOW);
    poll("data", "other");
    poll();
    assertThat(annotation("unchecked").split(" "))
        .allMatch(gap -> gap.endsWith(":" + T0.getEpochSecond() + "-"));
  }
}
