package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeMode;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * The log names the storage conditions for which a response has no room. A response has 16 entries.
 * A condition of all block volumes takes four, one for each access mode, so four such conditions
 * fit.
 */
@Isolated("It captures a logger that other tests use.")
class StorageResponsesTest {
  private volatile StorageHealthReport report;
  private int calls;

  /** A new {@code DriverLog} makes {@link HealthResponses} forget what it has already logged. */
  @AutoClose private final DriverLog log = new DriverLog();

  @AutoClose
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(Runnable::run).storage(request -> report).addTo(emptyNode()));

  @Test
  void aConditionThatDoesNotFitIsLoggedOnceWhileItLasts() {
    callWith(ofBlockVolumes("A", "B", "C", "D", "E"));
    callWith(ofBlockVolumes("A", "B", "C", "D", "E"));
    assertThat(log.lines)
        .singleElement()
        .asString()
        .endsWith("[StorageDegraded/E volumeMode=Block]");

    callWith(ofBlockVolumes("A", "B", "C", "D"));
    assertThat(log.lines).hasSize(1);
    callWith(ofBlockVolumes("A", "B", "C", "D", "E"));
    assertThat(log.lines).hasSize(2);
  }

  @Test
  void anotherConditionThatDoesNotFitIsLoggedToo() {
    callWith(ofBlockVolumes("A", "B", "C", "D", "E"));
    callWith(ofBlockVolumes("A", "B", "C", "D", "F"));

    assertThat(log.lines).hasSize(2).last().asString().endsWith("/F volumeMode=Block]");
  }

  @Test
  void healthResponsesLogsAConditionThatDoesNotFit() {
    var unused =
        HealthResponses.storage(
            NodeGetStorageHealthRequest.getDefaultInstance(),
            ofBlockVolumes("A", "B", "C", "D", "E"));
    assertThat(log.lines)
        .singleElement()
        .asString()
        .startsWith("HealthResponses.storage(): ")
        .endsWith("[StorageDegraded/E volumeMode=Block]");
  }

  @Test
  void healthResponsesLogsAConditionThatDoesNotFitOnceWhileItLasts() {
    for (int i = 0; i < 2; i++) {
      var unused =
          HealthResponses.storage(
              NodeGetStorageHealthRequest.getDefaultInstance(),
              ofBlockVolumes("A", "B", "C", "D", "E"));
    }

    assertThat(log.lines).hasSize(1);
  }

  /**
   * While a check fails, the service repeats B, C and D. The marker of the failed check takes one
   * entry, so D no longer fits.
   */
  @Test
  void aRepeatedConditionThatDoesNotFitIsLogged() {
    callWith(ofBlockVolumes("A", "B", "C", "D"));
    callWith(
        StorageHealthReport.combine(List.of(ofBlockVolumes("A"), StorageHealthReport.UNKNOWN)));
    assertThat(log.lines)
        .singleElement()
        .asString()
        .endsWith("[StorageDegraded/D volumeMode=Block]");
  }

  @Test
  void conditionsThatShareAnEntryAreNotLogged() {
    var ofOneAccessMode =
        new StorageHealthCondition(
            STORAGE_DEGRADED,
            "A",
            "other",
            AccessMode.READ_WRITE_ONCE,
            /* volumeMode= */ null, // Both modes, so it shares the entry for Block.
            /* lastTransitionTime= */ null);
    callWith(
        StorageHealthReport.combine(
            List.of(ofBlockVolumes("A"), StorageHealthReport.of(ofOneAccessMode))));
    assertThat(log.lines).isEmpty();
  }

  private void callWith(StorageHealthReport next) {
    report = next;
    calls++;
    var unused =
        driver.node().nodeGetStorageHealth(NodeGetStorageHealthRequest.getDefaultInstance());
  }

  /**
   * Returns a report with one condition of all block volumes for each reason. Its messages differ
   * from those of the last call, which must not count as a new problem.
   */
  private StorageHealthReport ofBlockVolumes(String... reasons) {
    return StorageHealthReport.of(
        Stream.of(reasons)
            .map(reason ->
                new StorageHealthCondition(
                    STORAGE_DEGRADED,
                    reason,
                    "call " + calls,
                    /* accessMode= */ null,
                    VolumeMode.BLOCK,
                    /* lastTransitionTime= */ null))
            .toList());
  }
}
