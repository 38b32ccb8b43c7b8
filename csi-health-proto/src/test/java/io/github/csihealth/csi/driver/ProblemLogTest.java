package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The author of a driver learns what is wrong with a source, and is not told again and again. */
@Isolated("other tests log too")
class ProblemLogTest {

  private final DriverLog log = new DriverLog();
  private HealthSource<Optional<VolumeHealthReport>> source =
      request -> Optional.of(VolumeHealthReport.HEALTHY);
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(Runnable::run)
              .volumes(request -> source.get(request))
              .addTo(new ControllerGrpc.ControllerImplBase() {}.bindService()));

  @AfterEach
  void stop() {
    driver.close();
    log.close();
  }

  @Test
  void aFailedCheckBesideAFaultIsNoRepair() {
    var slow =
        VolumeHealthReport.of(
            new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", ""));
    source =
        request ->
            Optional.of(VolumeHealthReport.combine(List.of(slow, VolumeHealthReport.UNKNOWN)));

    get("vol-1");

    assertThat(log.lines).isEmpty();
  }

  @Test
  void aProblemIsLoggedOnceWhileItLasts() {
    HealthSource<Optional<VolumeHealthReport>> healthy = source;
    HealthSource<Optional<VolumeHealthReport>> broken =
        request -> {
          throw new IOException("no device " + request.volumeId());
        };
    source = broken;
    get("vol-1");
    get("vol-1");
    get("vol-2");
    assertThat(log.lines)
        .singleElement()
        .asString()
        .startsWith("volumes() for volume vol-1: java.io.IOException: no device vol-1")
        .contains("at " + ProblemLogTest.class.getName());

    source = healthy;
    get("vol-1");
    source = broken;
    get("vol-1"); // Still the problem of vol-2.
    assertThat(log.lines).hasSize(1);

    source = healthy;
    get("vol-1");
    get("vol-2");
    source = broken;
    get("vol-1");
    assertThat(log.lines).hasSize(2);
  }

  @Test
  void anotherProblemIsLoggedToo() {
    source =
        request -> {
          throw Status.UNAVAILABLE.withDescription("the array restarts").asException();
        };
    get("vol-1");
    source =
        request -> {
          throw new AssertionError("odd");
        };
    get("vol-1");

    assertThat(log.lines).hasSize(2);
    assertThat(log.lines.get(0))
        .isEqualTo("volumes() for volume vol-1: UNAVAILABLE: the array restarts");
    assertThat(log.lines.get(1)).contains("AssertionError: odd");
  }

  @Test
  void whatWasChangedInAReportIsLogged() {
    source =
        request ->
            Optional.of(
                VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "path-lost", "")));
    get("vol-1");
    get("vol-1");

    assertThat(log.lines)
        .singleElement()
        .asString()
        .startsWith("volumes() for volume vol-1: the report was changed to make it valid: invalid");
  }

  @Test
  void aVolumeThatIsMissingOrUnknownIsNoProblem() {
    source = request -> Optional.empty();
    get("vol-1");
    assertThat(log.lines).isEmpty();
  }

  @Test
  void theMemoryForProblemsIsBounded() {
    var problems = new ProblemLog("volumes");
    for (int i = 0; i < 1001; i++) {
      problems.add("vol-" + i, "problem " + i + "x", "");
    }
    assertThat(log.lines).hasSize(1001);
    problems.add("vol-1000", "problem 1000x", "");
    assertThat(log.lines).hasSize(1001);
    problems.add("vol-0", "problem 0x", "");
    assertThat(log.lines).hasSize(1002);
  }

  private void get(String volumeId) {
    try {
      var unused =
          ControllerGrpc.newBlockingStub(driver.channel)
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).build());
    } catch (StatusRuntimeException e) {
      // The log is what counts here.
    }
  }
}
