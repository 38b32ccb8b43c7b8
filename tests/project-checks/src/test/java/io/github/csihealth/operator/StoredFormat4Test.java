package io.github.csihealth.operator;

import static io.github.csihealth.compatibility.ControllerFixture.WARNING_RENEWAL;
import static io.github.csihealth.compatibility.ShopObjects.DRIVER;
import static io.github.csihealth.compatibility.ShopObjects.STORED_AT;
import static io.github.csihealth.compatibility.ShopObjects.claim;
import static io.github.csihealth.compatibility.ShopObjects.failedClaim;
import static io.github.csihealth.compatibility.ShopObjects.json;
import static io.github.csihealth.compatibility.ShopObjects.ofOtherVolume;
import static io.github.csihealth.compatibility.ShopObjects.volume;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.compatibility.ControllerFixture;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.AnnouncedHealth;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.NodeHealthController;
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
 * The controllers continue what was stored in format 4 (commit e6417b22). Clusters hold these
 * fixtures, so never change one: add another for a new format.
 */
class StoredFormat4Test {

  private static final String HEARTBEAT =
      """
      {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
       "metadata": {"namespace": "storage", "name": "volume-health-disk-csi-example-com-de4ed280",
         "labels": {"csihealth.github.io/heartbeat": "true"},
         "annotations": {"csihealth.github.io/driver": "disk.csi.example.com",
           "csihealth.github.io/claims-up-to": "1006", "csihealth.github.io/claims-except": "",
           "csihealth.github.io/last-contact": "2026-01-02T03:04:30Z",
           "csihealth.github.io/contact-restored": "2026-01-02T03:04:05Z"}},
       "spec": {"renewTime": "2026-01-02T03:04:30.000000Z", "leaseDurationSeconds": 60}}
      """;

  private static final String NODE_EVENT =
      """
      {"apiVersion": "v1", "kind": "Event", "type": "Warning", "reason": "StorageHealthAbnormal",
       "metadata": {"namespace": "default", "name": "node-1.53552d66254ce5fd"},
       "message": "The storage backend of driver disk.csi.example.com has \
      StorageUnreachable/ArrayDown: no path, StorageDegraded/PoolSlow",
       "count": 1, "firstTimestamp": "2026-01-02T03:04:05Z", "lastTimestamp": "2026-01-02T03:04:05Z",
       "source": {"component": "health-monitor-node"},
       "involvedObject": {"apiVersion": "v1", "kind": "Node", "namespace": "", "name": "node-1",
         "uid": "node-1", "fieldPath": "drivers{disk.csi.example.com}"}}
      """;

  /** The driver's message reads like a second condition, so an annotation lists the real ones. */
  private static final String AMBIGUOUS_EVENT =
      """
      {"apiVersion": "v1", "kind": "Event", "type": "Warning", "reason": "StorageHealthAbnormal",
       "metadata": {"namespace": "default", "name": "node-2.99c4c769e5a5d593",
         "annotations": {"csihealth.github.io/conditions": "StorageUnreachable/ArrayDown"}},
       "message": "The storage backend of driver disk.csi.example.com has \
      StorageUnreachable/ArrayDown: was OK, StorageDegraded/Phantom",
       "count": 1, "firstTimestamp": "2026-01-02T03:04:05Z", "lastTimestamp": "2026-01-02T03:04:05Z",
       "source": {"component": "health-monitor-node"},
       "involvedObject": {"apiVersion": "v1", "kind": "Node", "namespace": "", "name": "node-2",
         "uid": "node-2", "fieldPath": "drivers{disk.csi.example.com}"}}
      """;

  private static final StorageHealthReport BACKEND_REPORT =
      StorageHealthReport.of(
          new StorageHealthCondition(STORAGE_UNREACHABLE, "ArrayDown", "no path"),
          new StorageHealthCondition(STORAGE_DEGRADED, "PoolSlow", ""));

  @AutoClose private final ControllerFixture fixture = new ControllerFixture();
  private final InMemoryApiServer server = fixture.server();

  @Test
  void aReplacementWaitsForTheSettleTimeAfterTheContactWasRestored() {
    Duration settleTime = Duration.ofMinutes(10);
    Decision decision =
        viewOfAnOldFailure(settleTime)
            .checkReplacement(
                "shop",
                "orders",
                ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE)),
                ClusterSnapshot.EMPTY.with(Resource.HEARTBEATS, List.of(json(HEARTBEAT))),
                fixture.now());

    assertThat(decision.reason()).isEqualTo(Decision.Reason.SETTLING);
    assertThat(decision.checkAgain())
        .hasValue(Duration.between(fixture.now(), STORED_AT.plus(settleTime)));
  }

  /** For an hour, one PVC has been failed and another healthy. */
  private ClusterView viewOfAnOldFailure(Duration settleTime) {
    Instant start = fixture.now().minus(Duration.ofHours(1));
    var view = new ClusterView(Set.of("storage"), settleTime);
    view.observe(Resource.VOLUMES, json(volume("uid-1")), start);
    view.observe(Resource.VOLUMES, json(ofOtherVolume(volume("uid-2"))), start);
    view.listEnded(Resource.VOLUMES, /* namespace= */ "", start);
    view.observe(Resource.CLAIMS, json(failedClaim("1006", start)), start);
    view.observe(Resource.CLAIMS, json(ofOtherVolume(claim("uid-2", "1003"))), start);
    view.listEnded(Resource.CLAIMS, /* namespace= */ "", start);
    return view;
  }

  /** The upgrade begins at 03:04:35, and the new controller polls when it ends. */
  @ParameterizedTest
  @CsvSource({
    // duration of the upgrade, expected last-contact, expected contact-restored
    "PT1M, 2026-01-02T03:05:35Z, 2026-01-02T03:04:05Z",
    "PT1H, 2026-01-02T04:04:35Z, 2026-01-02T04:04:35Z"
  })
  void theContactTimesAreContinuedAndALongUpgradeIsAGap(
      Duration upgrade, String lastContact, String restored) {
    server.create(HEARTBEAT);
    fixture.advance(upgrade);
    var controller =
        fixture.startWithPvc(
            ClaimHealthController.builder(DRIVER).heartbeat("storage", Duration.ofSeconds(30)));
    controller.report("vol-1", VolumeHealthReport.HEALTHY, fixture.now());
    controller.confirm(handle -> true, fixture.now(), fixture.now());
    fixture.sendAfter(Duration.ofSeconds(5), controller);

    assertThat(server.list("leases")).hasSize(1);
    JsonNode stored = json(server.list("leases").get(0)).at("/metadata/annotations");
    assertThat(stored.path("csihealth.github.io/last-contact").asText()).isEqualTo(lastContact);
    assertThat(stored.path("csihealth.github.io/contact-restored").asText()).isEqualTo(restored);
  }

  @Test
  void eventsOnNodesAreRead() {
    AnnouncedHealth announced = AnnouncedHealth.fromEvent(json(NODE_EVENT)).orElseThrow();
    assertThat(announced.subject())
        .isEqualTo(
            new AnnouncedHealth.Subject(
                "Node",
                /* namespace= */ "default",
                /* name= */ "node-1",
                /* uid= */ "node-1",
                /* volume= */ DRIVER,
                /* source= */ "health-monitor-node"));
    // AnnouncedHealth gives StorageUnreachable as INACCESSIBLE, and StorageDegraded as DEGRADED.
    assertThat(announced.conditions())
        .containsExactly(
            new VolumeHealthCondition(INACCESSIBLE, "ArrayDown", "no path"),
            new VolumeHealthCondition(DEGRADED, "PoolSlow", ""));
    assertThat(announced.lastSeen()).isEqualTo(STORED_AT);

    assertThat(AnnouncedHealth.fromEvent(json(AMBIGUOUS_EVENT)).orElseThrow().conditions())
        .containsExactly(
            new VolumeHealthCondition(
                INACCESSIBLE, "ArrayDown", "was OK, StorageDegraded/Phantom"));
  }

  @Test
  void aWarningOnANodeIsRenewedAndNotRepeated() {
    NodeHealthController controller = startAgentAfterUpgrade(BACKEND_REPORT);
    assertThat(fixture.writes()).isEmpty();

    fixture.sendAfter(WARNING_RENEWAL, controller);
    assertThat(fixture.eventCounts()).containsExactly("StorageHealthAbnormal 2");
  }

  @Test
  void aBackendThatRecoversDuringTheUpgradeIsAnnounced() {
    startAgentAfterUpgrade(StorageHealthReport.HEALTHY);
    assertThat(fixture.eventCounts())
        .containsExactlyInAnyOrder("StorageHealthAbnormal 1", "StorageHealthRecovered 1");
  }

  private NodeHealthController startAgentAfterUpgrade(StorageHealthReport report) {
    server.create(NODE_EVENT);
    var controller = NodeHealthController.builder("node-1").storageEvents(true).build();
    controller.loadEventHistory();
    controller.reportStorage(DRIVER, report, fixture.now());
    fixture.sendAfter(Duration.ZERO, controller); // Begins with the request for the Event history.
    fixture.sendAfter(Duration.ofMinutes(1), controller); // Sends any write that is due later.
    return controller;
  }
}
