package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** While the check of a volume fails, a list repeats the faults that were last found for it. */
class ListedFindingsTest {
  private static final VolumeHealthReport LOST =
      VolumeHealthReport.of(new VolumeHealthCondition(DATA_LOSS, "Lost", ""));
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));

  /** One check finds {@link #SLOW}, and another one fails. */
  private static final VolumeHealthReport PARTIAL =
      VolumeHealthReport.combine(List.of(SLOW, UNKNOWN));

  private static final int UNKNOWN_STATUS = 0;

  private volatile Map<String, VolumeHealthReport> backend = Map.of();

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(MoreExecutors.directExecutor())
              .volumes(request -> Optional.ofNullable(backend.get(request.volumeId())))
              .list(request -> backend)
              .addTo(emptyController()));

  /**
   * Lets the backend have this report for v1, and lists. Returns the reasons that have a known
   * status, as Kubernetes' own sidecar reads them.
   */
  @CanIgnoreReturnValue
  private List<String> listWith(VolumeHealthReport report) {
    backend = Map.of("v1", report);
    return driver
        .controller()
        .controllerListVolumeHealth(ControllerListVolumeHealthRequest.getDefaultInstance())
        .getEntriesList()
        .stream()
        .flatMap(volume -> volume.getHealthStatusesList().stream())
        .filter(entry -> entry.getStatusValue() != UNKNOWN_STATUS)
        .map(entry -> entry.getReason())
        .toList();
  }

  /** Lets the backend have these reports, and calls ControllerGetVolumeHealth for v1. */
  private void getWith(Map<String, VolumeHealthReport> reports) {
    backend = reports;
    var unused =
        driver
            .controller()
            .controllerGetVolumeHealth(
                ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build());
  }

  @Test
  void findingsAreRepeatedUntilAllChecksSucceed() {
    listWith(LOST);
    assertThat(listWith(UNKNOWN)).containsExactly("Lost");
    assertThat(listWith(PARTIAL)).containsExactly("Lost", "Slow");
    assertThat(listWith(UNKNOWN)).containsExactly("Lost", "Slow");
    assertThat(listWith(SLOW)).containsExactly("Slow");
    assertThat(listWith(UNKNOWN)).containsExactly("Slow");
    listWith(HEALTHY);
    assertThat(listWith(UNKNOWN)).isEmpty();
  }

  @Test
  void aCallForTheVolumeEndsAFindingToo() {
    listWith(LOST);
    getWith(Map.of("v1", HEALTHY));
    assertThat(listWith(UNKNOWN)).isEmpty();

    listWith(LOST);
    assertThatThrownBy(() -> getWith(Map.of())).hasMessageContaining("NOT_FOUND");
    assertThat(listWith(UNKNOWN)).isEmpty();
  }

  /** A reason that has a secret is replaced as a whole, by "Redacted". */
  @Test
  void aListRepeatsTheFindingOfACallWithoutThatCallsSecrets() {
    listWith(LOST); // The service keeps the finding of a call only for a volume in the last list.
    backend =
        Map.of(
            "v1",
            VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Denied_hunter2xyzzy", "")));
    var unused =
        driver
            .controller()
            .controllerGetVolumeHealth(
                ControllerGetVolumeHealthRequest.newBuilder()
                    .setVolumeId("v1")
                    .putSecrets("password", "hunter2xyzzy")
                    .build());

    assertThat(listWith(UNKNOWN)).containsExactly("Redacted");
  }

  @Test
  void aListRepeatsTheFindingOfAnEarlierListWithoutItsSecrets() {
    backend =
        Map.of(
            "v1",
            VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Denied_hunter2xyzzy", "")));
    var unused =
        driver
            .controller()
            .controllerListVolumeHealth(
                ControllerListVolumeHealthRequest.newBuilder()
                    .putSecrets("password", "hunter2xyzzy")
                    .build());

    assertThat(listWith(UNKNOWN)).containsExactly("Redacted");
  }

  /**
   * The driver repeats Lost in the second and third list. The poller must drop it, and return only
   * what the backend has now. Otherwise a controller that replaces failed volumes would take the
   * old fault for a fresh finding.
   */
  @Test
  void thePollerDoesNotTakeARepeatedFindingForANewOne() {
    var poller = HealthPoller.on(driver.channel);
    for (VolumeHealthReport report : List.of(LOST, UNKNOWN, PARTIAL)) {
      backend = Map.of("v1", report);
      assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of("v1"))).isEqualTo(backend);
    }
  }
}
