package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.embedded;
import static io.github.csihealth.model.TestJson.tree;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Giving any part of an object's health a wrong JSON type never makes a fault read as healthy. */
class WrongTypesTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final String FAULT =
      """
      'healthConditions': [{'status': 'DataLoss', 'reason': 'DiskFailed', 'message': 'm'}],
      'lastTransitionTime': '2026-01-01T00:00:00Z'\
      """;
  private static final String HEALTHY =
      "'healthConditions': [{'status': 'Healthy', 'reason': 'VolumeHealthy'}]";
  private static final String BACKEND_FAULT =
      """
      'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'Down', 'accessMode': 'ReadWriteOnce',
        'volumeMode': 'Filesystem', 'lastTransitionTime': '2026-01-01T00:00:00Z'}]\
      """;

  /** An object with a fault, in one of the places where health is stored. */
  record Stored(String place, JsonNode json, Predicate<JsonNode> readsAsHealthy) {
    @Override
    public String toString() {
      return place;
    }
  }

  static Stream<Stored> faults() {
    return Stream.of(inPvcs(), inPods(), inCsiNodes(), inJacksonForms()).flatMap(List::stream);
  }

  private static List<Stored> inPvcs() {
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
    faults.add(claim("csi-addons", annotated(nodeReport("a", "unhealthy", "2026-01-02"))));
    faults.add(
        claim(
            "csi-addons, after a healthy node of that name",
            annotated(
                nodeReport("a", "healthy", "2026-01-01")
                    + ", "
                    + nodeReport("b", "unhealthy", "2026-01-02"))));
    return faults;
  }

  private static List<Stored> inPods() {
    var faults = new ArrayList<Stored>();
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
              'volumeStatuses': [{'name': 'data', 'healthStatus': {%s}}]}}\
            """
                .formatted(FAULT, HEALTHY)));
    return faults;
  }

  private static List<Stored> inCsiNodes() {
    var faults = new ArrayList<Stored>();
    for (String entries : entriesWith(BACKEND_FAULT, "'healthConditions': []")) {
      String node = "{'spec': {'drivers': [{'name': 'data'}]}, 'status': {'storageHealth': %s}}";
      faults.add(
          new Stored(
              "CSINode " + entries,
              tree(node.formatted(entries)),
              json -> CsiNode.fromTree(json).storageHealthOf("data").isHealthy()));
    }
    return faults;
  }

  private static List<Stored> inJacksonForms() {
    var faults = new ArrayList<Stored>();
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
              'condition': {'status': 'DataLoss', 'reason': 'DiskFailed'}}]\
            """,
            PodStorageHealth::isHealthy));
    return faults;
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

    assertThat(Claim.fromTree(tree(claim)).health().state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(CsiNode.fromTree(tree(node)).storageHealthOf("disk").state())
        .isEqualTo(HealthState.UNHEALTHY);
  }

  /** Returns each copy of a value in which it, or one of its parts, has another type. */
  private static List<JsonNode> withOneWrongType(JsonNode value) {
    var copies = new ArrayList<>(ofOtherTypes(value));
    if (value instanceof ObjectNode object) {
      object
          .fieldNames()
          .forEachRemaining(name ->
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
            .map(TestJson::tree);
    Stream<JsonNode> wrapped =
        Stream.of(
            JSON.createArrayNode().add(value),
            JSON.createObjectNode().set("0", value),
            TextNode.valueOf(value.toString()));
    return Stream.concat(plain, wrapped)
        .filter(other -> other.getNodeType() != value.getNodeType())
        .toList();
  }

  /** Returns three JSON lists: the entry alone, and with a duplicate after and before it. */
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
        tree(claim),
        json -> {
          Claim read = Claim.fromTree(json);
          return read.health().isHealthy()
              && read.nodeHealth().values().stream().allMatch(VolumeHealthStatus::isHealthy);
        });
  }

  private static Stored pod(String place, String pod) {
    return new Stored(
        place,
        tree(pod),
        json -> {
          // The spec is added only now, so that it gets no wrong type. The pod itself may have got
          // one, and is then no object.
          JsonNode withSpec = json.deepCopy();
          if (withSpec instanceof ObjectNode object) {
            object.set("spec", tree("{'volumes': [{'name': 'data', 'csi': {'driver': 'disk'}}]}"));
          }
          Pod read = Pod.fromTree(withSpec);
          // volumeHealthOf reads only the status, so it cannot see a fault in the annotation.
          boolean isHiddenFromLookup =
              json.has("status") && read.volumeHealthOf("data").isHealthy();
          return isHiddenFromLookup
              || PodStorageHealth.of(read, List.of(), List.of(), /* csiNode= */ null).isHealthy();
        });
  }

  /** A fault in the form that an application's Jackson reads. An exception does not hide it. */
  private static <T> Stored mapped(Class<T> type, String fields, Predicate<T> isHealthy) {
    return new Stored(
        "Jackson form of " + type.getSimpleName(),
        tree("{" + fields + "}"),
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

  /** The annotation in which csi-addons stores a report of the node "n" with this UID. */
  private static String nodeReport(String uid, String state, String day) {
    String report = "{'node': 'n', 'state': '%s', 'lastChecked': '%sT00:00:00Z'}";
    return "'csiaddons.openshift.io/volumehealth.%s': %s"
        .formatted(uid, embedded(report.formatted(state, day)));
  }
}
