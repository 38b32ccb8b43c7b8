package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Giving any part of an object's health a wrong JSON type never makes a fault read as healthy. */
class WrongTypesTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final String FAULT =
      """
      'healthConditions': [{'status': 'DataLoss', 'reason': 'DiskFailed', 'message': 'm'}],
      'lastTransitionTime': '2026-01-01T00:00:00Z'""";
  private static final String HEALTHY =
      "'healthConditions': [{'status': 'Healthy', 'reason': 'VolumeHealthy'}]";
  private static final String BACKEND_FAULT =
      """
      'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'Down', 'accessMode': 'ReadWriteOnce',
        'volumeMode': 'Filesystem', 'lastTransitionTime': '2026-01-01T00:00:00Z'}]""";

  /** An object with a fault, in one of the places where health is stored. */
  record Stored(String place, JsonNode json, Predicate<JsonNode> readsAsHealthy) {
    @Override
    public String toString() {
      return place;
    }
  }

  static Stream<Stored> faults() {
    var faults = new ArrayList<Stored>();
    faults.add(claim("PVC status", "{'status': {'healthStatus': {%s}}}".formatted(FAULT)));
    faults.add(
        claim(
            "PVC annotation",
            annotated(
                "'%s': %s, '%s': 'u1'"
                    .formatted(
                        HealthAnnotation.HEALTH,
                        embedded("{" + FAULT + "}"),
                        HealthAnnotation.CLAIM_UID))));
    faults.add(
        claim("vSphere", annotated("'volumehealth.storage.kubernetes.io/health': 'inaccessible'")));
    faults.add(claim("csi-addons", annotated(nodeReport("a", "unhealthy", 2))));
    faults.add(
        claim(
            "csi-addons, after a healthy node of that name",
            annotated(nodeReport("a", "healthy", 1) + ", " + nodeReport("b", "unhealthy", 2))));

    for (String entries : entriesWith(FAULT, HEALTHY)) {
      faults.add(
          pod("v1.37 pod " + entries, "{'status': {'volumeHealth': %s}}".formatted(entries)));
      String annotation = embedded("{'podUid': 'u1', 'volumeHealth': %s}".formatted(entries));
      faults.add(
          pod(
              "pod annotation " + entries,
              annotated("'%s': %s".formatted(PodHealthAnnotation.NAME, annotation))));
    }
    for (String entries :
        entriesWith("'healthStatus': {" + FAULT + "}", "'healthStatus': {" + HEALTHY + "}")) {
      faults.add(
          pod("v1.38 pod " + entries, "{'status': {'volumeStatuses': %s}}".formatted(entries)));
    }
    faults.add(
        pod(
            "pod with both fields",
            """
            {'status': {'volumeHealth': [{'name': 'data', %s}],
              'volumeStatuses': [{'name': 'data', 'healthStatus': {%s}}]}}"""
                .formatted(FAULT, HEALTHY)));
    for (String entries : entriesWith(BACKEND_FAULT, "'healthConditions': []")) {
      String node = "{'spec': {'drivers': [{'name': 'data'}]}, 'status': {'storageHealth': %s}}";
      faults.add(
          new Stored(
              "CSINode " + entries,
              json(node.formatted(entries)),
              json -> CsiNode.fromTree(json).storageHealthOf("data").isHealthy()));
    }

    faults.add(mapped(VolumeHealthStatus.class, FAULT, VolumeHealthStatus::isHealthy));
    faults.add(mapped(StorageHealthStatus.class, BACKEND_FAULT, StorageHealthStatus::isHealthy));
    faults.add(mapped(VolumeHealthReport.class, FAULT, VolumeHealthReport.HEALTHY::equals));
    faults.add(
        mapped(StorageHealthReport.class, BACKEND_FAULT, StorageHealthReport.HEALTHY::equals));
    faults.add(
        mapped(
            PodStorageHealth.class,
            """
            'podUid': 'u1', 'findings': [{'volume': 'data', 'source': 'NODE', 'severity': 'DataLoss',
              'condition': {'status': 'DataLoss', 'reason': 'DiskFailed'}}]""",
            PodStorageHealth::isHealthy));
    return faults.stream();
  }

  @ParameterizedTest
  @MethodSource("faults")
  void aWrongTypeNeverHidesAFault(Stored fault) {
    assertThat(fault.readsAsHealthy.test(fault.json)).as("the intact object").isFalse();
    assertThat(withOneWrongType(fault.json))
        .isNotEmpty()
        .filteredOn(fault.readsAsHealthy)
        .isEmpty();
  }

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
      Pod pod = Pod.fromTree(json("{'status': {" + fields.formatted(first, second) + "}}"));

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
        {'name': 'disk', 'healthConditions': [{'status': '%s', 'reason': 'R'}]}]}}""";

    assertThat(
            CsiNode.fromTree(json(node.formatted(first, second)))
                .storageHealthOf("disk")
                .conditions())
        .map(StorageHealthCondition::statusText)
        .containsExactlyInAnyOrder(first, second);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'healthConditions': [{'status': '%s', 'reason': 5}]",
        "'healthConditions': [{'status': '%s', 'message': {}}]",
        "'healthConditions': [{'status': '%s', 'lastTransitionTime': 'noon'}]",
        "'healthConditions': [{'status': '%s'}], 'lastTransitionTime': 'noon'",
        "'healthConditions': [5, {'status': '%s'}]",
        "'healthConditions': [{'status': 'Healthy'}, {'status': '%s'}]",
        "'healthConditions': [{'status': '%s'}, {'status': 'StorageHealthy'}]"
      })
  void aFaultBesideAnOddFieldIsStillAFault(String health) {
    String claim = "{'status': {'healthStatus': {" + health.formatted("DataLoss") + "}}}";
    String node =
        "{'status': {'storageHealth': [{'name': 'disk', "
            + health.formatted("StorageDegraded")
            + "}]}}";

    assertThat(Claim.fromTree(json(claim)).health().state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(CsiNode.fromTree(json(node)).storageHealthOf("disk").state())
        .isEqualTo(HealthState.UNHEALTHY);
  }

  @Test
  void anEntryWithoutANameHidesNoFaultOfAPodAndMakesItsOtherVolumesUnknown() {
    String entries = "[{'name': 5, %s}, {'name': 'b', %s}]".formatted(FAULT, FAULT);
    String annotation = embedded("{'podUid': 'u1', 'volumeHealth': %s}".formatted(entries));
    String text =
        """
      {'metadata': {'uid': 'u1', 'annotations': {'%s': %s}},
       'spec': {'volumes': [{'name': 'a', 'ephemeral': {}}, {'name': 'b', 'ephemeral': {}},
         {'name': 'c', 'ephemeral': {}}]},
       'status': {'volumeHealth': %s}}""";
    Pod pod = Pod.fromTree(json(text.formatted(PodHealthAnnotation.NAME, annotation, entries)));

    var expected = List.of(HealthState.UNKNOWN, HealthState.UNHEALTHY, HealthState.UNKNOWN);
    assertThat(List.of("a", "b", "c"))
        .map(pod::volumeHealthOf)
        .map(Health::state)
        .isEqualTo(expected);
    assertThat(List.of("a", "b", "c"))
        .map(pod.annotatedHealth()::get)
        .map(Health::state)
        .isEqualTo(expected);
  }

  @Test
  void aHealthyAnnotationDoesNotHideAnUnreadableStatus() {
    String claim =
        """
      {'metadata': {'annotations': {'volumehealth.storage.kubernetes.io/health': 'accessible'}},
       'status': {'healthStatus': 5}}""";

    assertThat(Claim.fromTree(json(claim)).health().state()).isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void duplicateEntriesKeepAllConditionsAndTheLaterTime() {
    String slow =
        """
        'healthConditions': [{'status': 'Degraded', 'reason': 'Slow'}],
        'lastTransitionTime': '2025-01-01T00:00:00Z'""";
    for (String entries : entriesWith(FAULT, slow).subList(1, 3)) {
      Pod pod = Pod.fromTree(json("{'status': {'volumeHealth': %s}}".formatted(entries)));

      assertThat(pod.volumeHealthOf("data").conditions())
          .extracting(VolumeHealthCondition::reason)
          .containsExactly("DiskFailed", "Slow");
      assertThat(pod.volumeHealthOf("data").lastTransitionTime()).isEqualTo("2026-01-01T00:00:00Z");
    }
  }

  /** Returns each copy of a value in which it, or one of its parts, has another type. */
  private static List<JsonNode> withOneWrongType(JsonNode value) {
    var copies = new ArrayList<>(ofOtherTypes(value));
    if (value instanceof ObjectNode object) {
      object
          .fieldNames()
          .forEachRemaining(
              name ->
                  withOneWrongType(object.get(name))
                      .forEach(part -> copies.add(object.deepCopy().set(name, part))));
    } else if (value instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        for (JsonNode part : withOneWrongType(array.get(i))) {
          ArrayNode copy = array.deepCopy();
          copy.set(i, part);
          copies.add(copy);
        }
      }
    } else if (value.asText().startsWith("{")) { // An annotation has JSON in its text.
      withOneWrongType(JsonText.read(value.asText()))
          .forEach(part -> copies.add(TextNode.valueOf(part.toString())));
    }
    return copies;
  }

  private static List<JsonNode> ofOtherTypes(JsonNode value) {
    Stream<JsonNode> plain =
        Stream.of("true", "false", "0", "1.5", "''", "'text'", "[]", "[[]]", "{}")
            .map(WrongTypesTest::json);
    Stream<JsonNode> wrapped =
        Stream.of(
            JSON.createArrayNode().add(value),
            JSON.createObjectNode().set("0", value),
            TextNode.valueOf(value.toString()));
    return Stream.concat(plain, wrapped)
        .filter(other -> other.getNodeType() != value.getNodeType())
        .toList();
  }

  /** A list with the entry alone, and with a duplicate after and before it. */
  private static List<String> entriesWith(String health, String healthOfDuplicate) {
    String entry = "{'name': 'data', " + health + "}";
    String duplicate = "{'name': 'data', " + healthOfDuplicate + "}";
    return Stream.of(entry, entry + ", " + duplicate, duplicate + ", " + entry)
        .map(entries -> "[" + entries + "]")
        .toList();
  }

  private static Stored claim(String place, String claim) {
    return new Stored(
        place,
        json(claim),
        json -> {
          Claim read = Claim.fromTree(json);
          return read.health().isHealthy()
              && read.nodeHealth().values().stream().allMatch(VolumeHealthStatus::isHealthy);
        });
  }

  private static Stored pod(String place, String pod) {
    return new Stored(
        place,
        json(pod),
        json -> {
          JsonNode withSpec = json.deepCopy();
          if (withSpec instanceof ObjectNode object) {
            object.set("spec", json("{'volumes': [{'name': 'data', 'csi': {'driver': 'disk'}}]}"));
          }
          Pod read = Pod.fromTree(withSpec);
          boolean isHiddenFromLookup =
              json.has("status") && read.volumeHealthOf("data").isHealthy();
          return isHiddenFromLookup
              || PodStorageHealth.of(read, List.of(), List.of(), null).isHealthy();
        });
  }

  private static <T> Stored mapped(Class<T> type, String fields, Predicate<T> isHealthy) {
    return new Stored(
        "Jackson form of " + type.getSimpleName(),
        json("{" + fields + "}"),
        json -> {
          try {
            return isHealthy.test(JSON.treeToValue(json, type));
          } catch (JsonProcessingException rejected) {
            return false;
          }
        });
  }

  private static String annotated(String annotations) {
    return "{'metadata': {'uid': 'u1', 'annotations': {%s}}}".formatted(annotations);
  }

  private static String nodeReport(String uid, String state, int day) {
    String report = "{'node': 'n', 'state': '%s', 'lastChecked': '2026-01-0%sT00:00:00Z'}";
    return "'csiaddons.openshift.io/volumehealth.%s': %s"
        .formatted(uid, embedded(report.formatted(state, day)));
  }

  private static String embedded(String json) {
    return TextNode.valueOf(json(json).toString()).toString();
  }

  private static JsonNode json(String text) {
    return JsonText.read(text.replace('\'', '"'));
  }
}
