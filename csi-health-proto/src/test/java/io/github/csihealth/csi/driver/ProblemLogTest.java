package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;

/** The author of a driver learns what is wrong with a source, and is not told again and again. */
@Isolated("other tests log too")
class ProblemLogTest {

  private final DriverLog log = new DriverLog();
  private long nanos;
  private final Ticker ticker =
      new Ticker() {
        @Override
        public long read() {
          return nanos;
        }
      };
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

  @ParameterizedTest
  @NullAndEmptySource
  void aReportWithoutAnIdIsLeftOutOfAListAndLoggedOnceWhileItLasts(String noId) {
    var slow = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
    var reports = new HashMap<>(Map.of("vol-1", slow));
    var request = ControllerListVolumeHealthRequest.newBuilder().setMaxEntries(1).build();
    var service = HealthService.on(Runnable::run).volumes(source).list(unused -> reports);
    try (var lister =
        new DriverServer(service.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService()))) {
      var controller = ControllerGrpc.newBlockingStub(lister.channel);
      var expected = HealthResponses.list(request, reports);
      reports.put(noId, slow);
      for (int i = 0; i < 2; i++) {
        assertThat(controller.controllerListVolumeHealth(request)).isEqualTo(expected);
        assertThat(HealthResponses.list(request, reports)).isEqualTo(expected);
      }
    }
    assertThat(log.lines)
        .containsExactly(
            "list(): a report without a volume ID was left out of the list",
            "HealthResponses.list(): a report without a volume ID was left out of the list");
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
  void theCauseOfUnknownHealthIsLoggedButIsNoRepair() {
    var timeout =
        VolumeHealthReport.of(
            new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Timeout", "no reply"));
    var invalid = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "path-lost", ""));
    source = request -> Optional.of(timeout);
    get("vol-1");
    source = request -> Optional.of(VolumeHealthReport.combine(List.of(invalid, timeout)));
    get("vol-1");

    String unknown =
        "volumes() for volume vol-1: health could not be determined: Unknown/Timeout: no reply";
    assertThat(log.lines).first().isEqualTo(unknown);
    assertThat(log.lines)
        .last()
        .asString()
        .startsWith(unknown + "; the report was changed to make it valid: invalid reason");
  }

  @Test
  void theCauseOfUnknownHealthIsLoggedWithoutSecrets() {
    var denied =
        new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, "Denied", "for hunter22");
    var request = new HealthRequest("", "", "", Map.of("password", "hunter22"));

    var unused =
        new SafeReports(request, new ProblemLog("storage"))
            .sanitizeStorage(StorageHealthReport.of(denied));

    assertThat(log.lines)
        .containsExactly(
            "storage(): health could not be determined: StorageHealthUnknown/Denied: for ***");
  }

  @Test
  void aMissingVolumeIsNoProblem() {
    source = request -> Optional.empty();
    assertThat(get("vol-1")).isEqualTo("there is no such volume");
    assertThat(log.lines).isEmpty();
  }

  @Test
  void aWhollyUnknownReportIsLoggedOnceAsAFailedCall() {
    source = request -> Optional.of(VolumeHealthReport.UNKNOWN);
    get("vol-1");
    get("vol-1");
    assertThat(log.lines)
        .containsExactly(
            "volumes() for volume vol-1: INTERNAL: the driver reports only unknown conditions for volume vol-1");
  }

  @Test
  void anOutageIsOneLineHoweverItsMessagesVary() {
    source =
        request -> {
          throw new ExecutionException(new IOException("429, request " + UUID.randomUUID()));
        };
    for (int i = 0; i < 100; i++) {
      assertThat(get("vol-" + i)).isEqualTo("the driver failed with java.io.IOException");
    }
    assertThat(log.lines).singleElement().asString().contains("429, request");
  }

  @Test
  void theRateOfLinesIsLimitedAndAProblemThatLastsIsLoggedLater() {
    var problems = new ProblemLog("volumes", ticker);
    for (int i = 0; i < 100; i++) {
      problems.report("vol-" + i, "problem " + i, "");
    }
    assertThat(log.lines).hasSize(5);

    nanos += Duration.ofSeconds(599).toNanos();
    problems.report("vol-99", "problem 99", "");
    assertThat(log.lines).hasSize(5);

    nanos += Duration.ofSeconds(1).toNanos();
    problems.report("vol-99", "problem 99", "");
    problems.report("vol-98", "problem 98", "");
    assertThat(log.lines).hasSize(6).last().asString().contains("vol-99");
  }

  @Test
  void aQuietDayAllowsNoLongerBurst() {
    var problems = new ProblemLog("volumes", ticker);
    nanos += Duration.ofDays(1).toNanos();

    for (int i = 0; i < 100; i++) {
      problems.report("vol-" + i, "problem " + i, "");
    }

    assertThat(log.lines).hasSize(5);
  }

  @Test
  void aRepairThatReturnsIsLoggedAgain() {
    for (String reason : List.of("path-lost", "Slow", "path-lost")) {
      source =
          request ->
              Optional.of(VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, reason, "")));
      get("vol-1");
    }

    assertThat(log.lines).hasSize(2);
  }

  @Test
  void aReportWithoutAnIdThatReturnsIsLoggedAgain() {
    var request = ControllerListVolumeHealthRequest.getDefaultInstance();

    for (String volumeId : List.of("", "vol-1", "")) {
      var unused = HealthResponses.list(request, Map.of(volumeId, VolumeHealthReport.UNKNOWN));
    }

    assertThat(log.lines).hasSize(2);
  }

  @Test
  void conditionsThatRedactionMergesAreLoggedBesideARepair() {
    var request =
        ControllerGetVolumeHealthRequest.newBuilder()
            .setVolumeId("vol-1")
            .putSecrets("password", "hunter22")
            .build();
    var report =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DEGRADED, "denied hunter22", "a"),
            new VolumeHealthCondition(DEGRADED, "locked hunter22", "b"));

    var unused = HealthResponses.volume(request, Optional.of(report));

    assertThat(log.lines)
        .singleElement()
        .asString()
        .contains("invalid reason", "1 of 2 conditions are not sent");
  }

  @Test
  void theMemoryForProblemsIsBounded() {
    var problems = new ProblemLog("volumes", ticker);
    problems.report("vol-0", "first", "");
    for (int i = 1; i <= 1000; i++) {
      problems.report("vol-" + i, "second", "");
    }
    assertThat(log.lines).hasSize(2);
    problems.report("vol-0", "first", "");
    assertThat(log.lines).hasSize(3);
  }

  /** Returns the description of the error, if the call fails. */
  @CanIgnoreReturnValue
  private String get(String volumeId) {
    try {
      var unused =
          ControllerGrpc.newBlockingStub(driver.channel)
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).build());
      return "";
    } catch (StatusRuntimeException e) {
      return e.getStatus().getDescription();
    }
  }
}
