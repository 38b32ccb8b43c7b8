package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.FAILED_PVC_FIELDS;
import static io.github.csihealth.model.TestJson.json;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An object of another kind than the expected one is a problem, and never healthy. */
class ObjectsOfKindTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{'kind': 'List', 'metadata': {}, 'items': []}         | a List: read it with parseList",
        "{'kind': 'NodeList', 'metadata': {}, 'items': []}     | a NodeList",
        "{'metadata': {}, 'items': []}                         | a list: read it with parseList",
        "[]                                                    | a list: read it with parseList",
        "{'type': 'MODIFIED', 'object': {'kind': 'Pod'}}       | an object with the field \"type\"",
        "{'api_version': null, 'kind': null, 'status': {}}     | an object with the field \"api_version\"",
        "{'kind': 'Status', 'status': 'Failure', 'code': 403}  | a Status",
        "{'kind': 'ConfigMap', 'metadata': {'name': 'data'}}   | a ConfigMap",
        "{'kind': 5}                                           | a 5",
        "null                                                  | null",
        "5                                                     | 5"
      })
  void anythingElseIsAProblemAndNotHealthy(String text, String found) {
    String json = json(text);
    Claim claim = Claim.parse(json);
    assertThat(claim.problems()).containsExactly("not a PersistentVolumeClaim, but " + found);
    assertThat(claim.health().conditions())
        .containsExactly(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "", ""));

    assertThat(PersistentVolume.parse(json).problems())
        .containsExactly("not a PersistentVolume, but " + found);

    CsiNode node = CsiNode.parse(json);
    assertThat(node.problems()).containsExactly("not a CSINode, but " + found);
    assertThat(node.storageHealth().values()).flatMap(StorageHealthStatus::conditions).hasSize(1);

    Pod pod = Pod.parse(json);
    assertThat(pod.problems()).containsExactly("not a Pod, but " + found);
    assertThat(pod.volumeHealth().values()).flatMap(VolumeHealthStatus::conditions).hasSize(1);
  }

  @Test
  void parseListIsRecommendedOnlyForAListThatItReads() {
    String pods = "{\"kind\": \"PodList\", \"items\": []}";
    assertThat(Pod.parse(pods).problems())
        .containsExactly("not a Pod, but a PodList: read it with parseList");
    assertThat(Claim.parseList(pods).get(0).problems())
        .containsExactly("not a PersistentVolumeClaim, but a PodList");
  }

  /** Typed clients leave it out, and so does the API server in its lists. */
  @Test
  void anObjectNeedsNoKind() {
    for (String kind : List.of("", "\"kind\": null,", "\"kind\": \"\", \"apiVersion\": \"\",")) {
      Claim claim = Claim.parse("{" + kind + FAILED_PVC_FIELDS + "}");
      assertThat(claim.problems()).isEmpty();
      assertThat(claim.health().toString()).contains("DataLoss");
    }
  }
}
