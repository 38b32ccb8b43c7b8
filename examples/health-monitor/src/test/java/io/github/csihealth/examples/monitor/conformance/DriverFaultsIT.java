package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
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

/** Nothing that goes wrong with the driver clears health, and the next good answer counts. */
@TestInstance(Lifecycle.PER_CLASS)
@Order(1)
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

  private static final Set<String> faults = FAULTS.keySet();

  private static Consumer<FakeDriver> failing(DriverFault fault) {
    return driver -> driver.fail(LIST_VOLUME_HEALTH, fault).fail(GET_VOLUME_HEALTH, fault);
  }

  @AutoClose private final Scene scene = new Scene();
  private final int metricsPort = Ports.free();

  @BeforeAll
  void start() throws Exception {
    scene.bind("sick");
    scene.bind("fine");
    // A short --timeout would also limit the first call, which waits for a JVM that is starting.
    scene.start("--http-endpoint=127.0.0.1:" + metricsPort);
  }

  @BeforeEach
  void oneClaimIsSick() throws Exception {
    scene.report("sick", degraded("DiskSlow"));
    scene.report("fine");
    scene.untilStored("sick", "Degraded/DiskSlow");
    scene.untilStored("fine");
  }

  @AfterEach
  void endFaults() {
    scene.driver.recover(LIST_VOLUME_HEALTH).recover(GET_VOLUME_HEALTH);
    scene.listAndGet();
  }

  @ParameterizedTest
  @FieldSource("faults")
  void aDriverFaultClearsNothingAndPollingResumes(String fault) throws Exception {
    clearsNothing(
        () -> {
          FAULTS.get(fault).accept(scene.driver);
          scene.awaitPolls(5);
        },
        this::endFaults);
  }

  @Test
  void aCallThatHangsClearsNothingAndPollingResumes() throws Exception {
    var hungCalls = new AtomicInteger();
    Predicate<Object> counted = request -> hungCalls.incrementAndGet() > 0;
    clearsNothing(
        () -> {
          scene.driver.fail(LIST_VOLUME_HEALTH, DriverFault.hang(), counted);
          scene.driver.fail(GET_VOLUME_HEALTH, DriverFault.hang(), counted);
          scene.until("a call hangs", () -> hungCalls.get() > 0);
        },
        this::endFaults);
  }

  @Test
  void aDriverThatIsKilledIsFoundAgainOnItsSocket() throws Exception {
    try {
      clearsNothing(
          () -> {
            double before = failedCalls();
            scene.driver.stop();
            // One call is enough, because each poll waits for the driver until its timeout.
            scene.until("a call fails", () -> failedCalls() > before);
          },
          scene.driver::restart);
    } finally {
      scene.driver.restart(); // For the other tests, if this one fails.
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
  private void clearsNothing(Runnable fault, Runnable end) throws Exception {
    int writes = writes();
    fault.run();
    assertThat(writes()).isEqualTo(writes);
    scene.expectStored("sick", "Degraded/DiskSlow");

    scene.report("sick", degraded("PathLost"));
    scene.report("fine", degraded("DiskSlow"));
    end.run();
    scene.untilStoredSoon("sick", "Degraded/PathLost");
    scene.untilStoredSoon("fine", "Degraded/DiskSlow");
    assertThat(writes()).isEqualTo(writes + 2);
  }

  private int writes() {
    return scene.writes("sick").size() + scene.writes("fine").size();
  }

  /** Each poll waits until the hung call times out, so the next check of the others is late. */
  @Test
  void aVolumeThatHangsKeepsItsHealthAndTheOthersAreStillChecked() throws Exception {
    scene.getOnly();
    scene.driver.fail(
        GET_VOLUME_HEALTH, DriverFault.hang(), get -> get.getVolumeId().equals("sick"));
    scene.awaitPolls(1); // The poll under way may still list, or call for the volume.
    scene.report("sick", degraded("PathLost"));
    scene.report("fine", degraded("DiskSlow"));
    scene.untilStored("fine", "Degraded/DiskSlow");
    scene.report("fine");
    scene.untilStored("fine");
    scene.expectStored("sick", "Degraded/DiskSlow");
    scene.driver.recover(GET_VOLUME_HEALTH);
    scene.untilStored("sick", "Degraded/PathLost");
  }

  @Test
  void pollingResumesAfterUnimplemented() throws Exception {
    scene.getOnly();
    scene.driver.fail(GET_VOLUME_HEALTH, Status.UNIMPLEMENTED);
    scene.awaitPolls(3);
    scene.expectStored("sick", "Degraded/DiskSlow");
    scene.driver.recover(GET_VOLUME_HEALTH);
    scene.report("sick");
    scene.untilStored("sick");
  }

  private interface Answer
      extends Function<ControllerGetVolumeHealthRequest, ControllerGetVolumeHealthResponse> {}

  @Test
  void onlyAHealthyAnswerClearsHealth() throws Exception {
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
    answers.put("nothing", request -> ControllerGetVolumeHealthResponse.getDefaultInstance());
    answers.put("another-volume", request -> answer(health("data-2")));
    answers.put("unknown-status", request -> answer(health("unknown-status", entry(99, "A", ""))));

    scene.getOnly();
    answers.keySet().forEach(claim -> scene.bind(claim, degraded("DiskSlow")));
    for (String claim : answers.keySet()) {
      scene.untilStored(claim, "Degraded/DiskSlow");
    }
    scene.driver.answer(
        GET_VOLUME_HEALTH,
        (ControllerGetVolumeHealthRequest request) -> {
          String volume = request.getVolumeId();
          if (volume.equals("sick")) { // A recovery would be written during the next test.
            return answer(health(volume, degraded("DiskSlow")));
          }
          Answer answer = answers.get(volume);
          return answer == null ? answer(health(volume)) : answer.apply(request);
        });
    scene.awaitPolls(3);
    for (String claim : answers.keySet()) {
      scene.expectStored(claim, "Degraded/DiskSlow");
    }
  }

  private static ControllerGetVolumeHealthResponse answer(VolumeHealth health) {
    return ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build();
  }
}
