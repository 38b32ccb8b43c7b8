package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Collections2;
import com.google.common.collect.ImmutableMap;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The health that the vSphere driver and csi-addons write into annotations of a PVC. */
class ForeignAnnotationsTest {

  private static final String VSPHERE = "volumehealth.storage.kubernetes.io/health";
  private static final String CSI_ADDONS = "csiaddons.openshift.io/volumehealth.";
  private static final Instant TIME = Instant.parse("2026-04-03T09:32:36Z");

  /** Parses a PVC that was created at {@link #TIME}. */
  private static Claim claim(Map<String, String> annotations) {
    String claim = "{\"metadata\": {\"creationTimestamp\": \"%s\", \"annotations\": %s}}";
    return Claim.parse(claim.formatted(TIME, new JsonMapper().valueToTree(annotations)));
  }

  @Test
  void vsphereReportsAnInaccessibleVolume() {
    Claim claim =
        claim(
            Map.of(
                VSPHERE, "inaccessible", VSPHERE + "-timestamp", "Fri Apr  3 09:32:36 UTC 2026"));
    assertThat(claim.place()).isEqualTo(HealthPlace.VSPHERE);
    assertThat(claim.health().lastTransitionTime()).isEqualTo(TIME);
    assertThat(claim.health().conditions())
        .containsExactly(new VolumeHealthCondition(INACCESSIBLE, "VolumeInaccessible", ""));
    assertThat(claim.problems()).isEmpty();
  }

  /** Go prints the offset for a zone that has no abbreviation. */
  @ParameterizedTest
  @CsvSource({
    "Fri Apr  3 12:32:36 +03 2026",
    "Fri Apr  3 06:32:36 -03 2026",
    "Fri Apr  3 15:17:36 +0545 2026",
    "Fri Apr  3 09:32:36 -00 2026",
    "Fri Apr  3 11:32:36 CEST 2026",
    "Fri Apr  3 02:32:36 PDT 2026",
    "Fri Apr  3 18:32:36 JST 2026",
    "Fri Apr  3 15:02:36 IST 2026",
    "Fri Apr  3 10:32:36 BST 2026"
  })
  void vsphereWritesItsLocalTime(String time) {
    Claim claim = claim(Map.of(VSPHERE, "inaccessible", VSPHERE + "-timestamp", time));
    assertThat(claim.health().lastTransitionTime()).isEqualTo(TIME);
    assertThat(claim.problems()).isEmpty();
  }

  @Test
  void vsphereReportsAnAccessibleVolume() {
    Claim claim = claim(Map.of(VSPHERE, "accessible"));
    assertThat(claim.health().conditions()).isEmpty();
    assertThat(claim.problems()).isEmpty();
  }

  @Test
  void anOddVsphereValueIsUnknownAndAnOddTimeIsAnotherProblem() {
    Claim claim = claim(Map.of(VSPHERE, "odd", VSPHERE + "-timestamp", "now"));
    assertThat(claim.health().conditions().get(0).status()).isEqualTo(UNKNOWN);
    assertThat(claim.problems()).hasSize(2);
  }

  @Test
  void csiAddonsReportsAreKeptByNodeAndApartFromThePvcHealth() {
    Claim claim =
        claim(
            Map.of(
                CSI_ADDONS + "6aed389b",
                "{\"state\": \"unhealthy\", \"since\": \"2026-04-03T09:32:36Z\", \"node\": \"n1\"}",
                CSI_ADDONS + "7c4f36ac",
                "{\"state\": \"healthy\", \"node\": \"n2\"}",
                CSI_ADDONS + "8d5f",
                "{\"state\": \"odd\"}"));
    assertThat(claim.health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(claim.place()).isEqualTo(HealthPlace.NONE);
    // A report that names no node is kept under the UID at the end of its annotation's name.
    assertThat(claim.nodeHealth()).containsOnlyKeys("n1", "n2", "8d5f");
    assertThat(claim.nodeHealth().get("n1"))
        .isEqualTo(new VolumeHealthStatus(List.of(VolumeHealthCondition.abnormal("")), TIME));
    assertThat(claim.nodeHealth().get("n2").conditions()).isEmpty();
    assertThat(claim.nodeHealth().get("8d5f").conditions().get(0).status()).isEqualTo(UNKNOWN);
  }

  /** So their health counts only from the PVC's creation on. */
  @Test
  void thirdPartyAnnotationsMayHaveComeWithACopy() {
    var vsphere = Map.of(VSPHERE, "inaccessible");
    var csiAddons = Map.of(CSI_ADDONS + "1", "{\"state\": \"unhealthy\"}");
    assertThat(claim(vsphere).healthNotBefore()).isEqualTo(TIME);
    assertThat(claim(csiAddons).healthNotBefore()).isEqualTo(TIME);
  }

  @Test
  void ofTwoReportsOfARecreatedNodeTheLaterCounts() {
    String report = "{\"node\": \"n1\", \"state\": \"%s\", \"lastChecked\": \"%s\"}";
    String earlier = report.formatted("unhealthy", TIME.minusSeconds(1));
    String later = report.formatted("healthy", TIME);
    for (var annotations :
        List.of(
            ImmutableMap.of(CSI_ADDONS + "1", earlier, CSI_ADDONS + "2", later),
            ImmutableMap.of(CSI_ADDONS + "1", later, CSI_ADDONS + "2", earlier))) {
      Claim claim = claim(annotations);
      assertThat(claim.nodeHealth())
          .isEqualTo(Map.of("n1", VolumeHealthStatus.reportedHealthy(null)));
      assertThat(claim.nodeLastChecked()).isEqualTo(Map.of("n1", TIME));
    }
  }

  @Test
  void aNodeThatGivesNoTimeHasNoLastCheck() {
    Claim claim = claim(Map.of(CSI_ADDONS + "1", "{\"state\": \"healthy\"}"));
    assertThat(claim.nodeLastChecked()).isEmpty();
  }

  /**
   * The node n1 has three reports, which are tried in every order. The first is a fault of January
   * 1. The second has the row's state and time. The third is healthy, and has the row's other time.
   * Null and the year 1, which is Go's zero time, are readable and mean "no time".
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # second  | time of the second     | time of the third      | node is healthy
          unhealthy | "yesterday"            | "2026-01-02T00:00:00Z" | false
          unhealthy | "2026-13-01T00:00:00Z" | "2026-01-02T00:00:00Z" | false
          unhealthy | 5                      | "2026-01-02T00:00:00Z" | false
          unhealthy | "yesterday"            | "today"                | false
          healthy   | "yesterday"            | "today"                | false
          healthy   | "yesterday"            | "2026-01-02T00:00:00Z" | true
          unhealthy | null                   | "2026-01-02T00:00:00Z" | true
          unhealthy | "0001-01-01T00:00:00Z" | "2026-01-02T00:00:00Z" | true
          """)
  void aFaultCountsIfAnUnreadableTimeMayMakeItTheLatestReport(
      String secondState, String secondTime, String thirdTime, boolean isHealthy) {
    String report = json("{'node': 'n1', 'state': '%s', 'lastChecked': %s}");
    List<String> reports =
        List.of(
            report.formatted("unhealthy", json("'2026-01-01T00:00:00Z'")),
            report.formatted(secondState, secondTime),
            report.formatted("healthy", thirdTime));
    for (List<String> order : Collections2.permutations(reports)) {
      var annotations = new LinkedHashMap<String, String>();
      order.forEach(each -> annotations.put(CSI_ADDONS + annotations.size(), each));
      assertThat(claim(annotations).nodeHealth().get("n1").isHealthy())
          .as("%s", order)
          .isEqualTo(isHealthy);
    }
  }
}
