package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.json;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CsiNodeTest {
  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void aCsiNodeIsRead() {
    CsiNode node =
        CsiNode.parse(
            """
            {"metadata": {"name": "node-1"},
             "spec": {"drivers": [{"name": "a.example.com"}, {"name": "b.example.com"}]},
             "status": {"storageHealth": [{"name": "a.example.com", "healthConditions": [
               {"status": "StorageDegraded", "reason": "Slow", "message": "m",
                "accessMode": "ReadWriteMany", "volumeMode": "Block",
                "lastTransitionTime": "2026-01-01T00:00:00Z"}]}]}}
            """);
    var condition =
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_DEGRADED,
            "Slow",
            "m",
            AccessMode.READ_WRITE_MANY,
            VolumeMode.BLOCK,
            TIME);
    assertThat(node.name()).isEqualTo("node-1");
    assertThat(node.drivers()).containsExactly("a.example.com", "b.example.com");
    assertThat(node.storageHealth())
        .containsOnlyKeys("a.example.com")
        .containsValue(new StorageHealthStatus(List.of(condition)));
    assertThat(node.problems()).isEmpty();
  }

  @Test
  void healthWithoutADriverNameHidesNoFaultAndMakesHealthyDriversUnknown() {
    CsiNode node =
        CsiNode.parse(
            """
            {"spec": {"drivers": [{"name": "a"}, {"name": "b"}]},
             "status": {"storageHealth": [
               {"name": "a", "healthConditions": [{"status": "StorageDegraded"}]},
               {"name": "b", "healthConditions": [{"status": "StorageHealthy"}]},
               {"healthConditions": [{"status": "StorageUnreachable"}]}]}}
            """);
    assertThat(node.storageHealth().get("a").state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(node.storageHealth().get("b").state()).isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void aLookupIsHealthyOnlyForADriverOfTheNode() {
    CsiNode node =
        CsiNode.fromTree(
            JsonText.read(
                """
                {"spec": {"drivers": [{"name": "disk"}]},
                 "status": {"storageHealth": [{"name": "nfs", "healthConditions": [{"status": "StorageDegraded"}]}]}}\
                """));

    assertThat(node.storageHealthOf("disk")).isEqualTo(StorageHealthStatus.ABSENT);
    assertThat(node.storageHealthOf("nfs").state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(node.storageHealthOf("misspelled").state()).isEqualTo(HealthState.UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        // json | reason | message
        "{'kind': 'Node'}                           | UnreadableEntry | not a CSINode, but a Node",
        "{'spec': {'drivers': [{'name': 5}]}}       | UnreadableEntry | name: not a string",
        "{'spec': {'drivers': [{}]}}                | NoSuchDriver    | drivers are []",
        "{'metadata': 5, 'spec': {'drivers': []}}   | NoSuchDriver    | drivers are []"
      })
  void aDriverIsCalledMissingOnlyIfTheDriversAreReadable(
      String json, String reason, String message) {
    StorageHealthStatus health = CsiNode.parse(json(json)).storageHealthOf("disk");
    assertThat(health.state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(health.conditions().get(0).reason()).isEqualTo(reason);
    assertThat(health.conditions().get(0).message()).contains(message);
  }
}
