package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Our annotations on a PVC, and how they rank beside its status. */
class HealthAnnotationTest {

  private static final Instant TIME = Instant.parse("2026-04-03T09:32:36Z");
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "m")), TIME);

  /** Parses the PVC with the UID "u1". */
  private static Claim claim(Map<String, String> annotations) {
    return claim(annotations, /* status= */ "{}");
  }

  private static Claim claim(Map<String, String> annotations, String status) {
    return Claim.parse(
        """
        {"metadata": {"uid": "u1", "creationTimestamp": "%s", "annotations": %s}, "status": %s}
        """
            .formatted(TIME, new JsonMapper().valueToTree(annotations), status));
  }

  private static Map<String, String> annotationsWith(String health) {
    return Map.of(HealthAnnotation.HEALTH, health, HealthAnnotation.CLAIM_UID, "u1");
  }

  /** Other text for the same health would make an upgraded monitor write each PVC again. */
  @Test
  void theAnnotationKeepsItsText() {
    assertThat(HealthAnnotation.of(SLOW, "u1"))
        .isEqualTo(
            annotationsWith(
                """
                {"healthConditions":[{"status":"Degraded","reason":"Slow","message":"m"}],\
                "lastTransitionTime":"2026-04-03T09:32:36Z"}\
                """));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{\"healthConditions\": []}",
        "{\"lastTransitionTime\": \"2026-01-01T00:00:00Z\"}"
      })
  void aStatusThatSaysNothingHidesNoAnnotation(String status) {
    Claim claim = claim(annotationsWith(SLOW.toJson()), "{\"healthStatus\": " + status + "}");
    assertThat(claim.health()).isEqualTo(SLOW);
    assertThat(claim.place()).isEqualTo(HealthPlace.ANNOTATION);
  }

  @Test
  void theStatusCountsBeforeTheAnnotation() {
    assertThat(claim(annotationsWith(SLOW.toJson())))
        .matches(claim -> claim.health().equals(SLOW))
        .matches(claim -> claim.place() == HealthPlace.ANNOTATION);
    Claim both =
        claim(
            annotationsWith(SLOW.toJson()),
            "{\"healthStatus\": " + VolumeHealthStatus.reportedHealthy(TIME).toJson() + "}");
    assertThat(both.health().isReportedHealthy()).isTrue();
    assertThat(both.place()).isEqualTo(HealthPlace.STATUS);
    assertThat(both.healthIn(HealthPlace.ANNOTATION)).isEqualTo(SLOW);
    assertThat(claim(Map.of()).place()).isEqualTo(HealthPlace.NONE);
  }

  @Test
  void aBrokenAnnotationIsAProblemWithItsPath() {
    assertThat(claim(annotationsWith("{")).problems().toString())
        .startsWith("[metadata.annotations.csihealth.github.io/health: not JSON: ");
    Claim claim = claim(annotationsWith(json("{'healthConditions': [{'status': 'Odd'}]}")));
    assertThat(claim.problems())
        .containsExactly(
            "metadata.annotations.csihealth.github.io/health.healthConditions[0].status:"
                + " unknown value \"Odd\"");
    assertThat(claim.health().conditions())
        .containsExactly(new VolumeHealthCondition(UNKNOWN, "", "", /* statusText= */ "Odd"));
  }

  @Test
  void theAnnotationsOfAStatusAreReadBack() {
    Claim claim = claim(HealthAnnotation.of(SLOW, "u1"));
    assertThat(claim.health()).isEqualTo(SLOW);
    assertThat(claim.annotations()).isEqualTo(annotationsWith(SLOW.toJson()));
    assertThat(claim.healthNotBefore()).isNull();
  }

  @Test
  void aRecoveryRemovesBothAnnotations() {
    assertThat(HealthAnnotation.of(VolumeHealthStatus.reportedHealthy(TIME), "u1"))
        .containsOnly(
            entry(HealthAnnotation.HEALTH, null), entry(HealthAnnotation.CLAIM_UID, null));
  }

  @Test
  void aCopyOfAPvcDoesNotInheritTheAnnotatedHealth() {
    Claim copy = claim(HealthAnnotation.of(SLOW, "u0"));
    assertThat(copy.health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(copy.problems()).singleElement().asString().contains("another PVC");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        HealthAnnotation.HEALTH,
        "volumehealth.storage.kubernetes.io/health",
        "csiaddons.openshift.io/volumehealth.1",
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
}
