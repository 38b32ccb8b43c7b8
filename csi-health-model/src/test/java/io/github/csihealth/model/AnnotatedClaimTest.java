package io.github.csihealth.model;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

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
import org.junit.jupiter.params.provider.ValueSource;

/** Health is also read from annotations: ours, and those of others. */
class AnnotatedClaimTest {

  private static final String CSI_ADDONS = "csiaddons.openshift.io/volumehealth.";
  private static final Instant TIME = Instant.parse("2026-04-03T09:32:36Z");
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "m")), TIME);

  private static Claim claim(Map<String, String> annotations, String status) {
    return Claim.parse(
        """
        {"metadata": {"uid": "u1", "creationTimestamp": "%s", "annotations": %s}, "status": %s}
        """
            .formatted(TIME, new JsonMapper().valueToTree(annotations), status));
  }

  private static Map<String, String> ours(String health) {
    return Map.of(HealthAnnotation.HEALTH, health, HealthAnnotation.CLAIM_UID, "u1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{\"healthConditions\": []}",
        "{\"lastTransitionTime\": \"2026-01-01T00:00:00Z\"}"
      })
  void aStatusThatSaysNothingHidesNoAnnotation(String status) {
    Claim claim = claim(ours(SLOW.toJson()), "{\"healthStatus\": " + status + "}");
    assertThat(claim.health()).isEqualTo(SLOW);
    assertThat(claim.place()).isEqualTo(HealthPlace.ANNOTATION);
  }

  @Test
  void theStatusCountsBeforeTheAnnotation() {
    assertThat(claim(ours(SLOW.toJson()), "{}"))
        .matches(claim -> claim.health().equals(SLOW))
        .matches(claim -> claim.place() == HealthPlace.ANNOTATION);
    Claim both =
        claim(
            ours(SLOW.toJson()),
            "{\"healthStatus\": " + VolumeHealthStatus.reportedHealthy(TIME).toJson() + "}");
    assertThat(both.health().isReportedHealthy()).isTrue();
    assertThat(both.place()).isEqualTo(HealthPlace.STATUS);
    assertThat(both.healthIn(HealthPlace.ANNOTATION)).isEqualTo(SLOW);
    assertThat(claim(Map.of(), "{}").place()).isEqualTo(HealthPlace.NONE);
  }

  @Test
  void aBrokenAnnotationIsAProblemWithItsPath() {
    assertThat(claim(ours("{"), "{}").problems().toString())
        .startsWith("[metadata.annotations.csihealth.github.io/health: not JSON: ");
    assertThat(claim(ours("{\"healthConditions\": [{\"status\": \"Odd\"}]}"), "{}"))
        .satisfies(
            claim ->
                assertThat(claim.problems())
                    .containsExactly(
                        "metadata.annotations.csihealth.github.io/health.healthConditions[0].status:"
                            + " unknown value \"Odd\""))
        .satisfies(
            claim ->
                assertThat(claim.health().conditions())
                    .containsExactly(new VolumeHealthCondition(UNKNOWN, "", "")));
  }

  @Test
  void theVsphereDriverIsUnderstood() {
    String key = "volumehealth.storage.kubernetes.io/health";
    Claim sick =
        claim(
            Map.of(key, "inaccessible", key + "-timestamp", "Fri Apr  3 09:32:36 UTC 2026"), "{}");
    assertThat(sick.place()).isEqualTo(HealthPlace.VSPHERE);
    assertThat(sick.health().lastTransitionTime()).isEqualTo(TIME);
    assertThat(sick.health().conditions())
        .containsExactly(new VolumeHealthCondition(INACCESSIBLE, "VolumeInaccessible", ""));
    assertThat(sick.problems()).isEmpty();

    Claim accessible = claim(Map.of(key, "accessible"), "{}");
    assertThat(accessible.health().conditions()).isEmpty();
    assertThat(accessible.problems()).isEmpty();
    assertThat(claim(Map.of(key, "odd", key + "-timestamp", "now"), "{}"))
        .matches(claim -> claim.health().conditions().get(0).status() == UNKNOWN)
        .matches(claim -> claim.problems().size() == 2);
  }

  @Test
  void whatNodesSayIsKeptApart() {
    Claim claim =
        claim(
            Map.of(
                CSI_ADDONS + "6aed389b",
                "{\"state\": \"unhealthy\", \"since\": \"2026-04-03T09:32:36Z\", \"node\": \"n1\"}",
                CSI_ADDONS + "7c4f36ac",
                "{\"state\": \"healthy\", \"node\": \"n2\"}",
                CSI_ADDONS + "8d5f",
                "{\"state\": \"odd\"}"),
            "{}");
    assertThat(claim.health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(claim.place()).isEqualTo(HealthPlace.NONE);
    assertThat(claim.nodeHealth()).containsOnlyKeys("n1", "n2", "8d5f");
    assertThat(claim.nodeHealth().get("n1"))
        .isEqualTo(new VolumeHealthStatus(List.of(VolumeHealthCondition.abnormal("")), TIME));
    assertThat(claim.nodeHealth().get("n2").conditions()).isEmpty();
    assertThat(claim.nodeHealth().get("8d5f").conditions().get(0).status()).isEqualTo(UNKNOWN);
  }

  @Test
  void theAnnotationsOfAStatusAreReadBack() {
    Claim claim = claim(HealthAnnotation.of(SLOW, "u1"), "{}");
    assertThat(claim.health()).isEqualTo(SLOW);
    assertThat(claim.annotations()).isEqualTo(ours(SLOW.toJson()));
  }

  @Test
  void aRecoveryRemovesBothAnnotations() {
    assertThat(HealthAnnotation.of(VolumeHealthStatus.reportedHealthy(TIME), "u1"))
        .containsOnly(
            entry(HealthAnnotation.HEALTH, null), entry(HealthAnnotation.CLAIM_UID, null));
  }

  @Test
  void aCopyOfAPvcDoesNotInheritTheAnnotatedHealth() {
    Claim copy = claim(HealthAnnotation.of(SLOW, "u0"), "{}");
    assertThat(copy.health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(copy.problems()).singleElement().asString().contains("another PVC");
  }

  @ParameterizedTest
  @CsvSource({
    "velero.io/restore-name, 2026-04-03T09:32:35Z, true",
    "velero.io/restore-name, 2026-04-03T09:32:36Z, false",
    "velero.io/restore-name,                     , true",
    "app,                    2026-04-03T09:32:35Z, false"
  })
  void onlyARestoredStatusMustBeNoOlderThanThePvc(
      String label, Instant since, boolean mayBeCopied) {
    Claim claim =
        Claim.parse(
            """
            {"metadata": {"creationTimestamp": "%s", "labels": {"%s": "x"}},
             "status": {"healthStatus": %s}}
            """
                .formatted(TIME, label, SLOW.since(since).toJson()));
    assertThat(claim.mayHaveCopiedHealth()).isEqualTo(mayBeCopied);
  }

  @Test
  void thirdPartyAnnotationsMayHaveComeWithACopy() {
    var vsphere = Map.of("volumehealth.storage.kubernetes.io/health", "inaccessible");
    var csiAddons = Map.of(CSI_ADDONS + "1", "{\"state\": \"unhealthy\"}");
    assertThat(claim(vsphere, "{}").healthNotBefore()).isEqualTo(TIME);
    assertThat(claim(csiAddons, "{}").healthNotBefore()).isEqualTo(TIME);
    assertThat(claim(ours(SLOW.toJson()), "{}").healthNotBefore()).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        HealthAnnotation.HEALTH,
        "volumehealth.storage.kubernetes.io/health",
        CSI_ADDONS + "1",
        "example.com/other"
      })
  void anAnnotationOfTheWrongTypeIsOneProblem(String name) {
    String json =
        """
        {"metadata": {"uid": "u1", "annotations": {"%s": "u1", "%s": 5}}}
        """;
    assertThat(Claim.parse(json.formatted(HealthAnnotation.CLAIM_UID, name)).problems())
        .containsExactly("metadata.annotations." + name + ": not a string");
  }

  @Test
  void aFieldThatIsReadTwiceIsOneProblem() {
    String json = "{\"metadata\": {\"annotations\": 5}}";
    assertThat(Claim.parse(json).problems()).containsExactly("metadata.annotations: not an object");
    assertThat(Pod.parse(json).problems()).containsExactly("metadata.annotations: not an object");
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
      Claim claim = claim(annotations, "{}");
      assertThat(claim.nodeHealth())
          .isEqualTo(Map.of("n1", VolumeHealthStatus.reportedHealthy(null)));
      assertThat(claim.nodeLastChecked()).isEqualTo(Map.of("n1", TIME));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          unhealthy "yesterday"            | healthy "2026-01-02T00:00:00Z" | true
          unhealthy "2026-13-01T00:00:00Z" | healthy "2026-01-02T00:00:00Z" | true
          unhealthy 5                      | healthy "2026-01-02T00:00:00Z" | true
          unhealthy "yesterday"            | healthy "today"                | true
          healthy "yesterday"              | healthy "today"                | true
          healthy "yesterday"              | healthy "2026-01-02T00:00:00Z" | false
          unhealthy null                   | healthy "2026-01-02T00:00:00Z" | false
          unhealthy "0001-01-01T00:00:00Z" | healthy "2026-01-02T00:00:00Z" | false
          """)
  void aFaultCountsIfAnUnreadableTimeMayMakeItTheLatestReport(
      String one, String other, boolean isFault) {
    String oldFault = "unhealthy \"2026-01-01T00:00:00Z\"";
    for (List<String> reports : Collections2.permutations(List.of(oldFault, one, other))) {
      var annotations = new LinkedHashMap<String, String>();
      for (String report : reports) {
        annotations.put(
            CSI_ADDONS + annotations.size(),
            report.replaceAll(
                "(.*) (.*)", "{\"node\": \"n1\", \"state\": \"$1\", \"lastChecked\": $2}"));
      }
      assertThat(claim(annotations, "{}").nodeHealth().get("n1").isHealthy())
          .as("%s", reports)
          .isNotEqualTo(isFault);
    }
  }

  @Test
  void aNodeThatGivesNoTimeHasNoLastCheck() {
    Claim claim = claim(Map.of(CSI_ADDONS + "1", "{\"state\": \"healthy\"}"), "{}");
    assertThat(claim.nodeLastChecked()).isEmpty();
  }
}
