package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.examples.monitor.MetricsPage;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.Ports;
import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** No fault of the driver clears stored health, and the next good response counts. */
@TestInstance(Lifecycle.PER_CLASS)
@Order(1) // It waits long, so it begins first.
@Tag("slow")
class DriverFaultsIT {

  private static final Map<String, Consumer<FakeDriver>> FAULTS =
      Map.of(
          "connections break", failing(DriverFault.cut()),
          "answers are no messages", failing(DriverFault.garbage(0xff)),
          "answers are not UTF-8", failing(DriverFault.invalidUtf8()),
          "calls are refused", failing(DriverFault.status(Status.UNAVAILABLE)),
          "the backend is down, so that nothing is listed",
              driver ->
                  driver
                      .answer(LIST_VOLUME_HEALTH, request -> FakeDriver.page(""))
                      .fail(GET_VOLUME_HEALTH, Status.UNAVAILABLE));

  private static final int FUTURE_STATUS = 99;

  private static final Set<String> FAULT_NAMES = FAULTS.keySet();

  private static Consumer<FakeDriver> failing(DriverFault fault) {
    return driver -> driver.fail(LIST_VOLUME_HEALTH, fault).fail(GET_VOLUME_HEALTH, fault);
  }

  @AutoClose private final SidecarFixture sidecar = new SidecarFixture();
  private final int metricsPort = Ports.free();

  @BeforeAll
  void start() throws Exception {
    sidecar.bind("unhealthy");
    sidecar.bind("healthy");
    // A short --timeout would also limit the first call, which waits for a JVM that is starting.
    sidecar.start("--http-endpoint=127.0.0.1:" + metricsPort);
  }

  @BeforeEach
  void makeOneVolumeUnhealthy() throws Exception {
    sidecar.setHealth("unhealthy", degraded("DiskSlow"));
    sidecar.makeHealthy("healthy");
    sidecar.untilStored("unhealthy", "Degraded/DiskSlow");
    sidecar.untilCleared("healthy");
  }

  @AfterEach
  void endFaults() {
    sidecar.driver.recover(LIST_VOLUME_HEALTH).recover(GET_VOLUME_HEALTH);
    sidecar.offerListAndGet();
  }

  @ParameterizedTest
  @FieldSource("FAULT_NAMES")
  void aDriverFaultClearsNothingAndPollingResumes(String fault) throws Exception {
    assertClearsNothing(
        () -> {
          FAULTS.get(fault).accept(sidecar.driver);
          sidecar.awaitPolls(5);
        },
        this::endFaults);
  }

  @Test
  void aCallThatHangsClearsNothingAndPollingResumes() throws Exception {
    var hungCalls = new AtomicInteger();
    // The driver's own count includes calls that began just before the fault, and so do not hang.
    Predicate<Object> countEachCall =
        request -> {
          hungCalls.incrementAndGet();
          return true;
        };
    assertClearsNothing(
        () -> {
          sidecar.driver.fail(LIST_VOLUME_HEALTH, DriverFault.hang(), countEachCall);
          sidecar.driver.fail(GET_VOLUME_HEALTH, DriverFault.hang(), countEachCall);
          sidecar.until("a call hangs", () -> hungCalls.get() > 0);
        },
        this::endFaults);
  }

  @Test
  void aDriverThatIsKilledIsFoundAgainOnItsSocket() throws Exception {
    try {
      assertClearsNothing(
          () -> {
            double before = failedCalls();
            sidecar.driver.stop();
            // One call is enough, because each poll waits for the driver until its timeout.
            sidecar.until("a call fails", () -> failedCalls() > before);
          },
          sidecar.driver::restart);
    } finally {
      sidecar.driver.restart(); // For the other tests, if this one fails.
    }
  }

  /** The health calls that failed, from the monitor's metrics. A stopped driver counts none. */
  private double failedCalls() {
    return MetricsPage.read(metricsPort)
        .lines()
        .filter(line -> line.startsWith("csi_volume_health_probe_total{"))
        .filter(line -> line.contains("result=\"error\""))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  /**
   * Expects no write during a fault, and one for each PVC after it.
   *
   * @param fault injects the fault, and waits until the monitor has met it
   */
  private void assertClearsNothing(Runnable fault, Runnable end) throws Exception {
    int writes = writesOfBothPvcs();
    fault.run();
    assertThat(writesOfBothPvcs()).isEqualTo(writes);
    sidecar.assertStored("unhealthy", "Degraded/DiskSlow");

    sidecar.setHealth("unhealthy", degraded("PathLost"));
    sidecar.setHealth("healthy", degraded("DiskSlow"));
    end.run();
    sidecar.untilStoredSoon("unhealthy", "Degraded/PathLost");
    sidecar.untilStoredSoon("healthy", "Degraded/DiskSlow");
    assertThat(writesOfBothPvcs()).isEqualTo(writes + 2);
  }

  private int writesOfBothPvcs() {
    return sidecar.writes("unhealthy").size() + sidecar.writes("healthy").size();
  }

  /** Each poll waits until the hung call times out, so the next check of the others is late. */
  @Test
  void aVolumeThatHangsKeepsItsHealthAndTheOthersAreStillChecked() throws Exception {
    sidecar.offerOnlyGet();
    sidecar.driver.fail(
        GET_VOLUME_HEALTH, DriverFault.hang(), get -> get.getVolumeId().equals("unhealthy"));
    sidecar.awaitPolls(1); // The poll under way may still list, or call for the volume.
    sidecar.setHealth("unhealthy", degraded("PathLost"));
    sidecar.setHealth("healthy", degraded("DiskSlow"));
    sidecar.untilStored("healthy", "Degraded/DiskSlow");
    sidecar.makeHealthy("healthy");
    sidecar.untilCleared("healthy");
    sidecar.assertStored("unhealthy", "Degraded/DiskSlow");
    sidecar.driver.recover(GET_VOLUME_HEALTH);
    sidecar.untilStored("unhealthy", "Degraded/PathLost");
  }

  @Test
  void pollingResumesAfterUnimplemented() throws Exception {
    sidecar.offerOnlyGet();
    sidecar.driver.fail(GET_VOLUME_HEALTH, Status.UNIMPLEMENTED);
    sidecar.awaitPolls(3);
    sidecar.assertStored("unhealthy", "Degraded/DiskSlow");
    sidecar.driver.recover(GET_VOLUME_HEALTH);
    sidecar.makeHealthy("unhealthy");
    sidecar.untilCleared("unhealthy");
  }

  private interface Answer
      extends Function<ControllerGetVolumeHealthRequest, ControllerGetVolumeHealthResponse> {}

  @Test
  void onlyAHealthyAnswerClearsHealth() throws Exception {
    // Each PVC is named after the response that it gets.
    Map<String, Answer> answers = new HashMap<>();
    for (Status.Code code : Status.Code.values()) {
      if (code != Status.Code.OK) {
        answers.put(
            "code-" + code.value(),
            request -> {
              throw code.toStatus().asRuntimeException();
            });
      }
    }
    // Responses without an error, which still do not say that this volume is healthy.
    answers.put("nothing", request -> ControllerGetVolumeHealthResponse.getDefaultInstance());
    answers.put("another-volume", request -> responseWith(health("data-2")));
    answers.put(
        "unknown-status",
        request -> responseWith(health("unknown-status", entry(FUTURE_STATUS, "A", ""))));

    sidecar.offerOnlyGet();
    answers.keySet().forEach(claim -> sidecar.bind(claim, degraded("DiskSlow")));
    for (String claim : answers.keySet()) {
      sidecar.untilStored(claim, "Degraded/DiskSlow");
    }
    sidecar.driver.answer(
        GET_VOLUME_HEALTH,
        (ControllerGetVolumeHealthRequest request) -> {
          String volume = request.getVolumeId();
          if (volume.equals("unhealthy")) { // A recovery would be written during the next test.
            return responseWith(health(volume, degraded("DiskSlow")));
          }
          Answer answer = answers.get(volume);
          return answer == null ? responseWith(health(volume)) : answer.apply(request);
        });
    sidecar.awaitPolls(3);
    for (String claim : answers.keySet()) {
      sidecar.assertStored(claim, "Degraded/DiskSlow");
    }
  }

  private static ControllerGetVolumeHealthResponse responseWith(VolumeHealth health) {
    return ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build();
  }
}
