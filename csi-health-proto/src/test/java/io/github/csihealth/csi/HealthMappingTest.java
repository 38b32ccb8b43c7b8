package io.github.csihealth.csi;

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
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthMappingTest {

  @ParameterizedTest
  @CsvSource({"08011201 58, Degraded/X", "08021201 58, Inaccessible/X", "08031201 58, DataLoss/X"})
  void statusNumbersOnTheWireMatchTheSpecification(String hex, String condition) throws Exception {
    byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
    VolumeHealth health =
        VolumeHealth.newBuilder().addHealthStatuses(VolumeHealthEntry.parseFrom(bytes)).build();
    assertThat(HealthMapping.toReport(health).conditions()).singleElement().hasToString(condition);
  }

  /** The KEP's text numbers the statuses differently. */
  @Test
  void noStatusNumberOfTheKepReadsAsHealthy() {
    for (int status = 0; status <= 3; status++) {
      VolumeHealth health = ScriptedDriver.health("v1", ScriptedDriver.entry(status, "X", ""));
      assertThat(HealthMapping.toReport(health).isHealthy()).isFalse();
      assertThat(storage(status, VolumeCapability.newBuilder()).isHealthy()).isFalse();
    }
  }

  @ParameterizedTest
  @CsvSource({"0", "4", "99", "-1"})
  void anUnrecognizedStatusIsUnknown(int status) {
    VolumeHealthReport report =
        HealthMapping.toReport(
            ScriptedDriver.health("v1", ScriptedDriver.entry(status, "NewThing", "")));
    assertThat(report.isUnknown()).isTrue();
    assertThat(report.problems().get(0)).contains("NewThing");
    assertThat(storage(status, VolumeCapability.newBuilder()).isUnknown()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"0, Unknown, StorageHealthUnknown", "4, 4, 4", "5, 5, 5", "-1, -1, -1"})
  void theNumberOfANewerStatusIsKept(int status, String volumeText, String storageText) {
    VolumeHealthReport report =
        HealthMapping.toReport(
            ScriptedDriver.health("v1", ScriptedDriver.entry(status, "Moving", "")));

    assertThat(report.unknownConditions().get(0).statusText()).isEqualTo(volumeText);
    assertThat(report.problems().get(0)).endsWith(volumeText + "/Moving");
    assertThat(
            storage(status, VolumeCapability.newBuilder()).unknownConditions().get(0).statusText())
        .isEqualTo(storageText);
  }

  @Test
  void conditionsWhoseModesOverlapGiveEachEntryOnce() {
    var degraded = StorageHealthStatusType.STORAGE_DEGRADED;
    StorageHealthReport report =
        StorageHealthReport.of(
            new StorageHealthCondition(
                degraded, "Slow", "a", AccessMode.READ_WRITE_MANY, null, null),
            new StorageHealthCondition(degraded, "Slow", "b", null, VolumeMode.BLOCK, null),
            new StorageHealthCondition(
                degraded, "Slow", "c", AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK, null));

    assertThat(HealthMapping.toMessage(report).getBackendHealthList())
        .extracting(StorageBackendHealth::getVolumeCapability)
        .doesNotHaveDuplicates()
        .hasSize(5);
  }

  /** The bytes are a VolumeStatus, whose field 2 was the condition. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1200                        | healthy",
        "1202 0800                   | healthy",
        "1205 0801 120178            | abnormal x",
        "0a0178 1202 0801 1203120178 | abnormal x",
        "1202 0801 1202 0800         | healthy",
        "0a0178                      | nothing",
        "1001                        | nothing",
        "1201 ff                     | nothing",
        "1202 0801 1201 ff           | nothing",
        "1203 0a0178                 | nothing"
      })
  void aLegacyConditionIsParsedUnlessAbsentOrMalformed(String hex, String expected)
      throws Exception {
    var status = VolumeStatus.parseFrom(HexFormat.of().parseHex(hex.replace(" ", "")));
    String said =
        LegacyCondition.read("v1", status)
            .map(HealthMapping::toReport)
            .map(
                report ->
                    report.equals(VolumeHealthReport.HEALTHY)
                        ? "healthy"
                        : "abnormal " + report.conditions().get(0).message())
            .orElse("nothing");
    assertThat(said).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "SINGLE_NODE_WRITER,        READ_WRITE_ONCE",
    "SINGLE_NODE_READER_ONLY,   READ_WRITE_ONCE",
    "SINGLE_NODE_MULTI_WRITER,  READ_WRITE_ONCE",
    "SINGLE_NODE_SINGLE_WRITER, READ_WRITE_ONCE_POD",
    "MULTI_NODE_READER_ONLY,    READ_ONLY_MANY",
    "MULTI_NODE_SINGLE_WRITER,  READ_WRITE_MANY",
    "MULTI_NODE_MULTI_WRITER,   READ_WRITE_MANY"
  })
  void aStorageConditionSaysWhichVolumesItAffects(Mode mode, AccessMode expected) {
    var capability =
        VolumeCapability.newBuilder()
            .setAccessMode(VolumeCapability.AccessMode.newBuilder().setMode(mode));
    capability.getMountBuilder();
    assertThat(storage(1, capability).conditions())
        .containsExactly(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_DEGRADED,
                "Slow",
                "m",
                expected,
                VolumeMode.FILESYSTEM,
                null));
    capability.getBlockBuilder();
    assertThat(storage(2, capability).conditions())
        .containsExactly(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_UNREACHABLE,
                "Slow",
                "m",
                expected,
                VolumeMode.BLOCK,
                null));
  }

  private static StorageHealthReport storage(int status, VolumeCapability.Builder capability) {
    var backend =
        StorageBackendHealth.newBuilder()
            .setStatusValue(status)
            .setReason("Slow")
            .setMessage("m")
            .setVolumeCapability(capability);
    return HealthMapping.toReport(
        NodeGetStorageHealthResponse.newBuilder().addBackendHealth(backend).build());
  }

  @Test
  void aStorageConditionWithoutACapabilityAffectsAllVolumes() {
    var backend = StorageBackendHealth.newBuilder().setStatusValue(1).setReason("Slow");
    var response = NodeGetStorageHealthResponse.newBuilder().addBackendHealth(backend).build();
    assertThat(HealthMapping.toReport(response).conditions())
        .containsExactly(
            new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", ""));
  }

  @Test
  void aStorageConditionForAnUnknownCapabilityIsUnknown() {
    assertThat(storage(1, VolumeCapability.newBuilder()).isUnknown()).isTrue();
  }

  @Test
  void aResponseWithoutVolumeHealthIsUnknown() {
    assertThat(HealthMapping.toReport(VolumeHealth.getDefaultInstance()).isUnknown()).isTrue();
    assertThat(
            HealthMapping.toReport(VolumeHealth.newBuilder().setVolumeId("v").build()).isHealthy())
        .isTrue();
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
    assertThat(received.conditions()).isEqualTo(partial.conditions());
  }
}
