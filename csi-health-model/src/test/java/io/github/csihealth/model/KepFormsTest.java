package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The examples and Go types in KEP-1432, and in Kubernetes' page on volume health monitoring. */
class KepFormsTest {
  private static final String TIME = "2026-07-20T12:00:00Z";

  /** A condition as Kubernetes shipped it, in the KEP's list, and without a list. */
  private static List<String> forms(String status, String reason) {
    String condition =
        "'status': '%s', 'reason': '%s', 'message': 'text'".formatted(status, reason);
    return List.of(
        "'healthConditions': [{" + condition + "}]",
        "'conditions': [{" + condition + "}]",
        condition);
  }

  /** Like the examples, the object has neither metadata nor a spec. */
  private static String object(String kind, String status) {
    return "{'kind': '%s', 'status': {%s}}".formatted(kind, status).replace('\'', '"');
  }

  private static CsiNode csiNode(String entries) {
    return CsiNode.parse(object("CSINode", "'storageHealth': [" + entries + "]"));
  }

  /**
   * The last two rows have CSI's spelling, as in one of the KEP's user stories. Kubernetes does not
   * store that spelling, so it reads as unknown.
   */
  @ParameterizedTest
  @CsvSource({
    // status, reason, the status that is read
    "Inaccessible, VolumeNotFound,         INACCESSIBLE",
    "Inaccessible, DiskFailure,            INACCESSIBLE",
    "DataLoss,     DiskFailure,            DATA_LOSS",
    "Degraded,     HighLatency,            DEGRADED",
    "Degraded,     MultipathLoss,          DEGRADED",
    "DEGRADED,     PartialActivation,      UNKNOWN",
    "INACCESSIBLE, ThinPoolOutOfDataSpace, UNKNOWN"
  })
  void noFaultOfAVolumeReadsAsHealthy(String status, String reason, VolumeHealthStatusType read) {
    for (String form : forms(status, reason)) {
      String fields = form + ", 'lastTransitionTime': '" + TIME + "'";
      Claim claim =
          Claim.parse(object("PersistentVolumeClaim", "'healthStatus': {" + fields + "}"));
      Pod pod = Pod.parse(object("Pod", "'volumeHealth': [{'name': 'data', " + fields + "}]"));

      for (VolumeHealthStatus health : List.of(claim.health(), pod.volumeHealthOf("data"))) {
        assertThat(health.get(read, reason)).as(form).isPresent();
        assertThat(health.lastTransitionTime()).isEqualTo(Instant.parse(TIME));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    // status, reason, the status that is read
    "StorageUnreachable, NetworkPartition,      STORAGE_UNREACHABLE",
    "StorageDegraded,    PhysicalVolumeMissing, STORAGE_DEGRADED",
    "STORAGE_DEGRADED,   PhysicalVolumeMissing, UNKNOWN"
  })
  void noFaultOfABackendReadsAsHealthy(String status, String reason, StorageHealthStatusType read) {
    for (String form : forms(status, reason)) {
      assertThat(csiNode("{'name': 'd', " + form + "}").storageHealthOf("d").get(read, reason))
          .as(form)
          .hasSize(1);
    }
  }

  @Test
  void theFlatEntriesOfADriverKeepTheirModesAndTimes() {
    CsiNode node =
        csiNode(
            """
            {'name': 'd', 'status': 'StorageDegraded', 'reason': 'Slow', 'accessModes': []},
            {'name': 'other', 'status': 'StorageDegraded', 'reason': 'Other'},
            {'name': 'd', 'status': 'StorageUnreachable', 'reason': 'Cut', 'volumeMode': 'Block',
             'accessModes': ['ReadWriteMany', 'ReadOnlyMany'], 'lastTransitionTime': '%s'}\
            """
                .formatted(TIME));

    assertThat(node.storageHealthOf("d").conditions())
        .map(each ->
            tuple(each.reason(), each.accessMode(), each.volumeMode(), each.lastTransitionTime()))
        .containsExactlyInAnyOrder(
            tuple("Slow", null, null, null),
            tuple("Cut", AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK, Instant.parse(TIME)),
            tuple("Cut", AccessMode.READ_ONLY_MANY, VolumeMode.BLOCK, Instant.parse(TIME)));
  }
}
