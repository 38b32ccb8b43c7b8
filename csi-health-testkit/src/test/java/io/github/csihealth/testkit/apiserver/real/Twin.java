package io.github.csihealth.testkit.apiserver.real;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.store.MergePatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A PVC, pod or CSINode that exists on both servers, and gets the same writes on each. */
final class Twin {
  private final DifferentialFixture servers;
  private final ResourceType type;
  private final String path;
  private final List<String> history = new ArrayList<>();

  private Twin(DifferentialFixture servers, ResourceType type, String path) {
    this.servers = servers;
    this.type = type;
    this.path = path;
  }

  static Twin create(DifferentialFixture servers, ResourceType type, String name) {
    String collection =
        type.namespaced()
            ? "/api/v1/namespaces/shop/" + type.plural()
            : "/apis/storage.k8s.io/v1/csinodes";
    String object =
        "{\"metadata\": {\"name\": \"%s\"}, \"spec\": %s}".formatted(name, specOf(type));
    String path = collection + "/" + name;
    for (Rest server : List.of(servers.real(), servers.fake())) {
      assertThat(server.post(collection, object).code()).isEqualTo(201);
      if (type.equals(BuiltInTypes.CLAIM)) {
        // A real server stores the phase of a new PVC with the next write, whatever it is.
        server.patch(path + "/status", Rest.MERGE, "{\"status\": {\"phase\": \"Bound\"}}");
      }
    }
    return new Twin(servers, type, path);
  }

  private static String specOf(ResourceType type) {
    return switch (type.kind()) {
      case "PersistentVolumeClaim" ->
          """
          {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
          """;
      case "Pod" ->
          """
          {"containers": [{"name": "app", "image": "registry.example.com/app"}],
           "volumes": [{"name": "data", "emptyDir": {}}, {"name": "logs", "emptyDir": {}}]}
          """;
      default -> "{\"drivers\": []}";
    };
  }

  /**
   * Sends a merge patch, and compares the error word for word, the annotations and the status.
   *
   * @param subresource {@code /status}, or empty for the object itself
   * @param patch JSON with single quotes, which may contain {@link StatusWrite#CURRENT_UID}
   */
  void assertSamePatchOutcome(String subresource, String patch) {
    String json = patch.replace('\'', '"');
    assertThat(sendPatch(servers.fake(), subresource, json))
        .as(() -> subresource + " " + json)
        .isEqualTo(sendPatch(servers.real(), subresource, json));
  }

  private record PatchOutcome(
      int code, String error, Set<JsonNode> invalidFields, JsonNode annotations, JsonNode status) {}

  private PatchOutcome sendPatch(Rest server, String subresource, String patch) {
    String body = fillInIdentity(patch, server.get(path).json());
    Rest.Answer answer = server.patch(path + subresource, Rest.MERGE, body);
    JsonNode stored = server.get(path).json();
    return new PatchOutcome(
        answer.code(),
        answer.code() == 200 ? "" : answer.json().path("message").toString(),
        // A real server may report one field twice.
        Set.copyOf(answer.json().at("/details/causes").findValues("field")),
        stored.at("/metadata/annotations"),
        stored.path("status"));
  }

  /** Sends the write, and compares the response and the stored health. */
  void assertSameOutcome(StatusWrite write) {
    history.add(write.toString());
    assertThat(send(servers.fake(), write))
        .as(() -> path + " after\n" + String.join("\n", history))
        .isEqualTo(send(servers.real(), write));
  }

  private record Outcome(
      int code, List<String> causes, boolean isChangedWithHealth, String health) {}

  private Outcome send(Rest server, StatusWrite write) {
    JsonNode before = server.get(path).json();
    String body = fillInIdentity(write.body().toString(), before);
    String statusPath = path + "/status?fieldManager=writer";
    Rest.Answer answer =
        write.method().equals("PUT")
            ? server.put(statusPath, MergePatch.apply(before, Rest.json(body)).toString())
            : server.patch(statusPath, write.contentType(), body);
    JsonNode after = server.get(path).json();
    String health = healthInFieldsOfAllVersions(after);
    boolean isChanged =
        !after.at("/metadata/resourceVersion").equals(before.at("/metadata/resourceVersion"));
    // If the health is dropped, the servers may differ in whether the managed fields change, and
    // with them the resourceVersion. So a change counts only while health is stored.
    boolean storesHealth = !health.isEmpty();
    return new Outcome(answer.code(), answer.distinctCauses(), isChanged && storesHealth, health);
  }

  /** The JSON of the stored health, or an empty string if there is none. */
  private String healthInFieldsOfAllVersions(JsonNode object) {
    return Stream.of(KubernetesVersion.values())
        .map(type::healthField)
        .map(HealthField::jsonName)
        .distinct()
        .map(field -> object.path("status").path(field).toString())
        .reduce("", String::concat);
  }

  private static String fillInIdentity(String body, JsonNode stored) {
    return body.replace(StatusWrite.CURRENT_UID, stored.at("/metadata/uid").asText())
        .replace(StatusWrite.CURRENT_VERSION, stored.at("/metadata/resourceVersion").asText());
  }
}
