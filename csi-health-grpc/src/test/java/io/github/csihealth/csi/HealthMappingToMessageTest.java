package io.github.csihealth.csi;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The messages that {@link HealthMapping} makes of reports. A storage entry names either no mode,
 * or both an access mode and a volume mode. So a condition with only one of them takes an entry for
 * each of the four access modes, or of the two volume modes.
 */
class HealthMappingToMessageTest {

  @Test
  void aReportSurvivesARoundTripThroughItsMessage() {
    var volume =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DATA_LOSS, "BlocksLost", "17 blocks"),
            new VolumeHealthCondition(INACCESSIBLE, "NoPath", ""),
            new VolumeHealthCondition(DEGRADED, "ReplicaDown", "1 of 3"));
    var storage =
        StorageHealthReport.of(
            new StorageHealthCondition(STORAGE_UNREACHABLE, "NoPath", ""),
            pathLost(AccessMode.READ_WRITE_ONCE, VolumeMode.BLOCK),
            pathLost(AccessMode.READ_WRITE_ONCE_POD, VolumeMode.FILESYSTEM),
            pathLost(AccessMode.READ_ONLY_MANY, VolumeMode.FILESYSTEM),
            pathLost(AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK));

    assertThat(HealthMapping.toReport(HealthMapping.toMessage("vol-1", volume))).isEqualTo(volume);
    assertThat(HealthMapping.toReport(HealthMapping.toMessage(storage))).isEqualTo(storage);
  }

  /** The limit is 128 bytes. A truncated reason ends with a hash, so that it stays distinct. */
  @Test
  void reasonsAndMessagesAreTruncatedToTheCsiLimit() {
    String reason = "R".repeat(200);
    var report =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DEGRADED, reason + "a", "m" + "\u20ac".repeat(50)),
            new VolumeHealthCondition(DEGRADED, reason + "b", ""));

    var entries = HealthMapping.toMessage("vol-1", report).getHealthStatusesList();

    assertThat(entries).extracting(VolumeHealthEntry::getReason).hasSize(2).doesNotHaveDuplicates();
    assertThat(entries).allSatisfy(entry -> assertThat(entry.getReason()).hasSize(128));
    // A euro sign has three bytes, so a 43rd would exceed the 128 bytes.
    assertThat(entries.get(0).getMessage()).isEqualTo("m" + "\u20ac".repeat(42));
  }

  @Test
  void theReasonsAndMessagesOfTheStorageAreTruncatedToo() {
    String reason = "R".repeat(200);
    var report =
        StorageHealthReport.of(
            new StorageHealthCondition(STORAGE_DEGRADED, reason + "a", "m" + "\u20ac".repeat(50)),
            new StorageHealthCondition(STORAGE_DEGRADED, reason + "b", ""));

    var entries = HealthMapping.toMessage(report).getBackendHealthList();

    assertThat(entries)
        .extracting(StorageBackendHealth::getReason)
        .hasSize(2)
        .doesNotHaveDuplicates();
    assertThat(entries).allSatisfy(entry -> assertThat(entry.getReason()).hasSize(128));
    // A euro sign has three bytes, so a 43rd would exceed the 128 bytes.
    assertThat(entries.get(0).getMessage()).isEqualTo("m" + "\u20ac".repeat(42));
  }

  @Test
  void aConditionOfAllBlockVolumesNamesEachAccessMode() {
    var message =
        HealthMapping.toMessage(
            StorageHealthReport.of(pathLost(/* accessMode= */ null, VolumeMode.BLOCK)));

    assertThat(HealthMapping.toReport(message).faults())
        .containsExactly(
            pathLost(AccessMode.READ_WRITE_ONCE, VolumeMode.BLOCK),
            pathLost(AccessMode.READ_ONLY_MANY, VolumeMode.BLOCK),
            pathLost(AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK),
            pathLost(AccessMode.READ_WRITE_ONCE_POD, VolumeMode.BLOCK));
  }

  /** The kubelet drops a response with more than 16 entries. */
  @Test
  void onlyThe16WorstStorageConditionsAreSent() {
    var backends = HealthMapping.toMessage(reportWith21Entries()).getBackendHealthList();

    assertThat(backends).hasSize(16);
    assertThat(backends.get(0).getReason()).isEqualTo("NoPath");
  }

  @Test
  void aFailedCheckTakesTheLastOfThe16StorageEntries() {
    var report =
        StorageHealthReport.combine(List.of(reportWith21Entries(), StorageHealthReport.UNKNOWN));

    assertThat(HealthMapping.toMessage(report).getBackendHealthList())
        .extracting(StorageBackendHealth::getReason)
        .hasSize(16)
        .startsWith("NoPath")
        .endsWith("HealthUnknown");
  }

  /**
   * Returns five conditions of four entries each, and the more severe "NoPath", which takes one.
   */
  private static StorageHealthReport reportWith21Entries() {
    var conditions = new ArrayList<StorageHealthCondition>();
    for (int i = 0; i < 5; i++) {
      conditions.add(degraded("Slow" + i, "", /* accessMode= */ null, VolumeMode.BLOCK));
    }
    conditions.add(new StorageHealthCondition(STORAGE_UNREACHABLE, "NoPath", ""));
    return StorageHealthReport.of(conditions);
  }

  @Test
  void aConditionOfAllVolumesIsSentBeforeNarrowerOnes() {
    var ofAllVolumes = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "");
    var conditions = new ArrayList<>(List.of(ofAllVolumes));
    for (int i = 0; i < 4; i++) { // With four entries each, these alone fill the 16.
      conditions.add(pathLost(/* accessMode= */ null, VolumeMode.BLOCK).with("PathLost" + i, ""));
    }

    var message = HealthMapping.toMessage(StorageHealthReport.of(conditions));

    assertThat(HealthMapping.toReport(message).faults()).hasSize(16).contains(ofAllVolumes);
  }

  @Test
  void convertingUnknownHealthToAMessageFails() {
    var unknown =
        StorageHealthReport.of(
            new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, "Odd", ""));

    assertThatThrownBy(() -> HealthMapping.toMessage(unknown))
        .hasMessage("INTERNAL: the driver reports only unknown conditions for the storage");
  }

  /**
   * The entries are Block with each of the four access modes, and ReadWriteMany with Filesystem.
   */
  @Test
  void conditionsWhoseModesOverlapGiveEachEntryOnce() {
    StorageHealthReport report =
        StorageHealthReport.of(
            degraded("Slow", "a", AccessMode.READ_WRITE_MANY, /* volumeMode= */ null),
            degraded("Slow", "b", /* accessMode= */ null, VolumeMode.BLOCK),
            degraded("Slow", "c", AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK));

    assertThat(HealthMapping.toMessage(report).getBackendHealthList())
        .extracting(StorageBackendHealth::getVolumeCapability)
        .doesNotHaveDuplicates()
        .hasSize(5);
  }

  @Test
  void aPartlyUnknownReportIsNotSentAsComplete() {
    var partial =
        VolumeHealthReport.combine(
            List.of(
                VolumeHealthReport.UNKNOWN,
                VolumeHealthReport.of(VolumeHealthCondition.abnormal(""))));
    VolumeHealthReport received = HealthMapping.toReport(HealthMapping.toMessage("v1", partial));
    assertThat(received.isUnknown()).isTrue();
    assertThat(received.faults()).isEqualTo(partial.faults());
  }

  private static StorageHealthCondition pathLost(AccessMode accessMode, VolumeMode volumeMode) {
    return degraded("PathLost", "", accessMode, volumeMode);
  }

  /** Returns a condition for the volumes with these modes. Null stands for all modes. */
  private static StorageHealthCondition degraded(
      String reason, String message, AccessMode accessMode, VolumeMode volumeMode) {
    return new StorageHealthCondition(
        STORAGE_DEGRADED, reason, message, accessMode, volumeMode, /* lastTransitionTime= */ null);
  }
}
