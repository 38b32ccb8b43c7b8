package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Collections;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** If a source returns null, its RPC fails, and the log says what to return instead. */
@Isolated("It captures a logger that other tests use.")
class NullResultTest {
  private static final ControllerListVolumeHealthRequest LIST =
      ControllerListVolumeHealthRequest.getDefaultInstance();

  private volatile Map<String, VolumeHealthReport> listed;

  @AutoClose private final DriverLog log = new DriverLog();
  private final HealthService service =
      HealthService.on(Runnable::run)
          .volumes(request -> null)
          .list(request -> listed)
          .nodeVolumes(request -> null)
          .storage(request -> null);

  @AutoClose
  private final DriverServer driver =
      new DriverServer(service.addTo(emptyController()), service.addTo(emptyNode()));

  @Test
  void volumes() {
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build();
    assertFailsAndLogs(
        () -> driver.controller().controllerGetVolumeHealth(request),
        "returned null; return Optional.empty()");
  }

  @Test
  void nodeVolumes() {
    var request = NodeGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build();
    assertFailsAndLogs(
        () -> driver.node().nodeGetVolumeHealth(request), "returned null; return Optional.empty()");
  }

  @Test
  void list() {
    assertFailsAndLogs(
        () -> driver.controller().controllerListVolumeHealth(LIST),
        "returned null; return an empty map");
  }

  @Test
  void oneVolumeOfAList() {
    listed = Collections.singletonMap("vol-1", null);
    assertFailsAndLogs(
        () -> driver.controller().controllerListVolumeHealth(LIST),
        "returned null for volume vol-1; use");
  }

  @Test
  void storage() {
    var request = NodeGetStorageHealthRequest.getDefaultInstance();
    assertFailsAndLogs(
        () -> driver.node().nodeGetStorageHealth(request),
        "returned null; return StorageHealthReport.HEALTHY");
  }

  private void assertFailsAndLogs(ThrowingCallable rpc, String advice) {
    assertThatThrownBy(rpc).hasMessageStartingWith("INTERNAL");
    assertThat(log.lines).singleElement().asString().contains(advice);
  }
}
