package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeMode;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The log names the storage conditions for which a response has no room. */
@Isolated("other tests log too")
class StorageResponsesTest {
  private volatile StorageHealthReport report;
  private int calls;

  private final DriverLog log = new DriverLog();
  private final DriverServer driver =
      new DriverServer(
          HealthService.on(Runnable::run)
              .storage(request -> report)
              .addTo(new NodeGrpc.NodeImplBase() {}.bindService()));

  @AfterEach
  void stop() {
    driver.close();
    log.close();
  }

  @Test
  void aConditionThatDoesNotFitIsLoggedOnceWhileItLasts() {
    call(ofBlockVolumes("A", "B", "C", "D", "E"));
    call(ofBlockVolumes("A", "B", "C", "D", "E"));
    assertThat(log.lines)
        .singleElement()
        .asString()
        .endsWith("[StorageDegraded/E volumeMode=Block]");

    call(ofBlockVolumes("A", "B", "C", "D"));
    assertThat(log.lines).hasSize(1);
    call(ofBlockVolumes("A", "B", "C", "D", "E"));
    assertThat(log.lines).hasSize(2);
  }

  @Test
  void anotherConditionThatDoesNotFitIsLoggedToo() {
    call(ofBlockVolumes("A", "B", "C", "D", "E"));
    call(ofBlockVolumes("A", "B", "C", "D", "F"));

    assertThat(log.lines).hasSize(2).last().asString().endsWith("/F volumeMode=Block]");
  }

  @Test
  void healthResponsesLogsItOnceWhileItLasts() {
    for (int i = 0; i < 2; i++) {
      var unused =
          HealthResponses.storage(
              NodeGetStorageHealthRequest.getDefaultInstance(),
              ofBlockVolumes("A", "B", "C", "D", "E"));
    }

    assertThat(log.lines).hasSize(1);
  }

  @Test
  void healthResponsesLogsItToo() {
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
  void aRepeatedConditionThatDoesNotFitIsLogged() {
    call(ofBlockVolumes("A", "B", "C", "D"));
    call(StorageHealthReport.combine(List.of(ofBlockVolumes("A"), StorageHealthReport.UNKNOWN)));
    assertThat(log.lines)
        .singleElement()
        .asString()
        .endsWith("[StorageDegraded/D volumeMode=Block]");
  }

  @Test
  void conditionsThatShareAnEntryAreNotLogged() {
    var ofOneAccessMode =
        new StorageHealthCondition(
            STORAGE_DEGRADED, "A", "other", AccessMode.READ_WRITE_ONCE, null, null);
    call(
        StorageHealthReport.combine(
            List.of(ofBlockVolumes("A"), StorageHealthReport.of(ofOneAccessMode))));
    assertThat(log.lines).isEmpty();
  }

  private void call(StorageHealthReport next) {
    report = next;
    calls++;
    var unused =
        NodeGrpc.newBlockingStub(driver.channel)
            .nodeGetStorageHealth(NodeGetStorageHealthRequest.getDefaultInstance());
  }

  /** Returns a report whose messages differ from those of the last call. */
  private StorageHealthReport ofBlockVolumes(String... reasons) {
    return StorageHealthReport.of(
        Stream.of(reasons)
            .map(
                reason ->
                    new StorageHealthCondition(
                        STORAGE_DEGRADED, reason, "call " + calls, null, VolumeMode.BLOCK, null))
            .toList());
  }
}
