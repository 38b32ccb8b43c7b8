package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A background scan that fails or is partial leaves no gap. The maximum age is four minutes. */
class BadBackgroundScanTest {
  private static final Duration NANO = Duration.ofNanos(1);

  @AutoClose private final ArrayFixture array = new ArrayFixture();

  private void serve(HealthService health) {
    array.serve(health.scanInBackground(Duration.ofMinutes(4)));
  }

  private void scanInAMinute(Map<String, VolumeHealthReport> reports) {
    array.inventory = () -> reports;
    array.advance(Duration.ofMinutes(1));
  }

  @Test
  void anEarlierScanFillsTheGapsUntilItsMaximumAge() {
    array.create(1000);
    array.disks.put("v0999", SLOW);
    serve(array.serviceWithRecords());
    array.inventory = () -> Map.of("v0000", HEALTHY, "v0998", UNKNOWN);

    array.advance(Duration.ofMinutes(4).minus(NANO));
    assertThat(array.list()).isEqualTo(Map.of("v0999", "Slow"));
    assertThat(array.listNext())
        .containsEntry("v0998", "HealthUnknown")
        .containsEntry("v0999", "Slow LastKnownHealth HealthUnknown");
  }

  @Test
  void anEarlierScanHidesNoDeletionAndNoFailedLookup() {
    array.create("deleted", "failing", "working");
    serve(array.serviceWithRecords());
    array.disks.remove("deleted");
    array.failLookups(Status.INTERNAL, "failing"::equals);
    scanInAMinute(Map.of("working", HEALTHY));

    assertThat(array.list())
        .isEqualTo(Map.of("deleted", "VolumeNotFound", "failing", "HealthUnknown"));
  }

  @Test
  void anEarlierScanDoesNotUndoALaterLookup() {
    array.create("a");
    array.disks.put("a", SLOW);
    serve(array.service());
    array.advance(NANO);
    array.create("a");
    array.get("a");
    scanInAMinute(Map.of("a", UNKNOWN));

    assertThat(array.list()).isEqualTo(Map.of("a", "HealthUnknown"));
  }

  @Test
  void aLookupDoesNotUndoALaterScanThatNoListHasUsed() {
    array.create(200);
    array.inventory = Map::of;
    serve(array.serviceWithRecords());
    array.disks.put("v0000", SLOW);
    scanInAMinute(Map.copyOf(array.disks));
    scanInAMinute(Map.of());

    assertThat(array.list()).isEqualTo(Map.of("v0000", "Slow"));
  }

  @Test
  void aFaultThatHasLeftASourceOfFaultsFillsNoGap() {
    array.inventory = () -> Map.of("a", SLOW);
    serve(array.serviceWithRecordsAndFaults());
    scanInAMinute(Map.of());
    scanInAMinute(Map.of("a", UNKNOWN));

    assertThat(array.list()).isEqualTo(Map.of("a", "HealthUnknown"));
  }

  @ParameterizedTest
  @CsvSource({"UNAVAILABLE, 3", "RESOURCE_EXHAUSTED, 2"})
  void theFirstScanThatFailsIsRepeatedAtOnceUnlessItWasThrottled(Status.Code code, int scans) {
    serve(array.service());
    array.inventory =
        () -> {
          throw code.toStatus().asException();
        };

    array.advance(Duration.ofMinutes(1));
    assertThat(array.scans).hasValue(scans);
    array.advance(Duration.ofMinutes(1));
    assertThat(array.scans).hasValue(scans + 1);
  }

  @ParameterizedTest
  @CsvSource({"v0050, 2", "v0051, 3"})
  void soIsAScanThatLosesMoreThanFiftyVolumes(String firstKept, int scans) {
    array.create(100);
    serve(array.serviceWithRecords());

    scanInAMinute(Maps.filterKeys(array.disks, id -> id.compareTo(firstKept) >= 0));

    assertThat(array.scans).hasValue(scans);
  }

  @ParameterizedTest
  @CsvSource({"60, 60", "70, 30", "79, 3"})
  void thePauseLeavesTimeForAFailedScanAndItsRetry(int scanSeconds, int pauseSeconds) {
    array.inventory =
        () -> {
          array.ticker.advance(Duration.ofSeconds(scanSeconds));
          return Map.of();
        };
    serve(array.service());

    assertThat(array.hasTimer(Duration.ofSeconds(pauseSeconds))).isTrue();
  }
}
