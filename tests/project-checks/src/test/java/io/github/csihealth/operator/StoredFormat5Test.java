package io.github.csihealth.operator;

import static io.github.csihealth.compatibility.ShopObjects.DRIVER;
import static io.github.csihealth.compatibility.ShopObjects.claim;
import static io.github.csihealth.compatibility.ShopObjects.failedClaim;
import static io.github.csihealth.compatibility.ShopObjects.json;
import static io.github.csihealth.compatibility.ShopObjects.ofOtherVolume;
import static io.github.csihealth.compatibility.ShopObjects.volume;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.compatibility.ControllerFixture;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The heartbeat that commit a35eed71 stored is read and continued; {@link StoredReplacementTest}
 * has the rest of that format. Clusters hold this fixture, so never change it: add another for a
 * new format.
 */
class StoredFormat5Test {

  /** The Bloom filter that holds the PVC uid-2, in Base64. */
  private static final String EXCEPTIONS =
      "A".repeat(5745) + "I" + "A".repeat(440) + "g" + "A".repeat(1507) + "g=";

  /** Since 03:03:30 the polls of PVC uid-2 fail. Those of uid-3 did too, until 03:04:30. */
  private static final String HEARTBEAT =
      """
      {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
       "metadata": {"namespace": "storage", "name": "volume-health-disk-csi-example-com-de4ed280",
         "labels": {"csihealth.github.io/heartbeat": "true"},
         "annotations": {"csihealth.github.io/driver": "disk.csi.example.com",
           "csihealth.github.io/claims-up-to": "1005", "csihealth.github.io/claims-except": "%s",
           "csihealth.github.io/last-contact": "2026-01-02T03:04:30Z",
           "csihealth.github.io/poll-start": "2026-01-02T03:04:28Z",
           "csihealth.github.io/unchecked": "06af10fb:1767323010- a1640dce:1767323010-1767323070"}},
       "spec": {"renewTime": "2026-01-02T03:04:30.000000Z", "leaseDurationSeconds": 60}}
      """
          .formatted(EXCEPTIONS);

  private static final String POD =
      """
      {"metadata": {"namespace": "shop", "name": "db", "uid": "pod-1", "creationTimestamp": "2026-01-01T00:00:00Z"},
       "spec": {"nodeName": "node-1", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
       "status": {"phase": "Running"}}
      """;

  @AutoClose private final ControllerFixture fixture = new ControllerFixture();
  private final InMemoryApiServer server = fixture.server();

  @ParameterizedTest
  @CsvSource({"uid-1, FRESH", "uid-2, STALE", "uid-3, FRESH"})
  void onlyThePvcWhosePollsStillFailIsStale(String uid, Freshness expected) {
    Claim claim = Claim.parse(claim(uid, "1005"));
    PersistentVolume volume = PersistentVolume.parse(volume(uid));

    assertThat(
            Freshness.of(
                claim, volume, Heartbeat.parseList(HEARTBEAT), Set.of("storage"), fixture.now()))
        .isEqualTo(expected);
  }

  /**
   * The stored poll began at 03:04:28. A wait for the next heartbeat means that this poll has
   * counted, and a wait for the next poll that it has not.
   */
  @ParameterizedTest
  @CsvSource({
    "2026-01-02T03:04:28Z, Waiting for the next heartbeat",
    "2026-01-02T03:04:29Z, Waiting for the next poll"
  })
  void aPollConfirmsAFailureThatWasDueWhenItBegan(Instant due, String message) {
    Duration minAge = Duration.ofMinutes(5);
    Instant start = due.minus(minAge);
    var view = new ClusterView(Set.of("storage"), Duration.ZERO);
    view.observe(Resource.VOLUMES, json(volume("uid-1")), start);
    view.listEnded(Resource.VOLUMES, /* namespace= */ "", start);
    view.observe(Resource.CLAIMS, json(failedClaim("1005", start)), start);
    view.listEnded(Resource.CLAIMS, /* namespace= */ "", start);
    ClusterSnapshot snapshot =
        ClusterSnapshot.EMPTY
            .with(Resource.HEARTBEATS, List.of(json(HEARTBEAT)))
            .with(Resource.PODS, List.of(json(POD)))
            .with(Resource.STATEFUL_SETS, List.of())
            .with(Resource.DISRUPTION_BUDGETS, List.of());
    var policy = ReplacementPolicy.after(minAge, Set.of(INACCESSIBLE)).allowingOnlyCopy();

    Decision decision = view.checkReplacement("shop", "orders", policy, snapshot, fixture.now());

    assertThat(decision.message()).startsWith(message);
  }

  @Test
  void theUncheckedVolumesKeepTheirTimesAcrossAnUpgrade() {
    server.create(HEARTBEAT);
    var controller =
        fixture.startWithPvc(
            ClaimHealthController.builder(DRIVER).heartbeat("storage", Duration.ofSeconds(30)));
    controller.observe(Claim.parse(server.create(ofOtherVolume(claim("uid-2", "")))));
    controller.observe(PersistentVolume.parse(server.create(ofOtherVolume(volume("uid-2")))));
    Instant pollStart = Instant.parse("2026-01-02T03:04:36Z");
    fixture.advance(Duration.ofSeconds(2));
    controller.report("vol-1", VolumeHealthReport.HEALTHY, fixture.now());
    controller.confirm("vol-1"::equals, pollStart, fixture.now());
    fixture.sendAfter(Duration.ofSeconds(5), controller);

    assertThat(server.list("leases")).hasSize(1);
    JsonNode stored = json(server.list("leases").get(0)).at("/metadata/annotations");
    assertThat(stored.path("csihealth.github.io/poll-start").asText())
        .isEqualTo("2026-01-02T03:04:36Z");
    assertThat(stored.path("csihealth.github.io/unchecked").asText())
        .isEqualTo("06af10fb:1767323010- a1640dce:1767323010-1767323070");
  }
}
