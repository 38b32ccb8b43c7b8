package io.github.csihealth.compatibility;

import static io.github.csihealth.compatibility.ControllerFixture.WARNING_RENEWAL;
import static io.github.csihealth.compatibility.ShopObjects.DRIVER;
import static io.github.csihealth.compatibility.ShopObjects.STORED_AT;
import static io.github.csihealth.compatibility.ShopObjects.claim;
import static io.github.csihealth.compatibility.ShopObjects.json;
import static io.github.csihealth.compatibility.ShopObjects.volume;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.AnnouncedHealth;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * The controllers continue what commit 0b0a909 stored. Clusters hold these fixtures, so never
 * change one: add another for a new format.
 */
class StoredFormat3Test {

  /**
   * It vouches for the PVCs up to version 1006, except for the healthy one with UID uid-2. The long
   * string is the Bloom filter of the exceptions, in Base64.
   */
  private static final String HEARTBEAT =
      """
      {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
       "metadata": {"namespace": "storage", "name": "volume-health-disk-csi-example-com-de4ed280",
         "labels": {"csihealth.github.io/heartbeat": "true"},
         "annotations": {"csihealth.github.io/driver": "disk.csi.example.com",
           "csihealth.github.io/claims-up-to": "1006", "csihealth.github.io/claims-except": "%s"}},
       "spec": {"renewTime": "2026-01-02T03:04:11.000000Z", "leaseDurationSeconds": 60}}
      """
          .formatted("A".repeat(5745) + "I" + "A".repeat(440) + "g" + "A".repeat(1507) + "g=");

  private static final String CLAIM_EVENT =
      """
      {"apiVersion": "v1", "kind": "Event", "type": "Warning", "reason": "VolumeHealthAbnormal",
       "metadata": {"namespace": "shop", "name": "orders.604f321278f2a081"},
       "message": "The driver reports DataLoss/BlocksLost: 3 blocks, Inaccessible/PathLost: no path, \
      Degraded/DiskSlow",
       "count": 1, "firstTimestamp": "2026-01-02T03:04:05Z", "lastTimestamp": "2026-01-02T03:04:05Z",
       "source": {"component": "health-monitor-disk.csi.example.com"},
       "involvedObject": {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "namespace": "shop", "name": "orders", "uid": "uid-1"}}
      """;

  private static final VolumeHealthReport CLAIM_REPORT =
      VolumeHealthReport.of(
          new VolumeHealthCondition(DATA_LOSS, "BlocksLost", "3 blocks"),
          new VolumeHealthCondition(INACCESSIBLE, "PathLost", "no path"),
          new VolumeHealthCondition(DEGRADED, "DiskSlow", ""));

  private static final String POD =
      """
      {"kind": "Pod", "metadata": {"namespace": "shop", "name": "web", "uid": "uid-3", "annotations": {
         "csihealth.github.io/volume-health": "{\\"podUid\\":\\"uid-3\\",\\"volumeHealth\\":[\
      {\\"name\\":\\"data\\",\\"healthConditions\\":[{\\"status\\":\\"Inaccessible\\",\
      \\"reason\\":\\"MountMissing\\",\\"message\\":\\"nothing is mounted on the directory\\"},\
      {\\"status\\":\\"Degraded\\",\\"reason\\":\\"VolumeFull\\"}],\
      \\"lastTransitionTime\\":\\"2026-01-02T03:04:05Z\\"}]}"}},
       "spec": {"nodeName": "node-1", "containers": [{"name": "c", "image": "i"}],
         "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
       "status": {"phase": "Running"}}
      """;

  private static final String POD_EVENT =
      """
      {"apiVersion": "v1", "kind": "Event", "type": "Warning", "reason": "VolumeHealthAbnormal",
       "metadata": {"namespace": "shop", "name": "web.13cc2c1177eb6822"},
       "message": "Volume data (PVC orders) has Inaccessible/MountMissing: \
      nothing is mounted on the directory, Degraded/VolumeFull",
       "count": 1, "firstTimestamp": "2026-01-02T03:04:05Z", "lastTimestamp": "2026-01-02T03:04:05Z",
       "source": {"component": "health-monitor-node"},
       "involvedObject": {"apiVersion": "v1", "kind": "Pod", "namespace": "shop", "name": "web",
         "uid": "uid-3", "fieldPath": "spec.volumes{data}"}}
      """;

  private static final VolumeHealthReport POD_REPORT =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              INACCESSIBLE, "MountMissing", "nothing is mounted on the directory"),
          new VolumeHealthCondition(DEGRADED, "VolumeFull", ""));

  @AutoClose private final ControllerFixture fixture = new ControllerFixture();
  private final InMemoryApiServer server = fixture.server();

  @Test
  void theHeartbeatIsRead() {
    assertThat(freshness(HEARTBEAT, "uid-1", "1006")).isEqualTo(Freshness.FRESH);
    assertThat(freshness(HEARTBEAT, "uid-1", "1007")).isEqualTo(Freshness.STALE);
    assertThat(freshness(HEARTBEAT, "uid-2", "1003")).isEqualTo(Freshness.STALE);
    // The Lease was renewed at 03:04:11 for 60 seconds, so it has just expired at 03:05:11.
    fixture.advance(Duration.between(fixture.now(), Instant.parse("2026-01-02T03:05:11Z")));
    assertThat(freshness(HEARTBEAT, "uid-1", "1006")).isEqualTo(Freshness.STALE);
  }

  @Test
  void theHeartbeatIsRenewedInTheSameLease() {
    server.create(HEARTBEAT);
    fixture.advance(Duration.ofHours(1));
    var controller =
        fixture.startWithPvc(
            ClaimHealthController.builder(DRIVER).heartbeat("storage", Duration.ofSeconds(30)));
    controller.report("vol-1", VolumeHealthReport.HEALTHY, fixture.now());
    controller.confirm(handle -> true, fixture.now(), fixture.now());
    fixture.sendAfter(Duration.ofSeconds(5), controller);

    assertThat(server.list("leases")).hasSize(1);
    String lease = server.list("leases").get(0);
    assertThat(freshness(lease, "uid-1", server.claim("shop", "orders").resourceVersion()))
        .isEqualTo(Freshness.FRESH);
    // Each later format only adds to this one.
    assertThat(json(lease).at("/metadata/labels").has("csihealth.github.io/heartbeat")).isTrue();
    assertThat(json(lease).at("/metadata/annotations").fieldNames())
        .toIterable()
        .containsAll(() -> json(HEARTBEAT).at("/metadata/annotations").fieldNames());
  }

  @Test
  void eventsAreRead() {
    assertThat(AnnouncedHealth.fromEvent(json(CLAIM_EVENT)).orElseThrow().conditions())
        .isEqualTo(CLAIM_REPORT.faults());
    AnnouncedHealth ofPod = AnnouncedHealth.fromEvent(json(POD_EVENT)).orElseThrow();
    assertThat(ofPod.conditions()).isEqualTo(POD_REPORT.faults());
    assertThat(ofPod.subject().volume()).isEqualTo("data");
    assertThat(ofPod.lastSeen()).isEqualTo(STORED_AT);
  }

  @Test
  void aWarningIsRenewedAndNotRepeated() {
    server.setVolumeHealthEnabled(false);
    server.create(CLAIM_EVENT);
    var controller = fixture.startWithPvc(ClaimHealthController.builder(DRIVER));
    controller.report("vol-1", CLAIM_REPORT, fixture.now());
    fixture.sendAfter(Duration.ofMinutes(1), controller);
    assertThat(fixture.writes()).noneMatch(write -> write.contains("/events"));

    fixture.sendAfter(WARNING_RENEWAL, controller);
    assertThat(fixture.eventCounts()).containsExactly("VolumeHealthAbnormal 2");
  }

  @Test
  void aRecoveryDuringTheUpgradeIsAnnounced() {
    server.setVolumeHealthEnabled(false);
    server.create(CLAIM_EVENT);
    var controller = fixture.startWithPvc(ClaimHealthController.builder(DRIVER));
    assertThat(controller.unhealthyVolumes()).containsExactly("vol-1");
    controller.report("vol-1", VolumeHealthReport.HEALTHY, fixture.now());
    fixture.sendAfter(Duration.ZERO, controller);
    assertThat(fixture.eventCounts())
        .containsExactlyInAnyOrder("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
  }

  @Test
  void thePodAnnotationIsReadAndContinued() {
    server.create(POD_EVENT);
    var controller = NodeHealthController.builder("node-1").annotations().build();
    controller.observePod(json(server.create(POD)));
    assertThat(server.pod("shop", "web").problems()).isEmpty();
    assertThat(server.pod("shop", "web").annotatedHealth())
        .isEqualTo(Map.of("data", new VolumeHealthStatus(POD_REPORT.faults(), STORED_AT)));

    controller.report("uid-3", "data", Map.of("mount", POD_REPORT), fixture.now());
    fixture.sendAfter(Duration.ofMinutes(1), controller);
    assertThat(fixture.writes()).isEmpty();

    controller.report("uid-3", "data", Map.of("mount", VolumeHealthReport.HEALTHY), fixture.now());
    fixture.sendAfter(Duration.ZERO, controller);
    assertThat(server.list("pods").get(0)).doesNotContain("csihealth.github.io/volume-health");
    var announced =
        server.list("events").stream()
            .map(event -> AnnouncedHealth.fromEvent(json(event)).orElseThrow())
            .toList();
    assertThat(AnnouncedHealth.latest(announced))
        .as("the recovery ends the released Warning")
        .singleElement()
        .returns(List.of(), AnnouncedHealth::conditions);
  }

  private Freshness freshness(String lease, String uid, String resourceVersion) {
    return Freshness.of(
        Claim.parse(claim(uid, resourceVersion)),
        PersistentVolume.parse(volume(uid)),
        Heartbeat.parseList(lease),
        Set.of("storage"),
        fixture.now());
  }
}
