package io.github.csihealth.testkit.apiserver.writes;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static io.github.csihealth.testkit.apiserver.Rest.STRATEGIC;
import static io.github.csihealth.testkit.apiserver.writes.StrategicExample.json;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Strategic merge patches, in the notation of {@link StrategicExample}. {@code
 * DifferentialRealTest} sends the same examples to a real server.
 */
class StrategicMergePatchTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @ParameterizedTest
  @MethodSource("io.github.csihealth.testkit.apiserver.writes.StrategicExample#all")
  void healthIsPatchedAsOnARealServer(StrategicExample example) {
    String path = createWithStatus(server, example.type(), "{}");
    example.setUp().forEach(patch -> rest.patch(path, MERGE, patch.toString()));

    Rest.Answer answer = rest.patch(path, STRATEGIC, example.body().toString());

    assertThat(answer.code()).as(answer.text()).isEqualTo(example.code());
    JsonNode health = storedStatus(rest, path).get(example.type().healthField(V1_37).jsonName());
    assertThat(String.valueOf(health)).isEqualTo(json(example.result()).toString());
  }

  @Test
  void conditionsOfAPvcAreReplacedOnV138() {
    try (InMemoryApiServer newer = InMemoryApiServer.start(V1_38)) {
      String health = "{'healthStatus': {'healthConditions': [%s]}}";
      String path = createWithStatus(newer, BuiltInTypes.CLAIM, health.formatted("DataLoss/A"));
      String status = health.formatted("Degraded/A, Degraded/B");

      assertThat(patchStatus(new Rest(newer), path, status)).isEqualTo(json(status));
    }
  }

  @Test
  void volumesOfAPodAreMergedByNameOnV138() {
    try (InMemoryApiServer newer = InMemoryApiServer.start(V1_38)) {
      String data = "{'name': 'data', 'healthStatus': {'healthConditions': [Degraded/A]}}";
      String logs = "{'name': 'logs', 'healthStatus': {'healthConditions': [Degraded/B]}}";
      String changed = logs.replace("Degraded", "DataLoss");
      String volumes = "{'volumeStatuses': [%s]}";
      String path =
          createWithStatus(newer, BuiltInTypes.POD, volumes.formatted(data + ", " + logs));

      assertThat(patchStatus(new Rest(newer), path, volumes.formatted(changed)))
          .isEqualTo(json(volumes.formatted(data + ", " + changed)));
    }
  }

  @Test
  void otherFieldsAreMergedAlongWithHealth() {
    String path =
        createWithStatus(server, BuiltInTypes.CLAIM, "{'capacity': {'a': '1', 'b': '2'}}");
    String health = "'healthStatus': {'healthConditions': [Degraded/A]}";

    assertThat(patchStatus(rest, path, "{'capacity': {'a': null, 'c': '3'}, " + health + "}"))
        .isEqualTo(json("{'capacity': {'b': '2', 'c': '3'}, " + health + "}"));
  }

  @Test
  void unusedDirectivesAreNotStored() {
    String path = createWithStatus(server, BuiltInTypes.CLAIM, "{'phase': 'Bound'}");

    assertThat(patchStatus(rest, path, "{'$patch': 'replace', '$retainKeys': [], 'phase': 'Lost'}"))
        .isEqualTo(json("{'phase': 'Lost'}"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'$patch': 'replace'}",
        "{'metadata': {'finalizers': ['a']}}",
        "{'metadata': {'labels': {'$patch': 'replace'}}}",
        "{'status': {'conditions': [{'type': 'Resizing'}]}}",
        "{'status': {'healthStatuses': []}}",
        "{'status': {'$setElementOrder/conditions': [{'type': 'Resizing'}]}}"
      })
  void listsAndDirectivesOutsideHealthAreUnsupported(String patch) {
    assertUnsupported(BuiltInTypes.CLAIM, patch);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'$patch': null",
        "'$retainKeys': [{}]",
        "'$deleteFromPrimitiveList/healthConditions': []",
        "'healthConditions': [null]",
        "'healthConditions': [{'status': 1}]",
        "'healthConditions': [{'status': 'Degraded', '$unknown': 1}]",
        "'$setElementOrder/healthConditions': {}",
        "'$setElementOrder/healthConditions': ['Degraded']",
        "'$setElementOrder/healthConditions': [], 'healthConditions': [DataLoss/A]",
        "'$setElementOrder/healthConditions': [], 'healthConditions': null"
      })
  void malformedListsAndDirectivesAreUnsupported(String members) {
    assertUnsupported(BuiltInTypes.CLAIM, "{'status': {'healthStatus': {" + members + "}}}");
  }

  @Test
  void orderOfAListThatIsNotMergedIsUnsupported() {
    assertUnsupported(
        BuiltInTypes.POD, "{'status': {'$setElementOrder/volumeHealth': [{'name': 'data'}]}}");
  }

  /** The server gives a type without health the health field "", which must match no list. */
  @ParameterizedTest
  @ValueSource(strings = {"{'$patch': 'replace'}", "{'': []}"})
  void listsAndDirectivesInAStatusWithoutHealthAreUnsupported(String status) {
    server.create("{\"kind\": \"Node\", \"metadata\": {\"name\": \"a\"}}");
    String patch = json("{'status': " + status + "}").toString();

    assertThat(rest.patch("/api/v1/nodes/a/status", STRATEGIC, patch).code()).isEqualTo(415);
  }

  private void assertUnsupported(ResourceType type, String patch) {
    String health =
        type.equals(BuiltInTypes.POD)
            ? "{'volumeHealth': [{'name': 'data', 'healthConditions': [Degraded/A]}]}"
            : "{'healthStatus': {'healthConditions': [Degraded/A]}}";
    String path = createWithStatus(server, type, health);
    JsonNode before = rest.get(path).json();

    Rest.Answer answer = rest.patch(path, STRATEGIC, json(patch).toString());

    assertThat(answer.code()).isEqualTo(415);
    assertThat(answer.json().path("message").asText()).contains("does not support", MERGE);
    assertThat(rest.get(path).json()).isEqualTo(before);
  }

  /** Creates an object, and returns the path of its status. */
  private static String createWithStatus(
      InMemoryApiServer server, ResourceType type, String status) {
    String object =
        """
        {'kind': '%s', 'metadata': {'name': 'a'},
         'spec': {'volumes': [{'name': 'data'}, {'name': 'logs'}]}, 'status': %s}
        """;
    server.create(json(object.formatted(type.kind(), status)).toString());
    String prefix = type.namespaced() ? "/api/v1/namespaces/default/" : "/apis/storage.k8s.io/v1/";
    return prefix + type.plural() + "/a/status";
  }

  private static JsonNode patchStatus(Rest rest, String path, String status) {
    Rest.Answer answer = rest.patch(path, STRATEGIC, json("{'status': " + status + "}").toString());
    assertThat(answer.code()).as(answer.text()).isEqualTo(200);
    return storedStatus(rest, path);
  }

  /** The stored status, without the times that are not set. */
  private static JsonNode storedStatus(Rest rest, String path) {
    JsonNode status = rest.get(path).json().path("status");
    Json.removeNulls(status);
    return status;
  }
}
