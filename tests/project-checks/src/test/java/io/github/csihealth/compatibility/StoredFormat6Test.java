package io.github.csihealth.compatibility;

import static io.github.csihealth.compatibility.ControllerFixture.WARNING_RENEWAL;
import static io.github.csihealth.compatibility.ShopObjects.DRIVER;
import static io.github.csihealth.compatibility.ShopObjects.json;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * The Events that commit e18fcb60 stored are continued; {@code StoredReplacementTest} has its
 * replacements. Clusters hold this fixture, so never change it: add another for a new format.
 */
class StoredFormat6Test {

  private static final String RETURNED_FAULT =
      """
      {"apiVersion": "v1", "kind": "Event", "type": "Warning", "reason": "VolumeHealthAbnormal",
       "metadata": {"namespace": "shop", "name": "orders.604f321278f2a081",
         "annotations": {"csihealth.github.io/since": "2026-01-02T03:04:05Z"}},
       "message": "The driver reports Degraded/DiskSlow",
       "count": 2, "firstTimestamp": "2026-01-02T02:54:05Z", "lastTimestamp": "2026-01-02T03:04:05Z",
       "source": {"component": "health-monitor-disk.csi.example.com"},
       "involvedObject": {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "namespace": "shop", "name": "orders", "uid": "uid-1"}}
      """;

  @AutoClose private final ControllerFixture fixture = new ControllerFixture();
  private final InMemoryApiServer server = fixture.server();

  @Test
  void aRenewedEventKeepsTheTimeAtWhichItsFaultReturned() {
    server.setVolumeHealthEnabled(false);
    server.create(RETURNED_FAULT);
    var controller = fixture.startWithPvc(ClaimHealthController.builder(DRIVER));
    controller.report(
        "vol-1",
        VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "DiskSlow", "")),
        fixture.now());
    fixture.sendAfter(Duration.ofMinutes(1), controller);
    fixture.sendAfter(WARNING_RENEWAL, controller);

    assertThat(fixture.eventCounts()).containsExactly("VolumeHealthAbnormal 3");
    assertThat(json(server.list("events").get(0)).at("/metadata/annotations"))
        .isEqualTo(json(RETURNED_FAULT).at("/metadata/annotations"));
  }
}
