package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.NO_STATUS;
import static io.github.csihealth.csi.CsiMessages.entry;
import static io.github.csihealth.csi.CsiMessages.health;
import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_UNREACHABLE_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.internal.mapping.LegacyCondition;
import io.github.csihealth.csi.v1.ListVolumesResponse.VolumeStatus;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The reports that {@link HealthMapping} makes of messages. */
class HealthMappingTest {
  /** The first number that CSI defines neither for a volume nor for storage. */
  private static final int FIRST_UNDEFINED_STATUS = 4;

  /** The bytes are an entry: {@code 08} and its status, then {@code 1201 58} for the reason "X". */
  @ParameterizedTest
  @CsvSource({
    "0801 1201 58, Degraded/X",
    "0802 1201 58, Inaccessible/X",
    "0803 1201 58, DataLoss/X"
  })
  void statusNumbersOnTheWireMatchTheSpecification(String hex, String condition) throws Exception {
    byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
    VolumeHealth health =
        VolumeHealth.newBuilder().addHealthStatuses(VolumeHealthEntry.parseFrom(bytes)).build();
    assertThat(HealthMapping.toReport(health).faults()).singleElement().hasToString(condition);
  }

  /** CSI defines statuses from 1 to 3 at most, and 0 means that none is set. */
  @ParameterizedTest
  @CsvSource({"0", "4", "99", "-1"})
  void anUnrecognizedStatusIsUnknown(int status) {
    VolumeHealthReport report = HealthMapping.toReport(health("v1", entry(status, "NewThing", "")));
    assertThat(report.isUnknown()).isTrue();
    assertThat(report.problems().get(0)).contains("NewThing");
    assertThat(storageReport(status, blockCapability(Mode.SINGLE_NODE_WRITER)).isUnknown())
        .isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    // status, reason, is unknown
    "0, NewThing, false",
    "4, NewThing, false",
    "4, HealthUnknown, false",
    "0, HealthUnknown, true"
  })
  void besideAFaultOnlyTheMarkerOfAFailedCheckCounts(int status, String reason, boolean isUnknown) {
    VolumeHealthReport volume =
        HealthMapping.toReport(
            health("v1", entry(status, reason, ""), entry(DEGRADED_VALUE, "Slow", "")));
    StorageHealthReport storage =
        HealthMapping.toReport(
            NodeGetStorageHealthResponse.newBuilder()
                .addBackendHealth(
                    StorageBackendHealth.newBuilder().setStatusValue(status).setReason(reason))
                .addBackendHealth(
                    StorageBackendHealth.newBuilder()
                        .setStatusValue(STORAGE_DEGRADED_VALUE)
                        .setReason("Slow"))
                .build());

    assertThat(volume.faults()).hasSize(1);
    assertThat(volume.isUnknown()).isEqualTo(isUnknown);
    assertThat(storage.faults()).hasSize(1);
    assertThat(storage.isUnknown()).isEqualTo(isUnknown);
  }

  /** A list can have a volume twice. An entry with only status 0 does not show what has ended. */
  @ParameterizedTest
  @CsvSource({"0, true", "4, false"})
  void aMessageWithOnlyStatusZeroIsAFailedCheckInASum(int status, boolean isUnknown) {
    var odd = HealthMapping.toReport(health("v1", entry(status, "NewThing", "")));
    var slow = HealthMapping.toReport(health("v1", entry(DEGRADED_VALUE, "Slow", "")));

    assertThat(odd.plus(slow).isUnknown()).isEqualTo(isUnknown);
  }

  @Test
  void theStatusAfterTheTwoOfStorageIsUnknown() {
    int onlyDefinedForVolumes = 3;
    assertThat(
            storageReport(onlyDefinedForVolumes, blockCapability(Mode.SINGLE_NODE_WRITER))
                .isUnknown())
        .isTrue();
  }

  /** The status 0 means that none is set, so it gets a name instead of its number. */
  @ParameterizedTest
  @CsvSource({
    // status, volumeText, storageText
    "0, Unknown, StorageHealthUnknown",
    "4, 4, 4",
    "5, 5, 5",
    "-1, -1, -1"
  })
  void theNumberOfANewerStatusIsKept(int status, String volumeText, String storageText) {
    VolumeHealthReport report = HealthMapping.toReport(health("v1", entry(status, "Moving", "")));

    assertThat(report.unknownConditions().get(0).statusText()).isEqualTo(volumeText);
    assertThat(report.problems().get(0)).endsWith(volumeText + "/Moving");
    assertThat(
            storageReport(status, blockCapability(Mode.SINGLE_NODE_WRITER))
                .unknownConditions()
                .get(0)
                .statusText())
        .isEqualTo(storageText);
  }

  /**
   * The bytes are a VolumeStatus, whose field 2 ({@code 12}) was the condition. In that, {@code 08}
   * begins the flag "abnormal" and {@code 12} the message.
   */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      value = {
        // content | hex | expected
        "an empty condition              | 1200                        | healthy",
        "not abnormal                    | 1202 0800                   | healthy",
        "abnormal with a message         | 1205 0801 120178            | abnormal x",
        "a node ID, then two parts       | 0a0178 1202 0801 1203120178 | abnormal x",
        "a later part resets the flag    | 1202 0801 1202 0800         | healthy",
        "only a node ID                  | 0a0178                      | nothing",
        "a number instead of a condition | 1001                        | nothing",
        "a malformed condition           | 1201 ff                     | nothing",
        "a malformed second part         | 1202 0801 1201 ff           | nothing",
        "a text instead of the flag      | 1203 0a0178                 | nothing"
      })
  void aLegacyConditionIsParsedUnlessAbsentOrMalformed(String content, String hex, String expected)
      throws Exception {
    var status = VolumeStatus.parseFrom(HexFormat.of().parseHex(hex.replace(" ", "")));
    String parsed =
        LegacyCondition.read("v1", status)
            .map(HealthMapping::toReport)
            .map(report ->
                report.equals(VolumeHealthReport.HEALTHY)
                    ? "healthy"
                    : "abnormal " + report.faults().get(0).message())
            .orElse("nothing");
    assertThat(parsed).as(content).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    // mode, expected
    "SINGLE_NODE_WRITER,        READ_WRITE_ONCE",
    "SINGLE_NODE_READER_ONLY,   READ_WRITE_ONCE",
    "SINGLE_NODE_MULTI_WRITER,  READ_WRITE_ONCE",
    "SINGLE_NODE_SINGLE_WRITER, READ_WRITE_ONCE_POD",
    "MULTI_NODE_READER_ONLY,    READ_ONLY_MANY",
    "MULTI_NODE_SINGLE_WRITER,  READ_WRITE_MANY",
    "MULTI_NODE_MULTI_WRITER,   READ_WRITE_MANY"
  })
  void aStorageConditionSaysWhichVolumesItAffects(Mode mode, AccessMode expected) {
    var mount = capability(mode).setMount(VolumeCapability.MountVolume.getDefaultInstance());

    assertThat(storageReport(STORAGE_DEGRADED_VALUE, mount).faults())
        .containsExactly(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_DEGRADED,
                "Slow",
                "m",
                expected,
                VolumeMode.FILESYSTEM,
                /* lastTransitionTime= */ null));

    assertThat(storageReport(STORAGE_UNREACHABLE_VALUE, blockCapability(mode)).faults())
        .containsExactly(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_UNREACHABLE,
                "Slow",
                "m",
                expected,
                VolumeMode.BLOCK,
                /* lastTransitionTime= */ null));
  }

  @Test
  void aStorageConditionWithoutACapabilityAffectsAllVolumes() {
    var backend =
        StorageBackendHealth.newBuilder().setStatusValue(STORAGE_DEGRADED_VALUE).setReason("Slow");
    var response = NodeGetStorageHealthResponse.newBuilder().addBackendHealth(backend).build();
    assertThat(HealthMapping.toReport(response).faults())
        .containsExactly(
            new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", ""));
  }

  @Test
  void aStorageConditionForAnUnknownCapabilityIsUnknown() {
    assertThat(storageReport(STORAGE_DEGRADED_VALUE, VolumeCapability.newBuilder()).isUnknown())
        .isTrue();
  }

  @Test
  void aResponseWithoutVolumeHealthIsUnknown() {
    assertThat(HealthMapping.toReport(VolumeHealth.getDefaultInstance()).isUnknown()).isTrue();
    assertThat(
            HealthMapping.toReport(VolumeHealth.newBuilder().setVolumeId("v").build()).isHealthy())
        .isTrue();
  }

  @Test
  void aFaultThatTheDriverOnlyRepeatsIsUnknownHealth() {
    var message =
        health(
            "vol-1",
            entry(INACCESSIBLE_VALUE, "Offline", ""),
            entry(NO_STATUS, "LastKnownHealth", ""),
            entry(NO_STATUS, "HealthUnknown", ""));

    assertThat(HealthMapping.toReport(message)).isEqualTo(VolumeHealthReport.UNKNOWN);
  }

  @Test
  void aFaultThatFollowsTheRepeatedOnesIsANewFinding() {
    var message =
        health(
            "vol-1",
            entry(INACCESSIBLE_VALUE, "Offline", ""),
            entry(NO_STATUS, "LastKnownHealth", ""),
            entry(DEGRADED_VALUE, "Slow", ""),
            entry(NO_STATUS, "HealthUnknown", ""));

    VolumeHealthReport report = HealthMapping.toReport(message);
    assertThat(report.faults()).singleElement().hasToString("Degraded/Slow");
    assertThat(report.isUnknown()).isTrue();
  }

  @Test
  void markersAreNotCountedAmongTheUnrecognizedStatuses() {
    var message =
        health(
            "vol-1",
            entry(DEGRADED_VALUE, "Slow", ""),
            // The marker that ends the repeated conditions.
            entry(NO_STATUS, "LastKnownHealth", ""),
            entry(DEGRADED_VALUE, "Full", ""),
            entry(FIRST_UNDEFINED_STATUS, "New", ""),
            // The marker of a failed check, which is a problem of its own.
            entry(NO_STATUS, "HealthUnknown", ""));

    assertThat(HealthMapping.toReport(message).problems())
        .containsExactly(
            "unknown status or mode, not written: 4/New",
            "health could not be determined: Unknown/HealthUnknown");
  }

  @Test
  void anUnrecognizedStorageStatusIsNamedBesideAFailedCheck() {
    var response = NodeGetStorageHealthResponse.newBuilder();
    response.addBackendHealthBuilder().setStatusValue(STORAGE_DEGRADED_VALUE).setReason("Slow");
    response.addBackendHealthBuilder().setStatusValue(FIRST_UNDEFINED_STATUS).setReason("New");
    response.addBackendHealthBuilder().setReason("HealthUnknown");

    assertThat(HealthMapping.toReport(response.build()).problems())
        .containsExactly(
            "unknown status or mode, not written: 4/New",
            "health could not be determined: StorageHealthUnknown/HealthUnknown");
  }

  /** Maps a response with one entry, whose reason is "Slow" and whose message is "m". */
  private static StorageHealthReport storageReport(
      int status, VolumeCapability.Builder capability) {
    var backend =
        StorageBackendHealth.newBuilder()
            .setStatusValue(status)
            .setReason("Slow")
            .setMessage("m")
            .setVolumeCapability(capability);
    return HealthMapping.toReport(
        NodeGetStorageHealthResponse.newBuilder().addBackendHealth(backend).build());
  }

  private static VolumeCapability.Builder capability(Mode mode) {
    return VolumeCapability.newBuilder()
        .setAccessMode(VolumeCapability.AccessMode.newBuilder().setMode(mode));
  }

  private static VolumeCapability.Builder blockCapability(Mode mode) {
    return capability(mode).setBlock(VolumeCapability.BlockVolume.getDefaultInstance());
  }
}
