package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.Freshness.FRESH;
import static io.github.csihealth.reconcile.Freshness.NO_HEARTBEAT;
import static io.github.csihealth.reconcile.Freshness.STALE;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.reportOf;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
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
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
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

/**
 * Whether a reader may trust the health that a PVC stores. A PVC is <em>fresh</em> if the
 * controller's heartbeat Lease covers it. For that, the last poll must have checked its volume, and
 * the PVC must store the result. {@code confirm} ends a poll, and says which volumes it has
 * checked.
 *
 * <p>Each test starts with two fresh PVCs: data stores the condition Inaccessible, and other is
 * healthy. The controller renews the Lease every 20 seconds, and within a second if it must stop
 * covering a PVC.
 */
class FreshnessTest {
  /**
   * The Lease holds the PVCs that it does not cover in a Bloom filter. That filter takes 11,000
   * characters, however many PVCs there are.
   */
  private static final int MAX_LEASE_LENGTH = 12_000;

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data", "other");

  @BeforeEach
  void makeBothPvcsFresh() {
    startWithHeartbeat(fixture);
    failDataAndConfirmAllVolumes(fixture);
  }

  private static void startWithHeartbeat(ClaimControllerFixture fixture) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.restart();
  }

  private static void failDataAndConfirmAllVolumes(ClaimControllerFixture fixture) {
    fixture.report("data", OFFLINE);
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(10);
  }

  private void assertOnlyDataIsStaleASecondLater() {
    fixture.runSeconds(1);
    assertThat(fixture.freshness("data")).isEqualTo(STALE);
    assertThat(fixture.freshness("other")).isEqualTo(FRESH);
  }

  @Test
  void aPvcIsFreshOnlyAfterAHeartbeatAndAPoll() {
    var unstarted = new ClaimControllerFixture("data", "other");
    assertThat(unstarted.freshness("data")).isEqualTo(NO_HEARTBEAT);
    startWithHeartbeat(unstarted);
    assertThat(unstarted.freshness("data")).isEqualTo(STALE);
    failDataAndConfirmAllVolumes(unstarted);
    assertThat(unstarted.freshness("data")).isEqualTo(FRESH);
  }

  /** The heartbeat covers PVCs for 660 seconds after a poll: two poll intervals and a minute. */
  @Test
  void aHungPollMakesHealthStale() {
    fixture.runSeconds(600);
    assertThat(fixture.freshness("data")).isEqualTo(FRESH);
    fixture.runSeconds(80);
    assertThat(fixture.freshness("data")).isEqualTo(STALE);
  }

  @Test
  void aVolumeThatAPollDidNotConfirmIsStale() {
    fixture.controller().confirm("other"::equals, fixture.now(), fixture.now());
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aFailedCallMakesItsPvcStaleBeforeThePollEnds() {
    fixture.controller().reportFailure("data", fixture.now());
    assertOnlyDataIsStaleASecondLater();
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(10);
    assertThat(fixture.freshness("data")).isEqualTo(FRESH);
  }

  @Test
  void anUnknownReportMakesItsPvcStale() {
    fixture.report("data", UNRECOGNIZED);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aRejectedRecoveryMakesItsPvcStale() {
    fixture.respondTo(PATCHES, FakeApiServer.status(422));
    fixture.report("data", HEALTHY);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aDeselectedPvcIsStale() {
    fixture.controller().forgetClaim(fixture.api.claim("data").uid());
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aChangeThatTheControllerHasNotSeenMakesThePvcStale() {
    fixture.pauseWatch();
    fixture.api.stripHealth("data");
    // The change makes the PVC stale at once. The next renewals must not make it fresh again.
    fixture.runSeconds(60);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aTenantCannotForgeAHeartbeat() {
    fixture.skipSeconds(600); // The controller does not run, so its own Lease expires.
    ObjectNode forged = fixture.api.lease().copy();
    forged.withObject("/metadata").put("namespace", "shop");
    forged.withObject("/spec").put("renewTime", fixture.now().toString());
    assertThat(freshnessTrusting(Set.of("shop"), forged)).isEqualTo(FRESH);
    // If only storage is trusted, the forged Lease is ignored. If no namespace is trusted, any
    // Lease can make the PVC stale, but none can make it fresh. So in both cases the forged Lease
    // alone counts as no heartbeat, and the expired real one makes the PVC stale.
    for (Set<String> trusted : List.of(Set.of("storage"), Set.<String>of())) {
      assertThat(freshnessTrusting(trusted, forged)).isEqualTo(NO_HEARTBEAT);
      assertThat(freshnessTrusting(trusted, forged, fixture.api.lease().copy())).isEqualTo(STALE);
    }
  }

  private Freshness freshnessTrusting(Set<String> trusted, JsonNode... leases) {
    return Freshness.of(
        fixture.api.claim("data"),
        fixture.api.volume("data"),
        Heartbeat.parseList("{\"items\": " + List.of(leases) + "}"),
        trusted,
        fixture.now());
  }

  @Test
  @Tag("exhaustive")
  void theSizeAndRateOfHeartbeatsAreBoundedForThousandsOfPvcs() {
    fixture.createAndReportMany(3000, HEALTHY);
    fixture.runSeconds(10);
    fixture.clearSent();
    fixture.runSeconds(60);
    assertThat(fixture.sent())
        .as("one renewal in 20 seconds")
        .hasSize(60 / 20)
        .allMatch(sent -> sent.request().body().length() < MAX_LEASE_LENGTH);
    assertThat(fixture.freshness("data")).isEqualTo(FRESH);
    assertThat(fixture.freshness("many-7")).as("no poll has confirmed it").isEqualTo(STALE);
  }

  @Test
  void missingRbacIsOnlyAWarning() {
    fixture.respondTo(LEASES, FakeApiServer.status(403));
    fixture.report("other", SLOW);
    fixture.runSeconds(300);
    assertThat(fixture.stored("other").conditions()).isEqualTo(SLOW.faults());
    assertThat(fixture.onlyWarning()).contains("get, create and update on leases");
  }

  /** The annotation is a Bloom filter in Base64, and none of these is canonical Base64. */
  @ParameterizedTest
  @ValueSource(strings = {"?", "A", "=", "====", "AA==AA", "AAAA===", "AA A", "AAA\u20ac", "AA-_"})
  void aDamagedHeartbeatMakesHealthStale(String filter) {
    fixture.api.lease().forgeAnnotation("csihealth.github.io/claims-except", filter);
    assertThat(fixture.freshness("data")).isEqualTo(STALE);
  }

  @Test
  void anErrorResponseIsRejectedAsAListOfLeases() {
    assertThatThrownBy(() -> Heartbeat.parseList("{\"kind\": \"Status\", \"metadata\": {}}"))
        .hasMessageContaining("not a Status");
  }

  /** The driver's list omits both volumes. That confirms only the PVC that is stored as healthy. */
  @Test
  void absenceFromAListDoesNotConfirmAFault() {
    fixture.controller().report(Map.of(), fixture.now());
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    assertOnlyDataIsStaleASecondLater();
  }

  /**
   * The driver reports that the volume is healthy, and another writer replaces the stored fault
   * with Unknown. Now neither the report nor the PVC has a fault, so the PVC could pass for fresh.
   * But the Unknown is outdated, and the patch that would remove it is rejected.
   */
  @Test
  void aPvcWithAnOutdatedUnknownIsStale() {
    fixture.respondTo(PATCHES, FakeApiServer.status(422));
    fixture.report("data", HEALTHY);
    fixture.api.patch(
        "data",
        "{'status': {'healthStatus': {'healthConditions': [{'status': 'Unknown', 'reason': 'New'}]}}}");
    // Any change makes a PVC stale until the next renewal of the Lease, so wait for that.
    fixture.runSeconds(30);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aPvcIsFreshOnlyWithTheHeartbeatOfItsDriverAndItsOwnPv() {
    ObjectNode foreign = fixture.api.lease().copy();
    foreign.withObject("/metadata/annotations").put("csihealth.github.io/driver", "another");
    assertThat(freshnessTrusting(Set.of("storage"), foreign)).isEqualTo(NO_HEARTBEAT);
    assertThat(freshnessOf(fixture.api.claim("data"), fixture.api.volume("other")))
        .isEqualTo(STALE);
  }

  @Test
  void aPvcWithoutAVersionOrWithVsphereHealthIsNotCovered() {
    ObjectNode json = fixture.api.claimJson("data");
    json.withObject("/metadata").remove("resourceVersion");
    Claim ofVsphere = vsphere("a0", "inaccessible", /* since= */ 0);
    var volume =
        new PersistentVolume(
            "pv",
            FakeApiServer.DRIVER,
            "",
            "a0",
            /* isBound= */ true,
            Set.of(),
            VolumeMode.FILESYSTEM);
    assertThat(freshnessOf(Claim.fromTree(json), fixture.api.volume("data"))).isEqualTo(STALE);
    assertThat(freshnessOf(ofVsphere, volume)).isEqualTo(NO_HEARTBEAT);
  }

  @Test
  void aHeartbeatExpiresExactlyAMinuteAfterItsRenewal() {
    Heartbeat heartbeat = fixture.api.lease().heartbeats().get(0);
    fixture.setClock(heartbeat.renewTime().plusMillis(59_999));
    assertThat(fixture.freshness("data")).isEqualTo(FRESH);
    fixture.setClock(heartbeat.renewTime().plusSeconds(60));
    assertThat(fixture.freshness("data")).isEqualTo(STALE);
  }

  private Freshness freshnessOf(Claim claim, PersistentVolume volume) {
    return Freshness.of(
        claim, volume, fixture.api.lease().heartbeats(), Set.of("storage"), fixture.now());
  }

  @Test
  void oneTrustedNamespaceIsEnoughToMakeAPvcFresh() {
    ObjectNode expired = fixture.api.lease().copy();
    expired.withObject("/metadata").put("namespace", "former");
    fixture.runSeconds(60); // The copy expires, while the controller renews its own Lease.
    assertThat(freshnessTrusting(Set.of("storage", "former"), expired, fixture.api.lease().copy()))
        .isEqualTo(FRESH);
    assertThat(freshnessTrusting(Set.of("storage", "former"), fixture.api.lease().copy(), expired))
        .isEqualTo(FRESH);
  }

  /**
   * One of two checks has an unknown result, so the report clears no stored condition. If the other
   * check finds only Degraded, a stored Inaccessible or DataLoss may be outdated.
   */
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
    fixture.report("data", reportOf(stored));
    fixture.runSeconds(10);
    fixture.report("data", VolumeHealthReport.combine(List.of(reportOf(found), UNRECOGNIZED)));
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(10);
    assertThat(fixture.freshness("data")).isEqualTo(expected);
  }

  @Test
  void aFaultThatHasYetToBeWrittenMakesItsPvcStale() {
    fixture.respondTo(PATCHES, FakeApiServer.status(422));
    fixture.report("other", SLOW);
    fixture.runSeconds(1);
    assertThat(fixture.freshness("other")).isEqualTo(STALE);
  }

  /**
   * The volume recovers and fails again while patches are rejected. So the PVC has the right
   * condition, but the transition time of the first failure.
   */
  @Test
  void aPvcIsStaleUntilTheTimeOfARepeatedFailureIsWritten() {
    fixture.respondTo(PATCHES, FakeApiServer.status(422));
    fixture.report("data", HEALTHY);
    fixture.runSeconds(10);
    fixture.report("data", OFFLINE);
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(10);
    assertOnlyDataIsStaleASecondLater();
  }

  @Test
  void aWriteThatTheWatchHasNotShownMakesNoOldCopyFresh() {
    Claim old = fixture.api.claim("data");
    fixture.pauseWatch();
    fixture.report("data", SLOW);
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(10);
    assertThat(freshnessOf(old, fixture.api.volume("data"))).isEqualTo(STALE);
  }
}
