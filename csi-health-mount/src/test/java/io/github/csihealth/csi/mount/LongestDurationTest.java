package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;

/**
 * The mount checks work with the longest timeout, whether it is their own or that of the service.
 */
@Timeout(600)
class LongestDurationTest {

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  /** For the durations that a test is not about. */
  private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

  /** A folder that has files, and is no mount point. */
  private static final String UNMOUNTED_PATH = Path.of("src").toAbsolutePath().toString();

  /** What the mount checks, which need Linux, report for a directory that is no mount point. */
  private static final MountFault FAULT_OF_UNMOUNTED_PATH =
      OS.LINUX.isCurrentOs() ? MountFault.MISSING : MountFault.CHECK_FAILED;

  /**
   * The volume's path is no mount point, so the mount checks find a fault. Only then does the
   * source compute how much of the service's timeout is left. The driver's own check reports STALE,
   * which shows that it has run too.
   */
  @Test
  void aServiceCallsTheMountChecks() {
    var source =
        MountHealth.defaults()
            .withTimeout(TEN_MINUTES)
            .and(request -> Optional.of(MountFault.STALE.report("")));
    var service = HealthService.on(task -> new Thread(task).start(), FOREVER).nodeVolumes(source);
    var request =
        NodeGetVolumeHealthRequest.newBuilder()
            .setVolumeId("v1")
            .setVolumePublishPath(UNMOUNTED_PATH)
            .build();
    try (var driver = new DriverServer(service.addTo(emptyNode()))) {
      var response = driver.node().nodeGetVolumeHealth(request);
      assertThat(HealthMapping.toReport(response.getVolumeHealth()))
          .matches(MountFault.STALE::isIn)
          .matches(FAULT_OF_UNMOUNTED_PATH::isIn);
    }
  }

  @Test
  void mountChecksRunBesideTheDriversCheck() throws Exception {
    var source =
        MountHealth.defaults()
            .withTimeout(FOREVER)
            .and(request -> Optional.of(VolumeHealthReport.HEALTHY));

    assertThat(
            source
                .get(
                    new HealthRequest(
                        "v1", UNMOUNTED_PATH, /* stagingTargetPath= */ "", /* secrets= */ Map.of()))
                .get())
        .matches(FAULT_OF_UNMOUNTED_PATH::isIn);
  }
}
