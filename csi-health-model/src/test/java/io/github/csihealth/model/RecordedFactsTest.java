package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Compares this module with what Kubernetes v1.37.2 was seen to do. */
class RecordedFactsTest {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** A report changes just what the API server refuses. */
  @TestFactory
  Stream<DynamicTest> aReportHasProblemsIfTheApiServerRefusesItsConditions() throws IOException {
    return read("apiserver-v1.37.2-status-patches.json")
        .get("cases")
        .valueStream()
        .filter(test -> test.get("gate").asBoolean())
        .flatMap(
            test ->
                test.get("steps")
                    .valueStream()
                    .filter(RecordedFactsTest::isAboutConditions)
                    .map(step -> DynamicTest.dynamicTest(name(test), () -> check(step))));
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

  private static void check(JsonNode step) {
    String patch = step.get("patch").toString();
    var problems =
        Stream.of(
                Stream.of(Claim.parse(patch).health()),
                Pod.parse(patch).volumeHealth().values().stream())
            .flatMap(health -> health)
            .map(health -> VolumeHealthReport.of(health.conditions()).problems());
    var storageProblems =
        CsiNode.parse(patch).storageHealth().values().stream()
            .map(health -> StorageHealthReport.of(health.conditions()).problems());
    // A status holds each key once, so duplicates are a problem of reading.
    boolean hasDuplicates =
        ("" + Claim.parse(patch).problems() + Pod.parse(patch).problems()).contains("occur twice");
    assertThat(
            !hasDuplicates
                && Stream.concat(problems, storageProblems).allMatch(list -> list.isEmpty()))
        .isEqualTo(step.get("code").asInt() == 200);
  }

  /** What Go writes is read, and written in the same way. */
  @TestFactory
  Stream<DynamicTest> jsonIsThatOfTheKubernetesTypes() throws IOException {
    return read("kubernetes-v1.37.2-json.json")
        .get("samples")
        .valueStream()
        .filter(sample -> !sample.get("type").asText().endsWith("Status") || isVolumeHealth(sample))
        .map(
            sample ->
                DynamicTest.dynamicTest(
                    sample.get("id").asText(),
                    () ->
                        assertThat(map(written(sample)))
                            .usingRecursiveComparison()
                            .ignoringCollectionOrder()
                            .isEqualTo(map(sample.get("json").toString()))));
  }

  private static boolean isVolumeHealth(JsonNode sample) {
    return sample.get("type").asText().equals("core/v1 VolumeHealthStatus");
  }

  private static String written(JsonNode sample) {
    String json = sample.get("json").toString();
    String name = sample.get("json").path("name").asText();
    return switch (sample.get("type").asText()) {
      case "core/v1 VolumeHealthStatus" ->
          Claim.parse("{\"status\":{\"healthStatus\":" + json + "}}").health().toJson();
      case "core/v1 PodVolumeHealth" ->
          Pod.parse("{\"status\":{\"volumeHealth\":[" + json + "]}}")
              .volumeHealth()
              .get(name)
              .toJson(name);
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
