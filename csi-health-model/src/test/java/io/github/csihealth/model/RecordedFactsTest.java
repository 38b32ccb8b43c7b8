package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Compares this module with what Kubernetes v1.37.2 was seen to do. */
class RecordedFactsTest {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Covers the recorded patches that were sent with the feature gate enabled. */
  @TestFactory
  Stream<DynamicTest> aReportHasProblemsIfTheApiServerRefusesItsConditions() throws IOException {
    return read("apiserver-v1.37.2-status-patches.json")
        .get("cases")
        .valueStream()
        .filter(test -> test.get("gate").asBoolean())
        .flatMap(test ->
            test.get("steps")
                .valueStream()
                .filter(RecordedFactsTest::isAboutConditions)
                .map(step ->
                    DynamicTest.dynamicTest(name(test), () -> assertProblemsOnlyIfRejected(step))));
  }

  private static String name(JsonNode test) {
    return test.get("kind").asText() + ": " + test.get("about").asText();
  }

  /** Whether a merge patch was accepted, or was refused because of its conditions. */
  private static boolean isAboutConditions(JsonNode step) {
    return step.get("contentType").asText().equals("application/merge-patch+json")
        && (step.get("code").asInt() == 200
            || step.path("causes").findValuesAsText("field").stream()
                .anyMatch(field -> field.contains("healthConditions")));
  }

  private static void assertProblemsOnlyIfRejected(JsonNode step) {
    List<String> problems = problemsOf(step.get("patch").toString());
    if (step.get("code").asInt() == 200) {
      assertThat(problems).isEmpty();
    } else {
      assertThat(problems).isNotEmpty();
    }
  }

  /** The problems of the reports that have the conditions of this patch. */
  private static List<String> problemsOf(String patch) {
    Claim claim = Claim.parse(patch);
    Pod pod = Pod.parse(patch);
    var problems = new ArrayList<>(VolumeHealthReport.of(claim.health().conditions()).problems());
    for (VolumeHealthStatus health : pod.volumeHealth().values()) {
      problems.addAll(VolumeHealthReport.of(health.conditions()).problems());
    }
    for (StorageHealthStatus health : CsiNode.parse(patch).storageHealth().values()) {
      problems.addAll(StorageHealthReport.of(health.conditions()).problems());
    }
    // A status holds each key once, so duplicates are a problem of parsing, and reach no report.
    Stream.concat(claim.problems().stream(), pod.problems().stream())
        .filter(problem -> problem.contains("occur twice"))
        .forEach(problems::add);
    return problems;
  }

  /** What Go writes is read, and written in the same way. */
  @TestFactory
  Stream<DynamicTest> jsonIsThatOfTheKubernetesTypes() throws IOException {
    return read("kubernetes-v1.37.2-json.json")
        .get("samples")
        .valueStream()
        .filter(sample -> !isWholeStatus(sample))
        .map(sample ->
            DynamicTest.dynamicTest(
                sample.get("id").asText(),
                () ->
                    assertThat(map(parsedAndWritten(sample)))
                        .usingRecursiveComparison()
                        .ignoringCollectionOrder()
                        .isEqualTo(map(sample.get("json").toString()))));
  }

  /** The model writes only health, and not the whole status of a PVC or CSINode. */
  private static boolean isWholeStatus(JsonNode sample) {
    String type = sample.get("type").asText();
    return type.endsWith("PersistentVolumeClaimStatus") || type.endsWith("CSINodeStatus");
  }

  private static String parsedAndWritten(JsonNode sample) {
    String json = sample.get("json").toString();
    String name = sample.get("json").path("name").asText();
    return switch (sample.get("type").asText()) {
      case "core/v1 VolumeHealthStatus" ->
          Claim.parse("{\"status\":{\"healthStatus\":" + json + "}}").health().toTree().toString();
      case "core/v1 PodVolumeHealth" ->
          Pod.parse("{\"status\":{\"volumeHealth\":[" + json + "]}}")
              .volumeHealth()
              .get(name)
              .toJson(name, KubernetesVersion.V1_37);
      case "storage.k8s.io/v1 StorageHealth" ->
          CsiNode.parse("{\"status\":{\"storageHealth\":[" + json + "]}}")
              .storageHealth()
              .get(name)
              .toJson(name);
      default -> throw new AssertionError(sample);
    };
  }

  private static Map<?, ?> map(String json) throws IOException {
    return JSON.readValue(json, Map.class);
  }

  private static JsonNode read(String file) throws IOException {
    return JSON.readTree(RecordedFactsTest.class.getResourceAsStream("/facts/" + file));
  }
}
