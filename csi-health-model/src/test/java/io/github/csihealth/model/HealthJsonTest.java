package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.claimWithHealth;
import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How stored conditions and their times are parsed, mostly shown on a PVC. */
class HealthJsonTest {

  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void theConditionHealthyMeansHealthy() {
    Claim claim =
        claimWithHealth("{'healthConditions': [{'status': 'Healthy', 'reason': 'VolumeHealthy'}]}");
    assertThat(claim.health().conditions()).isEmpty();
    assertThat(claim.problems()).isEmpty();
    assertThat(storageConditions("StorageHealthy")).isEmpty();
  }

  @Test
  void anUnknownStatusIsNotHealthy() {
    VolumeHealthStatus health =
        claimWithHealth("{'healthConditions': [{'status': 'Unknown', 'reason': 'New'}]}").health();
    assertThat(health.conditions()).containsExactly(new VolumeHealthCondition(UNKNOWN, "New", ""));
    assertThat(health.toJson()).contains(json("'status':'Unknown'"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Unknown", "StorageUnknown", "StorageHealthUnknown"})
  void anUnknownStorageStatusIsNotHealthy(String status) {
    assertThat(storageConditions(status))
        .map(StorageHealthCondition::status)
        .containsExactly(StorageHealthStatusType.UNKNOWN);
  }

  /** Parses a CSINode that has one condition with this status. */
  private static List<StorageHealthCondition> storageConditions(String status) {
    String node =
        "{'status': {'storageHealth': [{'name': 'd', 'healthConditions': [{'status': '%s'}]}]}}";
    return CsiNode.parse(json(node.formatted(status))).storageHealth().get("d").conditions();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-01T00:00:00Z",
        "2026-01-01T00:00:00+00:00",
        "2026-01-01T00:00:00.1Z",
        "2026-01-01T00:00:00.123456789Z",
        "2026-01-01T05:30:00+05:30"
      })
  void timesAreReadInWholeSecondsOfUtc(String time) {
    VolumeHealthStatus health = claimWithHealth("{'lastTransitionTime': '" + time + "'}").health();
    assertThat(health).isEqualTo(new VolumeHealthStatus(List.of(), TIME));
    assertThat(health.toJson())
        .isEqualTo("{\"healthConditions\":[],\"lastTransitionTime\":\"2026-01-01T00:00:00Z\"}");
  }

  @Test
  void everyFieldOfATimeIsRead() {
    assertThat(
            claimWithHealth("{'lastTransitionTime': '2028-02-29T23:45:16Z'}")
                .health()
                .lastTransitionTime())
        .isEqualTo("2028-02-29T23:45:16Z");
  }

  @Test
  void theZeroTimeOfGoIsNoTime() {
    assertThat(claimWithHealth("{'lastTransitionTime': '0001-01-01T00:00:00Z'}").health())
        .isSameAs(VolumeHealthStatus.ABSENT);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {'lastTransitionTime': '2026-01-01 00:00:00Z'} | status.healthStatus.lastTransitionTime: "2026-01-01 00:00:00Z" is not an RFC 3339 time
          {'lastTransitionTime': '2026-02-29T00:00:00Z'} | status.healthStatus.lastTransitionTime: "2026-02-29T00:00:00Z" is not an RFC 3339 time
          {'lastTransitionTime': 5}                      | status.healthStatus.lastTransitionTime: not a string
          {'healthConditions': 5}                        | status.healthStatus.healthConditions: not a list
          {'healthConditions': [{'status': 'Odd'}]}      | status.healthStatus.healthConditions[0].status: unknown value "Odd"
          {'healthConditions': [{}, 5]}                  | status.healthStatus.healthConditions[1]: not an object
          5                                              | status.healthStatus: not an object
          """)
  void whatIsNotUnderstoodIsAProblemWithItsPath(String health, String problem) {
    assertThat(claimWithHealth(health).problems()).first().isEqualTo(problem);
  }

  @Test
  void aMalformedConditionIsOneProblem() {
    assertThat(claimWithHealth("{'healthConditions': [5]}").problems())
        .containsExactly("status.healthStatus.healthConditions[0]: not an object");
  }

  /** The annotation counts only if it names its PVC's UID. These PVCs have none, hence the "". */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"status\": 5}",
        "{\"status\": {\"healthStatus\": 5}}",
        "{\"status\": {\"healthStatus\": {\"healthConditions\": 5}}}",
        "{\"status\": {\"healthStatus\": [{\"status\": \"DataLoss\"}]}}",
        "{\"status\": {\"healthStatus\": {\"healthConditions\": {}}}}",
        "{\"metadata\": {\"annotations\": {\"csihealth.github.io/health\": \"{\","
            + " \"csihealth.github.io/health-claim-uid\": \"\"}}}",
        "{\"metadata\": {\"annotations\": {\"csihealth.github.io/health\": \"5\","
            + " \"csihealth.github.io/health-claim-uid\": \"\"}}}"
      })
  void healthThatCannotBeReadIsNotHealthy(String json) {
    Claim claim = Claim.parse(json);
    assertThat(claim.problems()).isNotEmpty();
    assertThat(claim.health().conditions())
        .containsExactly(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "", ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"status\": \"Running\"}",
        "{\"status\": {\"volumeHealth\": 5}}",
        "{\"status\": {\"volumeHealth\": [5]}}",
        "{\"status\": {\"volumeStatuses\": [{\"name\": \"data\", \"healthStatus\": 5}]}}"
      })
  void healthOfPodsThatCannotBeReadIsNotHealthy(String json) {
    Pod pod = Pod.parse(json);
    assertThat(pod.problems()).isNotEmpty();
    assertThat(pod.volumeHealth().values())
        .singleElement()
        .matches(health -> !health.conditions().isEmpty());
  }

  @Test
  void aProblemQuotesOnlyTheStartOfALargeValue() {
    String deep = "[".repeat(900) + "]".repeat(900); // A tree keeps 1,000 levels.
    String lengthy = "'" + "x".repeat(9999) + "'";
    for (String status : List.of(deep, lengthy)) {
      Claim claim = claimWithHealth("{'healthConditions': [{'status': " + status + "}]}");
      assertThat(claim.problems().get(0)).as("the path and a short quote").hasSizeBetween(60, 300);
    }
  }

  @Test
  void aFieldThatIsReadTwiceIsOneProblem() {
    String json = "{\"metadata\": {\"annotations\": 5}}";
    assertThat(Claim.parse(json).problems()).containsExactly("metadata.annotations: not an object");
    assertThat(Pod.parse(json).problems()).containsExactly("metadata.annotations: not an object");
  }
}
