package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.Distributions.samples;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.claimJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.csiNodeJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.podJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeStatuses;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Streams;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.support.NeedsTools;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.sessions.JqwikSession;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * A real API server stores the generated objects unchanged, and they use all that its OpenAPI
 * schema allows in health: each field, each enum value, and the absence of each optional field.
 */
@NeedsTools({"etcd", "kube-apiserver"})
class SchemaCoverageRealTest {
  /** As many as jqwik tries by default. Together they must cover the schema. */
  private static final int GENERATED_OBJECTS = 1000;

  /** Only this many of them are sent to the server. */
  private static final int STORED_OBJECTS = 60;

  private static KubeApiServer kube;
  private static Rest rest;

  private final KubernetesVersion version = KubeApiServer.version();

  /** The OpenAPI schemas of the API group that {@link #assertCovers} is checking. */
  private JsonNode schemas;

  @BeforeAll
  static void start() throws Exception {
    kube = new KubeApiServer();
    rest = kube.start(/* volumeHealth= */ true);
    rest.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
  }

  @AfterAll
  static void stop() throws Exception {
    kube.close();
  }

  @Test
  void pvcsAreStoredUnchangedAndCoverTheSchema() {
    List<JsonNode> claims = generate(claimJson(volumeStatuses(version)));
    assertStoredUnchanged(Rest.CLAIMS, "healthStatus", claims);
    assertCovers(
        "api/v1", "io.k8s.api.core.v1.PersistentVolumeClaimStatus", "healthStatus", claims);
  }

  @Test
  void podsAreStoredUnchangedAndCoverTheSchema() {
    List<JsonNode> pods = generate(podJson(volumeStatuses(version), version));
    String field = version == KubernetesVersion.V1_37 ? "volumeHealth" : "volumeStatuses";
    assertStoredUnchanged("/api/v1/namespaces/shop/pods", field, pods);
    assertCovers("api/v1", "io.k8s.api.core.v1.PodStatus", field, pods);
  }

  @Test
  void csiNodesAreStoredUnchangedAndCoverTheSchema() {
    List<JsonNode> nodes = generate(csiNodeJson(storageStatuses(version)));
    assertStoredUnchanged("/apis/storage.k8s.io/v1/csinodes", "storageHealth", nodes);
    assertCovers(
        "apis/storage.k8s.io/v1", "io.k8s.api.storage.v1.CSINodeStatus", "storageHealth", nodes);
  }

  private static List<JsonNode> generate(Arbitrary<String> objects) {
    var generated = new ArrayList<JsonNode>();
    JqwikSession.run(
        () -> samples(objects, GENERATED_OBJECTS).forEach(json -> generated.add(Rest.json(json))));
    return generated;
  }

  private static void assertStoredUnchanged(
      String collection, String field, List<JsonNode> objects) {
    for (int i = 0; i < STORED_OBJECTS; i++) {
      ObjectNode object = objects.get(i).deepCopy();
      String name = "object-" + i;
      object
          .withObject("/metadata")
          .put("name", name)
          .remove(List.of("namespace", "uid", "resourceVersion"));
      JsonNode status = object.remove("status");
      Rest.Answer created = rest.post(collection, object.toString());
      assertThat(created.code()).as(created.text()).isEqualTo(201);

      Rest.Answer stored =
          rest.patch(
              collection + "/" + name + "/status", Rest.MERGE, "{\"status\": " + status + "}");
      assertThat(stored.code()).as(stored.text()).isEqualTo(200);
      JsonNode storedHealth = stored.json().at("/status/" + field);
      JsonNode sentHealth = status.path(field).deepCopy();
      Json.removeNulls(storedHealth); // Go writes a time that is not set as null.
      Json.removeNulls(sentHealth);
      assertThat(storedHealth).isEqualTo(sentHealth);
    }
  }

  private void assertCovers(String group, String type, String field, List<JsonNode> objects) {
    schemas = rest.get("/openapi/v3/" + group).json().requiredAt("/components/schemas");
    List<JsonNode> statuses = objects.stream().map(object -> object.path("status")).toList();
    assertCoversField(schemas.required(type), field, statuses, /* path= */ field);
  }

  private void assertCoversField(
      JsonNode parent, String field, List<JsonNode> objects, String path) {
    List<JsonNode> values =
        objects.stream()
            .filter(object -> object.hasNonNull(field))
            .map(object -> object.get(field))
            .toList();
    assertThat(values).as("values of " + path).isNotEmpty();
    boolean isOptional =
        Streams.stream(parent.path("required")).noneMatch(name -> name.asText().equals(field));
    if (isOptional) {
      assertThat(values.size()).as("objects with the optional " + path).isLessThan(objects.size());
    }
    assertCoversSchema(parent.get("properties").required(field), values, path);
  }

  private void assertCoversSchema(JsonNode schema, List<JsonNode> values, String path) {
    // A reference to another schema stands either alone or as the only element of allOf.
    String reference = schema.path("$ref").asText(schema.at("/allOf/0/$ref").asText());
    if (!reference.isEmpty()) {
      String referencedType = reference.replaceFirst(".*/", "");
      assertCoversSchema(schemas.required(referencedType), values, path);
    }
    if (schema.has("items")) {
      assertCoversSchema(
          schema.get("items"), values.stream().flatMap(Streams::stream).toList(), path + "[]");
    }
    if (schema.has("enum")) {
      assertThat(values).as("values of " + path).containsAll(schema.get("enum"));
    }
    for (Map.Entry<String, JsonNode> property : schema.path("properties").properties()) {
      // A pod's volumeStatuses also hold the state of mounts, which has a feature gate of its own.
      boolean isHealth =
          !path.equals("volumeStatuses[]") || property.getKey().matches("name|healthStatus");
      if (isHealth) {
        assertCoversField(schema, property.getKey(), values, path + "." + property.getKey());
      }
    }
  }
}
