package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.FakeTicker;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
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
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;

/**
 * Each problem of a source is logged for the driver's author, once while it lasts. Each log allows
 * a burst of five lines, and then one line in ten minutes.
 *
 * <p>A <i>repair</i> is a change that makes an invalid report valid, such as a rewritten reason.
 */
@Isolated("It captures a logger that other tests use.")
class ProblemLogTest {

  /** A reason must not have a hyphen. */
  private static final String INVALID_REASON = "path-lost";

  @AutoClose private final DriverLog log = new DriverLog();
  private final FakeTicker ticker = new FakeTicker();
  private HealthSource<Optional<VolumeHealthReport>> source =
      request -> Optional.of(VolumeHealthReport.HEALTHY);

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(Runnable::run)
              .volumes(request -> source.get(request))
              .addTo(emptyController()));

  @Test
  void omittedVolumesNameTheDeclarationOfASourceOfFaults() {
    try (var array = new ArrayFixture()) {
      array.create(60);
      array.inventory = Map::of;
      array.serve(array.serviceWithRecords());
      array.list();
    }

    assertThat(log.lines).singleElement().asString().contains("10 created volumes", "listFaults()");
  }

  @Test
  void aSourceOfFaultsIsNotBlamedForOmittingVolumes() {
    try (var array = new ArrayFixture()) {
      array.create(2);
      array.inventory = Map::of;
      array.failLookups(Status.UNAVAILABLE, _ -> true);
      array.serve(array.serviceWithRecordsAndFaults());
      assertThat(array.list()).hasSize(2);
    }

    assertThat(log.lines).isNotEmpty().noneMatch(line -> line.contains("omits"));
  }

  @Test
  void norIsASourceThatHasRestoredVolumes() {
    try (var array = new ArrayFixture()) {
      array.create(61);
      array.disks.keySet().retainAll(Set.of("v0000"));
      array.serve(array.serviceWithRecords());
      array.created.forEach(array::get);
      array.create(61);
      assertThat(array.listNext()).hasSize(10);
    }

    assertThat(log.lines).noneMatch(line -> line.contains("omits"));
  }

  @Test
  void aBackendThatLooksEmptyIsLoggedOnce() {
    try (var array = new ArrayFixture()) {
      array.create(2);
      array.disks.clear();
      array.serve(array.serviceWithRecords());
      array.list();
      array.advance(Duration.ofMinutes(5));
      array.list();
    }

    assertThat(log.lines)
        .filteredOn(line -> line.contains("Check that the driver uses"))
        .hasSize(1);
  }

  @Test
  void aFailedCheckBesideAFaultIsNoRepair() {
    var slow =
        VolumeHealthReport.of(
            new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", ""));
    source =
        request ->
            Optional.of(VolumeHealthReport.combine(List.of(slow, VolumeHealthReport.UNKNOWN)));

    callAndCatchError("vol-1");

    assertThat(log.lines).isEmpty();
  }

  @ParameterizedTest
  @NullAndEmptySource
  void aReportWithoutAnIdIsLeftOutOfAListAndLoggedOnceWhileItLasts(String noId) {
    var slow = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
    var reports = new HashMap<>(Map.of("vol-1", slow));
    reports.put(noId, slow);
    var request = ControllerListVolumeHealthRequest.newBuilder().setMaxEntries(1).build();
    var service = HealthService.on(Runnable::run).volumes(source).list(unused -> reports);
    try (var lister = new DriverServer(service.addTo(emptyController()))) {
      var controller = lister.controller();
      var expected =
          ControllerListVolumeHealthResponse.newBuilder()
              .addEntries(HealthMapping.toMessage("vol-1", slow))
              .build();
      for (int i = 0; i < 2; i++) {
        assertThat(controller.controllerListVolumeHealth(request)).isEqualTo(expected);
        assertThat(HealthResponses.list(request, reports)).isEqualTo(expected);
      }
    }
    assertThat(log.lines)
        .containsExactly(
            // The service and HealthResponses each have a log of their own.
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
    callAndCatchError("vol-1");
    callAndCatchError("vol-1");
    callAndCatchError("vol-2");
    assertThat(log.lines)
        .singleElement()
        .asString()
        .startsWith("volumes() for volume vol-1: java.io.IOException: no device vol-1")
        .contains("at " + ProblemLogTest.class.getName());

    source = healthy;
    callAndCatchError("vol-1");
    source = broken;
    callAndCatchError("vol-1"); // Not logged, because vol-2 has had the same problem all along.
    assertThat(log.lines).hasSize(1);

    source = healthy;
    callAndCatchError("vol-1");
    callAndCatchError("vol-2");
    source = broken;
    callAndCatchError("vol-1");
    assertThat(log.lines).hasSize(2);
  }

  @Test
  void anotherProblemIsLoggedToo() {
    source =
        request -> {
          throw Status.UNAVAILABLE.withDescription("the array restarts").asException();
        };
    callAndCatchError("vol-1");
    source =
        request -> {
          throw new AssertionError("odd");
        };
    callAndCatchError("vol-1");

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
                VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, INVALID_REASON, "")));
    callAndCatchError("vol-1");
    callAndCatchError("vol-1");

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
    var invalid = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, INVALID_REASON, ""));
    source = request -> Optional.of(timeout);
    callAndCatchError("vol-1");
    source = request -> Optional.of(VolumeHealthReport.combine(List.of(invalid, timeout)));
    callAndCatchError("vol-1");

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
    assertThat(callAndCatchError("vol-1")).isEqualTo("there is no such volume");
    assertThat(log.lines).isEmpty();
  }

  @Test
  void aWhollyUnknownReportIsLoggedOnceAsAFailedCall() {
    source = request -> Optional.of(VolumeHealthReport.UNKNOWN);
    callAndCatchError("vol-1");
    callAndCatchError("vol-1");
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
      assertThat(callAndCatchError("vol-" + i))
          .isEqualTo("the driver failed with java.io.IOException");
    }
    assertThat(log.lines).singleElement().asString().contains("429, request");
  }

  @Test
  void theRateOfLinesIsLimitedAndAProblemThatLastsIsLoggedLater() {
    var problems = new ProblemLog("volumes", ticker);
    for (int i = 0; i < 100; i++) {
      problems.report("vol-" + i, /* key= */ "problem " + i, "some text");
    }
    assertThat(log.lines).hasSize(5);

    ticker.advance(Duration.ofSeconds(599));
    problems.report("vol-99", /* key= */ "problem 99", "some text");
    assertThat(log.lines).hasSize(5);

    ticker.advance(Duration.ofSeconds(1));
    problems.report("vol-99", /* key= */ "problem 99", "some text");
    problems.report("vol-98", /* key= */ "problem 98", "some text");
    assertThat(log.lines).hasSize(6).last().asString().contains("vol-99");
  }

  @Test
  void aQuietDayAllowsNoLongerBurst() {
    var problems = new ProblemLog("volumes", ticker);
    ticker.advance(Duration.ofDays(1));

    for (int i = 0; i < 100; i++) {
      problems.report("vol-" + i, /* key= */ "problem " + i, "some text");
    }

    assertThat(log.lines).hasSize(5);
  }

  @Test
  void aRepairThatReturnsIsLoggedAgain() {
    for (String reason : List.of(INVALID_REASON, "Slow", INVALID_REASON)) {
      source =
          request ->
              Optional.of(VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, reason, "")));
      callAndCatchError("vol-1");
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
            // A space makes these reasons invalid. Both become "Redacted", and so merge.
            new VolumeHealthCondition(DEGRADED, "denied hunter22", "a"),
            new VolumeHealthCondition(DEGRADED, "locked hunter22", "b"));

    var unused = HealthResponses.volume(request, Optional.of(report));

    assertThat(log.lines)
        .singleElement()
        .asString()
        .contains("invalid reason", "1 of 2 conditions are not sent");
  }

  /** A problem is identified by its key, and is logged once, however many volumes have it. */
  @Test
  void aProblemIsForgottenAfterThoseOf1000OtherVolumes() {
    var problems = new ProblemLog("volumes", ticker);
    problems.report("vol-0", /* key= */ "first", "some text");
    for (int i = 1; i <= 1000; i++) {
      problems.report("vol-" + i, /* key= */ "second", "some text");
    }
    assertThat(log.lines).hasSize(2);
    problems.report("vol-0", /* key= */ "first", "some text");
    assertThat(log.lines).hasSize(3);
  }

  /**
   * Calls ControllerGetVolumeHealth. Returns the description of its error, or "" if it succeeds.
   */
  @CanIgnoreReturnValue
  private String callAndCatchError(String volumeId) {
    try {
      var unused =
          driver
              .controller()
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).build());
      return "";
    } catch (StatusRuntimeException e) {
      return e.getStatus().getDescription();
    }
  }
}
