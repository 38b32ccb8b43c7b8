package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.reconcile.Freshness.FRESH;
import static io.github.csihealth.reconcile.Freshness.NO_HEARTBEAT;
import static io.github.csihealth.reconcile.Freshness.STALE;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.reportOf;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.Pvcs.vsphere;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FreshnessTest {
  private final ControllerRig rig = new ControllerRig("data", "other");

  @BeforeEach
  void makeBothPvcsFresh() {
    startWithHeartbeat(rig);
    confirmAFault(rig);
  }

  private static void startWithHeartbeat(ControllerRig rig) {
    rig.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    rig.restart();
  }

  private static void confirmAFault(ControllerRig rig) {
    rig.report("data", OFFLINE);
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(10);
  }

  private void assertOnlyDataIsStaleASecondLater() {
    rig.run(1);
    assertThat(rig.freshness("data")).isEqualTo(STALE);
    assertThat(rig.freshness("other")).isEqualTo(FRESH);
  }

  @Test
  void aPvcIsFreshOnlyAfterAHeartbeatAndAPoll() {
    var unstarted = new ControllerRig("data", "other");
    assertThat(unstarted.freshness("data")).isEqualTo(NO_HEARTBEAT);
    startWithHeartbeat(unstarted);
    assertThat(unstarted.freshness("data")).isEqualTo(STALE);
    confirmAFault(unstarted);
    assertThat(unstarted.freshness("data")).isEqualTo(FRESH);
  }

  /** A poll may take two intervals and a minute, which is 660 seconds. */
  @Test
  void aHungPollMakesHealthStale() {
    rig.run(600);
    assertThat(rig.freshness("data")).isEqualTo(FRESH);
    rig.run(80);
    assertThat(rig.freshness("data")).isEqualTo(STALE);
  }

  @Test
  void aVolumeThatAPollDidNotConfirmIsStale() {
    rig.controller.confirm("other"::equals, rig.now);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aFailedCallMakesItsPvcStaleBeforeThePollEnds() {
    rig.controller.reportFailure("data", rig.now);
    assertOnlyDataIsStaleASecondLater();
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(10);
    assertThat(rig.freshness("data")).isEqualTo(FRESH);
  }

  @Test
  void anUnknownReportMakesItsPvcStale() {
    rig.report("data", UNRECOGNIZED);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aRejectedRecoveryMakesItsPvcStale() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    rig.report("data", HEALTHY);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aDeselectedPvcIsStale() {
    rig.controller.forgetClaim(rig.api.claim("data").uid());
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aChangeThatTheControllerHasNotSeenMakesThePvcStale() {
    rig.isWatching = false;
    rig.api.stripHealth("data");
    rig.run(60);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aTenantCannotForgeAHeartbeat() {
    rig.now = rig.now.plusSeconds(600);
    ObjectNode forged = rig.api.lease.deepCopy();
    forged.withObject("/metadata").put("namespace", "shop");
    forged.withObject("/spec").put("renewTime", rig.now.toString());
    assertThat(freshnessTrusting(Set.of("shop"), forged)).isEqualTo(FRESH);
    for (Set<String> trusted : List.of(Set.of("storage"), Set.<String>of())) {
      assertThat(freshnessTrusting(trusted, forged)).isEqualTo(NO_HEARTBEAT);
      assertThat(freshnessTrusting(trusted, forged, rig.api.lease)).isEqualTo(STALE);
    }
  }

  private Freshness freshnessTrusting(Set<String> trusted, JsonNode... leases) {
    return Freshness.of(
        rig.api.claim("data"),
        rig.api.volume("data"),
        Heartbeat.parseList("{\"items\": " + List.of(leases) + "}"),
        trusted,
        rig.now);
  }

  @Test
  @Tag("exhaustive")
  void theSizeAndRateOfHeartbeatsAreBoundedForThousandsOfPvcs() {
    rig.reportMany(3000, HEALTHY);
    rig.run(10);
    rig.sent.clear();
    rig.run(60);
    assertThat(rig.sent)
        .as("one renewal in 20 seconds")
        .hasSize(3)
        .allMatch(sent -> sent.request().body().length() < 12_000);
    assertThat(rig.freshness("data")).isEqualTo(FRESH);
    assertThat(rig.freshness("many-7")).isEqualTo(STALE);
  }

  @Test
  void missingRbacIsOnlyAWarning() {
    rig.fail(LEASES, SimulatedApi.status(403));
    rig.report("other", SLOW);
    rig.run(300);
    assertThat(rig.stored("other").conditions()).isEqualTo(SLOW.conditions());
    assertThat(rig.warnings)
        .singleElement()
        .asString()
        .contains("get, create and update on leases");
  }

  @ParameterizedTest
  @ValueSource(strings = {"?", "A", "=", "====", "AA==AA", "AAAA===", "AA A", "AAA\u20ac", "AA-_"})
  void aDamagedHeartbeatMakesHealthStale(String filter) {
    rig.api
        .lease
        .withObject("/metadata/annotations")
        .put("csihealth.github.io/claims-except", filter);
    assertThat(rig.freshness("data")).isEqualTo(STALE);
  }

  @Test
  void anErrorResponseIsRejectedAsAListOfLeases() {
    assertThatThrownBy(() -> Heartbeat.parseList("{\"kind\": \"Status\", \"metadata\": {}}"))
        .hasMessageContaining("not a Status");
  }

  @Test
  void absenceFromAListDoesNotConfirmAFault() {
    rig.controller.report(Map.of(), rig.now);
    rig.controller.confirm(volume -> true, rig.now);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aPvcWithAnOutdatedUnknownIsStale() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    rig.report("data", HEALTHY);
    rig.api.patch(
        "data",
        "{'status': {'healthStatus': {'healthConditions': [{'status': 'Unknown', 'reason': 'New'}]}}}");
    rig.run(30);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aPvcIsFreshOnlyWithTheHeartbeatOfItsDriverAndItsOwnPv() {
    ObjectNode foreign = rig.api.lease.deepCopy();
    foreign.withObject("/metadata/annotations").put("csihealth.github.io/driver", "another");
    assertThat(freshnessTrusting(Set.of("storage"), foreign)).isEqualTo(NO_HEARTBEAT);
    assertThat(freshnessOf(rig.api.claim("data"), rig.api.volume("other"))).isEqualTo(STALE);
  }

  @Test
  void aPvcWithoutAVersionOrWithVsphereHealthIsNotCovered() {
    ObjectNode json = rig.api.claims.get("data").deepCopy();
    json.withObject("/metadata").remove("resourceVersion");
    Claim ofVsphere = vsphere("a0", "inaccessible", /* since= */ 0);
    var volume =
        new PersistentVolume(
            "pv",
            SimulatedApi.DRIVER,
            "",
            "a0",
            /* isBound= */ true,
            Set.of(),
            VolumeMode.FILESYSTEM);
    assertThat(freshnessOf(Claim.fromTree(json), rig.api.volume("data"))).isEqualTo(STALE);
    assertThat(freshnessOf(ofVsphere, volume)).isEqualTo(NO_HEARTBEAT);
  }

  @Test
  void aHeartbeatExpiresExactlyAMinuteAfterItsRenewal() {
    Heartbeat heartbeat = Heartbeat.parseList(rig.api.lease.toString()).get(0);
    rig.now = heartbeat.renewTime().plusMillis(59_999);
    assertThat(rig.freshness("data")).isEqualTo(FRESH);
    rig.now = heartbeat.renewTime().plusSeconds(60);
    assertThat(rig.freshness("data")).isEqualTo(STALE);
  }

  private Freshness freshnessOf(Claim claim, PersistentVolume volume) {
    return Freshness.of(
        claim, volume, Heartbeat.parseList(rig.api.lease.toString()), Set.of("storage"), rig.now);
  }

  @Test
  void oneTrustedNamespaceIsEnoughToMakeAPvcFresh() {
    ObjectNode expired = rig.api.lease.deepCopy();
    expired.withObject("/metadata").put("namespace", "former");
    rig.run(60);
    assertThat(freshnessTrusting(Set.of("storage", "former"), expired, rig.api.lease))
        .isEqualTo(FRESH);
    assertThat(freshnessTrusting(Set.of("storage", "former"), rig.api.lease, expired))
        .isEqualTo(FRESH);
  }

  @ParameterizedTest
  @CsvSource({
    // stored, found, expected
    "DEGRADED, DEGRADED, FRESH",
    "INACCESSIBLE, DEGRADED, STALE",
    "DATA_LOSS, DEGRADED, STALE",
    "INACCESSIBLE, DATA_LOSS, FRESH",
    "DATA_LOSS, INACCESSIBLE, FRESH"
  })
  void withAFailedCheckAPvcIsFreshUnlessItIsUnusableAndOnlyDegradedIsFound(
      VolumeHealthStatusType stored, VolumeHealthStatusType found, Freshness expected) {
    rig.report("data", reportOf(stored));
    rig.run(10);
    rig.report("data", VolumeHealthReport.combine(List.of(reportOf(found), UNRECOGNIZED)));
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(10);
    assertThat(rig.freshness("data")).isEqualTo(expected);
  }

  @Test
  void aFaultThatHasYetToBeWrittenMakesItsPvcStale() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    rig.report("other", SLOW);
    rig.run(1);
    assertThat(rig.freshness("other")).isEqualTo(STALE);
  }

  @Test
  void aPvcIsStaleUntilTheTimeOfARepeatedFailureIsWritten() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    rig.report("data", HEALTHY);
    rig.run(10);
    rig.report("data", OFFLINE);
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(10);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aWriteThatTheWatchHasNotShownMakesNoOldCopyFresh() {
    Claim old = rig.api.claim("data");
    rig.isWatching = false;
    rig.report("data", SLOW);
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(10);
    assertThat(freshnessOf(old, rig.api.volume("data"))).isEqualTo(STALE);
  }
}
