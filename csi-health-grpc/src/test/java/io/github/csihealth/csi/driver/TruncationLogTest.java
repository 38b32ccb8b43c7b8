package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each RPC that truncates a text to CSI's limit logs that, once and without secrets. */
@Isolated("It captures a logger that other tests use.")
class TruncationLogTest {
  private static final String CHANGED = ": the report was changed to make it valid: ";
  private static final String TRUNCATED = " truncated to CSI's limit of 128 bytes";

  private volatile String reason = "Slow";
  private volatile String message = "";

  @AutoClose private final DriverLog log = new DriverLog();
  private final HealthService service =
      HealthService.on(Runnable::run)
          .volumes(request -> Optional.of(report()))
          .list(request -> Map.of("vol-1", report()))
          .nodeVolumes(request -> Optional.of(report()))
          .storage(request ->
              StorageHealthReport.of(new StorageHealthCondition(STORAGE_DEGRADED, reason, message)))
          .volumeConditions();

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          service.addTo(new FakeLegacyController().bindService()), service.addTo(emptyNode()));

  @ParameterizedTest
  @ValueSource(strings = {"volumes", "list", "nodeVolumes", "storage"})
  void aLongMessageOrReasonIsLoggedOnceWhileItLasts(String source) {
    reason = "R".repeat(128);
    message = "\u00e9".repeat(64); // 128 bytes, like the reason.
    call(source, Map.of());
    assertThat(log.lines).isEmpty();

    reason = "Slow";
    // A message that changes with each call is still one problem. Its line names the reason.
    for (int i = 0; i < 20; i++) {
      message = "\u00e9".repeat(64) + i;
      call(source, Map.of());
    }
    reason = "R".repeat(129);
    message = "";
    call(source, Map.of());

    String start = source + (source.equals("storage") ? "()" : "() for volume vol-1") + CHANGED;
    assertThat(log.lines)
        .containsExactly(
            start + "message" + TRUNCATED + ": Slow", start + "reason" + TRUNCATED + ": " + reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ControllerGetVolume", "ListVolumes"})
  void aLegacyMessageThatIsTooLongOnlyWithItsReasonIsLoggedOnceWhileItLasts(String rpc) {
    String longest = "m".repeat(128 - "Slow: ".length());
    message = longest;
    call(rpc, Map.of());
    assertThat(log.lines).isEmpty();

    message = longest + "m";
    call(rpc, Map.of());
    call(rpc, Map.of());
    assertThat(log.lines)
        .singleElement()
        .asString()
        .startsWith("volumeConditions() for volume vol-1: the message of the VolumeCondition")
        .endsWith(TRUNCATED);

    message = longest;
    call(rpc, Map.of());
    message = longest + "m";
    call(rpc, Map.of());
    assertThat(log.lines).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"volumes", "list", "storage"})
  void theRedactedTextIsWhatCounts(String source) {
    String secret = "hunter2".repeat(20); // Longer than the limit, until it is redacted.
    message = "login with " + secret;
    call(source, Map.of("password", secret));
    assertThat(log.lines).isEmpty();

    reason = "Denied" + secret; // It is replaced as a whole, by "Redacted".
    message = "m".repeat(129) + secret;
    call(source, Map.of("password", secret));
    assertThat(log.lines)
        .singleElement()
        .asString()
        .endsWith(CHANGED + "message" + TRUNCATED + ": Redacted");
  }

  @Test
  void healthResponsesLogsToo() {
    message = "m".repeat(129);
    var unused =
        HealthResponses.nodeVolume(
            NodeGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build(),
            Optional.of(report()));

    assertThat(log.lines)
        .containsExactly(
            "HealthResponses.nodeVolume() for volume vol-1"
                + CHANGED
                + "message"
                + TRUNCATED
                + ": Slow");
  }

  private VolumeHealthReport report() {
    return VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, reason, message));
  }

  /**
   * Calls a legacy RPC, or else the RPC of the source that has this name in {@link HealthService}.
   */
  private void call(String name, Map<String, String> secrets) {
    var controller = driver.controller();
    var node = driver.node();
    Object unused =
        switch (name) {
          case "volumes" ->
              controller.controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder()
                      .setVolumeId("vol-1")
                      .putAllSecrets(secrets)
                      .build());
          case "list" ->
              controller.controllerListVolumeHealth(
                  ControllerListVolumeHealthRequest.newBuilder().putAllSecrets(secrets).build());
          case "nodeVolumes" ->
              node.nodeGetVolumeHealth(
                  NodeGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build());
          case "storage" ->
              node.nodeGetStorageHealth(
                  NodeGetStorageHealthRequest.newBuilder().putAllSecrets(secrets).build());
          case "ControllerGetVolume" ->
              controller.controllerGetVolume(ControllerGetVolumeRequest.getDefaultInstance());
          case "ListVolumes" -> controller.listVolumes(ListVolumesRequest.getDefaultInstance());
          default -> throw new IllegalArgumentException(name);
        };
  }
}
