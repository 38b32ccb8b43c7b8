package io.github.csihealth.model;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Health is also read from annotations: ours, and those of others. */
class AnnotatedClaimTest {

  private static final Instant TIME = Instant.parse("2026-04-03T09:32:36Z");
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "m")), TIME);

  private static Claim claim(Map<String, String> annotations, String status) {
    return Claim.parse(
        "{\"metadata\": {\"uid\": \"u1\", \"annotations\": %s}, \"status\": %s}"
            .formatted(new JsonMapper().valueToTree(annotations), status));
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

    assertThat(claim(Map.of(key, "accessible"), "{}").health().conditions()).isEmpty();
    assertThat(claim(Map.of(key, "odd", key + "-timestamp", "now"), "{}"))
        .matches(claim -> claim.health().conditions().get(0).status() == UNKNOWN)
        .matches(claim -> claim.problems().size() == 2);
  }

  @Test
  void whatNodesSayIsKeptApart() {
    String key = "csiaddons.openshift.io/volumehealth.";
    Claim claim =
        claim(
            Map.of(
                key + "6aed389b",
                "{\"state\": \"unhealthy\", \"since\": \"2026-04-03T09:32:36Z\", \"node\": \"n1\"}",
                key + "7c4f36ac",
                "{\"state\": \"healthy\", \"node\": \"n2\"}",
                key + "8d5f",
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
}
