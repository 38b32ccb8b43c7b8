package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Lists;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What is not the expected object is never healthy, and lists are read as lists. */
class OtherObjectsTest {

  private static final String SICK =
      """
      "metadata": {"name": "data"},
      "status": {"phase": "Bound", "healthStatus": {"healthConditions": [{"status": "DataLoss"}]}}
      """;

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
    String json = text.replace('\'', '"');
    Claim claim = Claim.parse(json);
    assertThat(claim.problems()).containsExactly("not a PersistentVolumeClaim, but " + found);
    assertThat(claim.health().conditions())
        .containsExactly(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "", ""));

    assertThat(PersistentVolume.parse(json).problems())
        .containsExactly("not a PersistentVolume, but " + found);

    CsiNode node = CsiNode.parse(json);
    assertThat(node.problems()).containsExactly("not a CSINode, but " + found);
    assertThat(
            conditions(node.storageHealth().values().stream().map(StorageHealthStatus::conditions)))
        .isEqualTo(1);
    Pod pod = Pod.parse(json);
    assertThat(pod.problems()).containsExactly("not a Pod, but " + found);
    assertThat(conditions(pod.volumeHealth().values().stream().map(VolumeHealthStatus::conditions)))
        .isEqualTo(1);
  }

  @Test
  void parseListIsRecommendedOnlyForAListThatItReads() {
    String pods = "{\"kind\": \"PodList\", \"items\": []}";
    assertThat(Pod.parse(pods).problems())
        .containsExactly("not a Pod, but a PodList: read it with parseList");
    assertThat(Claim.parseList(pods).get(0).problems())
        .containsExactly("not a PersistentVolumeClaim, but a PodList");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{'kind': 'Node'}                           | UnreadableEntry | not a CSINode, but a Node",
        "{'spec': {'drivers': [{'name': 5}]}}       | UnreadableEntry | name: not a string",
        "{'spec': {'drivers': [{}]}}                | NoSuchDriver    | drivers are []",
        "{'metadata': 5, 'spec': {'drivers': []}}   | NoSuchDriver    | drivers are []"
      })
  void aDriverIsCalledMissingOnlyIfTheDriversAreReadable(
      String json, String reason, String message) {
    StorageHealthStatus health = CsiNode.parse(json.replace('\'', '"')).storageHealthOf("disk");
    assertThat(health.state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(health.conditions().get(0).reason()).isEqualTo(reason);
    assertThat(health.conditions().get(0).message()).contains(message);
  }

  private static long conditions(Stream<? extends List<?>> lists) {
    return lists.mapToLong(Collection::size).sum();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"status\": 5}",
        "{\"status\": {\"healthStatus\": 5}}",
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

  /** Typed clients leave it out, and so does the API server in its lists. */
  @Test
  void anObjectNeedsNoKind() {
    for (String kind : List.of("", "\"kind\": null,", "\"kind\": \"\", \"apiVersion\": \"\",")) {
      Claim claim = Claim.parse("{" + kind + SICK + "}");
      assertThat(claim.problems()).isEmpty();
      assertThat(claim.health().toString()).contains("DataLoss");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"kind\": \"List\", \"items\": [%s, %s]}",
        "{\"kind\": \"PersistentVolumeClaimList\", \"metadata\": {}, \"items\": [%s, %s]}",
        "{\"metadata\": {}, \"items\": [%s, %s]}",
        "[%s, %s]",
        "[{\"kind\": \"List\", \"items\": [%s]}, {\"kind\": \"List\", \"items\": [%s]}]"
      })
  void aListIsReadInAnyForm(String list) {
    String typed = "{\"kind\": \"PersistentVolumeClaim\"," + SICK + "}";
    for (String item : List.of(typed, "{" + SICK + "}")) {
      assertThat(Claim.parseList(list.formatted(item, item)))
          .hasSize(2)
          .allMatch(claim -> claim.equals(Claim.parse(typed)));
    }
  }

  @Test
  void aListMayHoldObjectsOfSeveralKinds() {
    String dump =
        """
        {"kind": "List", "items": [
          {"kind": "PersistentVolumeClaim", "metadata": {"name": "a"}},
          {"kind": "PersistentVolume", "metadata": {"name": "b"}},
          {"kind": "Pod", "metadata": {"name": "c"}},
          {"kind": "CSINode", "metadata": {"name": "d"}},
          {"kind": "PersistentVolumeClaim", "metadata": {"name": "e"}, "status": 5}]}
        """;
    assertThat(Claim.parseList(dump)).extracting(Claim::name).containsExactly("a", "e");
    assertThat(PersistentVolume.parseList(dump))
        .extracting(PersistentVolume::name)
        .containsExactly("b");
    assertThat(Pod.parseList(dump)).extracting(Pod::name).containsExactly("c");
    assertThat(CsiNode.parseList(dump)).extracting(CsiNode::name).containsExactly("d");
    assertThat(Claim.parseList(dump).get(1).problems())
        .containsExactly("items[4].status: not an object");
  }

  @Test
  void aProblemInABareListHasTheIndexAsItsPath() {
    assertThat(Claim.parseList("[{}, {\"status\": 5}]").get(1).problems())
        .containsExactly("[1].status: not an object");
  }

  @Test
  void anEmptyListHasNoClaims() {
    assertThat(Claim.parseList("{\"kind\": \"List\", \"items\": []}")).isEmpty();
    assertThat(Claim.parseList("{\"kind\": \"PersistentVolumeClaimList\", \"items\": null}"))
        .isEmpty();
    assertThat(Claim.parseList("[]")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"kind\": \"Status\", \"status\": \"Failure\", \"code\": 403}",
        "[{\"kind\": \"Status\", \"status\": \"Failure\", \"code\": 403}]",
        "[{\"api_version\": null, \"kind\": null, \"metadata\": {\"name\": \"data\"}}]",
        "{\"kind\": \"PodList\", \"items\": [{\"metadata\": {\"name\": \"web\"}}]}",
        "{\"kind\": \"Pod\", \"metadata\": {\"name\": \"web\"}}",
        "{\"kind\": \"List\", \"items\": 5}",
        "{\"kind\": \"List\", \"items\": [null]}",
        "{\"type\": \"ADDED\", \"object\": {}}",
        "5"
      })
  void whatIsNoListOfClaimsIsNotAnEmptyOne(String json) {
    assertThat(Claim.parseList(json))
        .singleElement()
        .matches(claim -> claim.problems().size() == 1)
        .matches(claim -> !claim.health().conditions().isEmpty());
  }

  @Test
  void oneClaimIsAListOfOne() {
    assertThat(Claim.parseList("{" + SICK + "}")).containsExactly(Claim.parse("{" + SICK + "}"));
  }

  @Test
  void jsonBeyondAllMeasureIsRefusedWithItsPlace() {
    for (String value : List.of("[".repeat(100_000), "1".repeat(21_000_000))) {
      String json = "{\"spec\":\n" + value;
      assertThatThrownBy(() -> Claim.parse(json))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageStartingWith("JSON beyond the limits: ")
          .hasMessageContaining("line 2, column");
      assertThatThrownBy(() -> Claim.parseList(json)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void jsonMayHaveTwentyThousandLevels() {
    assertThat(Claim.parse(claimWithLevels(20_000)).name()).isEqualTo("data");
    assertThatThrownBy(() -> Claim.parse(claimWithLevels(20_001)))
        .hasMessageStartingWith("JSON beyond the limits: ");
  }

  private static String claimWithLevels(int levels) {
    return "{" + SICK + ", \"spec\": " + "[".repeat(levels - 1) + "]".repeat(levels - 1) + "}";
  }

  @Test
  void aValueMayHaveTwentyMillionCharacters() {
    String json = "{" + SICK + ", \"spec\": {\"note\": \"%s\"}}";
    assertThat(Claim.parse(json.formatted("x".repeat(20_000_000))).name()).isEqualTo("data");
    assertThatThrownBy(() -> Claim.parse(json.formatted("x".repeat(20_000_001))))
        .hasMessageStartingWith("JSON beyond the limits: ");
  }

  @Test
  void aNumberOfOverAThousandCharactersBecomesAString() throws Exception {
    ObjectMapper mapper = KubernetesJson.newMapper();
    assertThat(mapper.readTree("1".repeat(1000)).isNumber()).isTrue();
    assertThat(mapper.readTree("1".repeat(1001)).textValue()).isEqualTo("1".repeat(1001));
  }

  @Test
  void anAnnotationBeyondAllMeasureIsOnlyAProblem() {
    Claim claim =
        Claim.parse(
            "{\"metadata\": {\"annotations\": {\"csihealth.github.io/health\": \"%s\","
                    .formatted("[".repeat(100_000))
                + "\"csihealth.github.io/health-claim-uid\": \"\"}}}");
    assertThat(claim.problems().toString())
        .startsWith("[metadata.annotations.csihealth.github.io/health: JSON beyond the limits: ");
  }

  @Test
  void aLargeValueDoesNotFillTheProblems() {
    for (String value :
        List.of("[".repeat(900) + "]".repeat(900), "\"" + "x".repeat(9999) + "\"")) {
      Claim claim =
          Claim.parse(
              "{\"status\": {\"healthStatus\": {\"healthConditions\": [{\"status\": "
                  + value
                  + "}]}}}");
      assertThat(claim.problems().get(0)).hasSizeBetween(60, 300);
    }
  }

  @Test
  void aByteOrderMarkIsSkipped() {
    assertThat(Claim.parse("\uFEFF{" + SICK + "}")).isEqualTo(Claim.parse("{" + SICK + "}"));
  }

  @Test
  void whateverAnApiServerStoresIsReadAndCanBePrinted() throws Exception {
    String collidingKeys =
        Lists.cartesianProduct(Collections.nCopies(12, List.of("Ab", "BA"))).stream()
            .map(parts -> "\"" + String.join("", parts) + "\": 1")
            .collect(Collectors.joining(",", "{", "}"));
    List<String> values =
        List.of(
            "[".repeat(10_000) + "]".repeat(10_000),
            "{\"" + "k".repeat(3_000_000) + "\": 1}",
            "1".repeat(1_000_000),
            "1e999999999",
            collidingKeys);
    for (String value : values) {
      String json = "{\"spec\": {\"odd\": " + value + "}, " + SICK + "}";
      String printed =
          KubernetesJson.newMapper().readTree(json.getBytes(StandardCharsets.UTF_8)).toString();

      assertThat(List.of(Claim.parse(json), Claim.parse(printed)))
          .containsOnly(Claim.parse("{" + SICK + "}"));
    }
  }

  @Test
  void onlyManagedFieldsAreCutBelowTheLimitsOfADefaultMapper() throws Exception {
    String deep = "[".repeat(900) + "1, 2.5, 12345678901, true, null, {}" + "]".repeat(900);
    JsonNode tree =
        KubernetesJson.newMapper()
            .readTree("{\"fieldsV1\": %s, \"spec\": %s}".formatted(deep, deep));

    assertThat(tree.get("fieldsV1")).hasToString("[".repeat(101) + "]".repeat(101));
    assertThat(tree.get("spec")).hasToString(new ObjectMapper().readTree(deep).toString());
  }
}
