package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which entries of a response Kubernetes can store, and which requirement the others miss. */
class ReportRulesTest {
  private static final int MAX_CONDITIONS = 16;
  private static final int MAX_MESSAGE_BYTES = 1024;

  @Test
  void eachProblemOfTheModelNamesOnlyItsOwnRequirement() {
    VolumeHealthEntry valid = degraded("PathDown");
    int undefinedStatus = 99;
    String tooLong = "x".repeat(MAX_MESSAGE_BYTES + 1);

    assertUnmet(
        "statuses and modes", List.of(valid.toBuilder().setStatusValue(undefinedStatus).build()));
    assertUnmet("a reason of", List.of(degraded("path-down")));
    assertUnmet("a message of", List.of(valid.toBuilder().setMessage(tooLong).build()));
    assertUnmet("each status and reason only once", List.of(valid, valid));
    assertUnmet(
        "at most 16",
        IntStream.range(0, MAX_CONDITIONS + 1).mapToObj(i -> degraded("Path" + i)).toList());
  }

  @Test
  void theMarkerOfAFailedCheckIsValidOnlyOnceAndBesideAFault() {
    VolumeHealthEntry marker = marker("HealthUnknown");
    VolumeHealthEntry fault = degraded("PathDown");

    assertThat(Report.of(FakeDriver.health("vol-1", fault, marker)).problems()).isEmpty();
    assertUnmet("statuses and modes", List.of(marker));
    assertUnmet("statuses and modes", List.of(fault, marker, marker));
    assertUnmet(
        "statuses and modes", List.of(fault, degraded("Slow").toBuilder().clearStatus().build()));
  }

  @Test
  void theMarkerCountsTowardTheLimitOfStorageConditions() {
    var response = NodeGetStorageHealthResponse.newBuilder();
    response.addBackendHealthBuilder().setReason("HealthUnknown"); // The marker is entry 1.
    for (int entries = 2; entries <= MAX_CONDITIONS + 1; entries++) {
      response
          .addBackendHealthBuilder()
          .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
          .setReason("Path" + entries);
      assertThat(Report.of(response.build()).problems().isEmpty())
          .isEqualTo(entries <= MAX_CONDITIONS);
    }
  }

  @Test
  void storageConditionsAreToldApartByTheirWholeCapability() {
    assertThat(storageFaultOn(List.of("ext4", "xfs")).problems()).isEmpty();
    assertThat(ReportRules.unmetRequirements(storageFaultOn(List.of("ext4", "xfs", "xfs"))))
        .singleElement()
        .asString()
        .startsWith("each status and reason only once");
    assertThat(
            ReportRules.unmetRequirements(
                storageFaultOn(IntStream.range(0, 17).mapToObj(i -> "fs" + i).toList())))
        .containsExactly("at most 16 conditions");
  }

  private static Report storageFaultOn(List<String> fsTypes) {
    var response = NodeGetStorageHealthResponse.newBuilder();
    for (String fsType : fsTypes) {
      var capability = VolumeDriver.mountCapability(Mode.SINGLE_NODE_WRITER).toBuilder();
      capability.getMountBuilder().setFsType(fsType);
      response
          .addBackendHealthBuilder()
          .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
          .setReason("PathLost")
          .setMessage("entry " + response.getBackendHealthCount())
          .setVolumeCapability(capability);
    }
    return Report.of(response.build());
  }

  @Test
  void reasonsAreComparedInFull() {
    String start = "R".repeat(400); // Longer than the 300 characters that a detail quotes.
    assertThat(new Report.Entry("DEGRADED", start + "A", /* message= */ "", /* modes= */ "").key())
        .isNotEqualTo(
            new Report.Entry("DEGRADED", start + "B", /* message= */ "", /* modes= */ "").key());
  }

  @Test
  void theMarkersOfARepeatedFindingAreValid() {
    // While its check fails, a driver may repeat an earlier fault, marked with LastKnownHealth.
    VolumeHealth repeated =
        FakeDriver.health(
            "a",
            FakeDriver.entry(VolumeHealthErrorType.DATA_LOSS, "Lost", ""),
            marker("LastKnownHealth"),
            marker("HealthUnknown"));

    assertThat(Report.of(repeated).problems()).isEmpty();
  }

  /** A marker is an entry without a status. */
  private static VolumeHealthEntry marker(String reason) {
    return VolumeHealthEntry.newBuilder().setReason(reason).build();
  }

  private static void assertUnmet(String requirement, List<VolumeHealthEntry> entries) {
    var health = VolumeHealth.newBuilder().setVolumeId("vol-1").addAllHealthStatuses(entries);
    assertThat(ReportRules.unmetRequirements(Report.of(health.build())))
        .singleElement()
        .asString()
        .startsWith(requirement);
  }

  private static VolumeHealthEntry degraded(String reason) {
    return VolumeHealthEntry.newBuilder()
        .setStatus(VolumeHealthErrorType.DEGRADED)
        .setReason(reason)
        .build();
  }
}
