package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.tree;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** If an object has two entries for one volume or driver, both count. */
class DuplicateEntriesTest {
  @ParameterizedTest
  @CsvSource({"Degraded, DataLoss", "Frozen, DataLoss", "DataLoss, Frozen"})
  void theConditionsOfBothEntriesOfAVolumeCount(String first, String second) {
    String health = "'healthConditions': [{'status': '%s', 'reason': 'R'}]";
    String v137 = "{'name': 'data', " + health + "}";
    String v138 = "{'name': 'data', 'healthStatus': {" + health + "}}";

    for (String fields :
        List.of(
            "'volumeHealth': [" + v137 + ", " + v137 + "]",
            "'volumeStatuses': [" + v138 + ", " + v138 + "]",
            "'volumeHealth': [" + v137 + "], 'volumeStatuses': [" + v138 + "]")) {
      Pod pod = Pod.fromTree(tree("{'status': {" + fields.formatted(first, second) + "}}"));

      assertThat(pod.volumeHealthOf("data").conditions())
          .as(fields)
          .map(VolumeHealthCondition::statusText)
          .containsExactlyInAnyOrder(first, second);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "StorageDegraded, StorageUnreachable",
    "Frozen, StorageDegraded",
    "StorageDegraded, Frozen"
  })
  void theConditionsOfBothEntriesOfADriverCount(String first, String second) {
    String node =
        """
        {'status': {'storageHealth': [
          {'name': 'disk', 'healthConditions': [{'status': '%s', 'reason': 'R'}]},
          {'name': 'disk', 'healthConditions': [{'status': '%s', 'reason': 'R'}]}]}}\
        """;

    assertThat(
            CsiNode.fromTree(tree(node.formatted(first, second)))
                .storageHealthOf("disk")
                .conditions())
        .map(StorageHealthCondition::statusText)
        .containsExactlyInAnyOrder(first, second);
  }

  @Test
  void duplicateEntriesKeepAllConditionsAndTheLaterTime() {
    String lost =
        """
        {'name': 'data', 'lastTransitionTime': '2026-01-01T00:00:00Z',
         'healthConditions': [{'status': 'DataLoss', 'reason': 'DiskFailed'}]}\
        """;
    String slow =
        """
        {'name': 'data', 'lastTransitionTime': '2025-01-01T00:00:00Z',
         'healthConditions': [{'status': 'Degraded', 'reason': 'Slow'}]}\
        """;
    for (String entries : List.of(lost + ", " + slow, slow + ", " + lost)) {
      Pod pod = Pod.fromTree(tree("{'status': {'volumeHealth': [%s]}}".formatted(entries)));

      assertThat(pod.volumeHealthOf("data").conditions())
          .extracting(VolumeHealthCondition::reason)
          .containsExactly("DiskFailed", "Slow");
      assertThat(pod.volumeHealthOf("data").lastTransitionTime()).isEqualTo("2026-01-01T00:00:00Z");
    }
  }
}
