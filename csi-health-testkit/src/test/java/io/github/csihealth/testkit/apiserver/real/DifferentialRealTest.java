package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.apiserver.real.RandomLifecycle.Kind;
import io.github.csihealth.testkit.apiserver.real.RandomWrites.Write;
import io.github.csihealth.testkit.apiserver.writes.AppliedMetadata;
import io.github.csihealth.testkit.apiserver.writes.StrategicExample;
import io.github.csihealth.testkit.apiserver.writes.UnusualRequests;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.EventConversion;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.store.MergePatch;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.support.Eventually;
import io.github.csihealth.testkit.support.NeedsTools;
import io.github.csihealth.testkit.support.ToolsCondition;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Random writes and deletions get the same responses from the server in memory and from a real one,
 * leave the same objects, and cause the same watch events.
 */
@NeedsTools({"etcd", "kube-apiserver"})
class DifferentialRealTest {
  /** Of each type; many in the nightly build. */
  private static final int OBJECTS = Integer.getInteger("jqwik.tries.default", 100) / 10;

  private static final int WRITES = 12;
  private static final List<ResourceType> TYPES =
      List.of(BuiltInTypes.CLAIM, BuiltInTypes.POD, BuiltInTypes.CSI_NODE);

  /** The path below that of a claim, and what a writer sends there. */
  private static final List<List<String>> PATCHES =
      List.of(
          List.of("", "{'metadata': {'uid': 'another', 'annotations': {'a': 'b'}}}"),
          List.of("", "{'metadata': {'uid': 'UID', 'annotations': {'a': 'b', 'c': 'd'}}}"),
          List.of("", "{'metadata': {'annotations': {'a': null, 'never-there': null}}}"),
          List.of("/status", "{'metadata': {'uid': 'another'}}"),
          List.of(
              "/status",
              """
              {'metadata': {'annotations': {'a': 'b', 'c': null}},
               'status': {'healthStatus': {'healthConditions': [
                 {'status': 'Degraded', 'reason': 'DiskSlow'}]}}}
              """),
          List.of("", patchOfSize((256 << 10) - "ab".length())),
          List.of("", patchOfSize((256 << 10) - "ab".length() + 1)),
          List.of("/status", patchOfSize((256 << 10) - "ab".length() + 1)),
          List.of("", "{'metadata': {'annotations': null}}"));

  private static final String DEFINITIONS =
      "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  private static final String WIDGETS =
      """
      {"metadata": {"name": "widgets.example.com"},
       "spec": {"group": "example.com", "scope": "Namespaced",
         "names": {"plural": "widgets", "kind": "Widget"},
         "versions": [{"name": "v1", "served": true, "storage": true, "subresources": {"status": {}},
           "schema": {"openAPIV3Schema":
             {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
      """;

  private static KubeApiServer kube;
  private static InMemoryApiServer inMemory;
  private static Rest simple;

  @BeforeAll
  static void start() throws Exception {
    kube = new KubeApiServer();
    inMemory = InMemoryApiServer.start(KubeApiServer.version());
    simple = new Rest(inMemory);
  }

  @AfterAll
  static void stop() throws Exception {
    inMemory.close();
    kube.close();
  }

  @Test
  @Timeout(value = 3, unit = HOURS) // The nightly build compares 40 times as many objects.
  void writesOfHealthHaveTheSameOutcome() throws Exception {
    if (inMemory.version() == V1_37) {
      ToolsCondition.assume("kube-apiserver-oldest");
    }
    // Only v1.37 words its errors as the oldest server does.
    Rest withoutHealth = inMemory.version() == V1_37 ? kube.startOldest() : kube.start(false);
    inMemory.setVolumeHealthEnabled(false);
    withoutHealth.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
    Twin annotated = Twin.create(withoutHealth, BuiltInTypes.CLAIM, OBJECTS);
    annotated.comparePatches(withoutHealth);

    kube.kill();
    Rest real = kube.start(true);
    inMemory.setVolumeHealthEnabled(true);
    annotated.comparePatches(real);
    compareDiscovery(real);
    assertThat(simple.get("/version").json().path("minor"))
        .isEqualTo(real.get("/version").json().path("minor"));
    compareEvents(real);
    compareObjects(real);
    compareLifecycles(real);
    List<Twin> twins = new ArrayList<>();
    for (ResourceType type : TYPES) {
      Twin.create(real, type, OBJECTS + 1).compareVersionDifferences(real);
      IntStream.range(0, OBJECTS).forEach(seed -> twins.add(Twin.create(real, type, seed)));
    }
    twins.parallelStream().forEach(twin -> twin.compare(real, WRITES));
    compareStrategicExamples(real);
    twins.parallelStream().forEach(twin -> twin.compareStrategic(real, WRITES / 2));

    kube.kill();
    Rest gateOff = kube.start(false);
    inMemory.setVolumeHealthEnabled(false);
    twins.parallelStream().forEach(twin -> twin.compare(gateOff, WRITES));
    twins.parallelStream().forEach(twin -> twin.compareStrategic(gateOff, 1));
  }

  private static void compareStrategicExamples(Rest real) {
    if (inMemory.version() != V1_37) {
      return; // The examples have the fields and merge keys of v1.37.
    }
    for (ResourceType type : TYPES) {
      Twin twin = Twin.create(real, type, OBJECTS + 2);
      for (StrategicExample example : StrategicExample.all()) {
        if (example.type().equals(type)) {
          example
              .setUp()
              .forEach(patch -> twin.compare(real, new Write("PATCH", Rest.MERGE, patch)));
          twin.compare(real, new Write("PATCH", Rest.STRATEGIC, example.body()));
        }
      }
    }
  }

  /** Whatever the server in memory offers is offered in the same way by a real one. */
  private static void compareDiscovery(Rest real) {
    BuiltInTypes.ALL.stream()
        .map(type -> (type.group().isEmpty() ? "/api/" : "/apis/") + type.apiVersion())
        .distinct()
        .forEach(path -> assertThat(resources(real, path)).containsAll(resources(simple, path)));
  }

  private static List<JsonNode> resources(Rest server, String path) {
    List<JsonNode> resources = new ArrayList<>();
    for (JsonNode resource : server.get(path).json().path("resources")) {
      boolean isNamespace = resource.path("name").asText().equals("namespaces");
      ((ObjectNode) resource).remove(List.of("storageVersionHash", isNamespace ? "verbs" : ""));
      resources.add(resource);
    }
    return resources;
  }

  private static void compareEvents(Rest real) {
    ResourceType newType = new ResourceTypes(new ObjectStore()).named("events.events.k8s.io");
    for (int seed = 0; seed < 200 + OBJECTS; seed++) {
      RandomEvents events = new RandomEvents(seed);
      boolean isNew = events.isNewGroup();
      String namespace = "/namespaces/" + List.of("shop", "default", "kube-system").get(seed % 3);
      String group = isNew ? "/apis/events.k8s.io/v1" : "/api/v1";
      ObjectNode event = events.next("event-" + seed);
      JsonNode change = events.change();
      String created = (isNew ? EventConversion.toGroupOf(newType, event) : event).toString();
      String patch = (isNew ? EventConversion.toGroupOf(newType, change) : change).toString();
      compare(real, "POST", group + namespace + "/events", created);
      compare(real, "PATCH", group + namespace + "/events/event-" + seed, patch);
      compare(real, "PATCH", "/api/v1" + namespace + "/events/event-" + seed, change.toString());
    }
  }

  /** What health tools write apart from health, and what they had better not write. */
  private static void compareObjects(Rest real) {
    for (List<String> write : ObjectWrites.ALL) {
      compare(real, write.get(0), write.get(1), write.get(2).replace('\'', '"'));
    }
    AppliedMetadata.assertIsMerged(real);
    AppliedMetadata.assertIsMerged(simple);
    UnusualRequests.assertResponses(real);
  }

  private static void compareLifecycles(Rest real) {
    for (Rest server : List.of(real, simple)) {
      assertThat(server.post(DEFINITIONS, WIDGETS).code()).isEqualTo(201);
    }
    String watch = Kind.WIDGET.collection() + "?watch=true&timeoutSeconds=1";
    Eventually.eventually("widgets can be watched", () -> real.get(watch).code() == 200);
    for (Kind kind : Kind.values()) {
      IntStream.range(0, OBJECTS)
          .parallel()
          .forEach(seed -> LifecycleComparison.compare(simple, real, kind, seed));
    }
  }

  private static void compare(Rest real, String method, String path, String body) {
    assertThat(refusal(simple, method, path, body))
        .as(() -> method + " " + path + " " + body)
        .isEqualTo(refusal(real, method, path, body));
  }

  /** The code of an answer, and the fields that are wrong. */
  private static List<Object> refusal(Rest server, String method, String path, String body) {
    String contentType = method.equals("PATCH") ? Rest.MERGE : "application/json";
    Rest.Answer answer = server.send(method, path, contentType, body);
    return List.of(answer.code(), answer.causes().stream().distinct().sorted().toList());
  }

  /** A patch that adds an annotation with this many bytes in its name and value. */
  private static String patchOfSize(int bytes) {
    return "{'metadata': {'annotations': {'x': '%s'}}}".formatted("y".repeat(bytes - 1));
  }

  /** An object of one name on both servers. */
  private record Twin(
      ResourceType type,
      String path,
      RandomWrites writes,
      StrategicPatches strategicPatches,
      List<String> history) {

    static Twin create(Rest real, ResourceType type, int seed) {
      String collection =
          switch (type.kind()) {
            case "PersistentVolumeClaim" -> Rest.CLAIMS;
            case "Pod" -> "/api/v1/namespaces/shop/pods";
            default -> "/apis/storage.k8s.io/v1/csinodes";
          };
      String spec =
          switch (type.kind()) {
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
      String object =
          "{\"metadata\": {\"name\": \"object-%s\"}, \"spec\": %s}".formatted(seed, spec);
      String path = collection + "/object-" + seed;
      for (Rest server : List.of(real, simple)) {
        assertThat(server.post(collection, object).code()).isEqualTo(201);
        if (type.equals(BuiltInTypes.CLAIM)) {
          // A real server stores the phase of a new claim with the next write, whatever it is.
          server.patch(path + "/status", Rest.MERGE, "{\"status\": {\"phase\": \"Bound\"}}");
        }
      }
      return new Twin(
          type,
          path,
          new RandomWrites(seed, type, inMemory.version()),
          new StrategicPatches(seed, type, inMemory.version()),
          new ArrayList<>());
    }

    void comparePatches(Rest real) {
      for (List<String> patch : PATCHES) {
        String subresource = patch.get(0);
        String body = patch.get(1).replace('\'', '"');
        assertThat(answer(simple, subresource, body))
            .as(() -> subresource + " " + body)
            .isEqualTo(answer(real, subresource, body));
      }
    }

    /** A refusal word for word, or what is stored then. */
    private List<Object> answer(Rest server, String subresource, String body) {
      String uid = server.get(path).json().at("/metadata/uid").asText();
      Rest.Answer answer = server.patch(path + subresource, Rest.MERGE, body.replace("UID", uid));
      JsonNode stored = server.get(path).json();
      return List.of(
          answer.code(),
          answer.code() == 200 ? "" : answer.json().path("message"),
          // A real server may find one fault twice.
          Set.copyOf(answer.json().at("/details/causes").findValues("field")),
          stored.at("/metadata/annotations"),
          stored.path("status"));
    }

    void compare(Rest real, int count) {
      for (int i = 0; i < count; i++) {
        compare(real, writes.next());
      }
    }

    void compareStrategic(Rest real, int count) {
      for (int i = 0; i < count; i++) {
        compare(real, strategicPatches.next());
      }
    }

    /** Writes each status that only some versions accept, in the shape of each version. */
    void compareVersionDifferences(Rest real) {
      for (KubernetesVersion shape : KubernetesVersion.values()) {
        for (String status : RandomWrites.ODD_STATUSES) {
          String field = type.healthField(shape).jsonName();
          String conditions =
              "'healthConditions': [{'status': '%s', 'reason': 'A'}]".formatted(status);
          String health =
              switch (field) {
                case "healthStatus" -> "{" + conditions + "}";
                case "volumeStatuses" -> "[{'name': 'data', 'healthStatus': {" + conditions + "}}]";
                default -> "[{'name': 'data', " + conditions + "}]";
              };
          String patch = "{'status': {'%s': %s}}".formatted(field, health).replace('\'', '"');
          compare(real, new Write("PATCH", Rest.MERGE, Rest.json(patch)));
        }
      }
    }

    private void compare(Rest real, Write write) {
      history.add(write.toString());
      assertThat(outcome(simple, write))
          .as(() -> path + " after\n" + String.join("\n", history))
          .isEqualTo(outcome(real, write));
    }

    /** The code of the answer, the causes of a refusal, and what is then stored. */
    private Outcome outcome(Rest server, Write write) {
      JsonNode before = server.get(path).json();
      JsonNode body =
          Rest.json(
              write
                  .body()
                  .toString()
                  .replace("\"UID\"", before.at("/metadata/uid").toString())
                  .replace("\"VERSION\"", before.at("/metadata/resourceVersion").toString()));
      boolean isReplacement = write.method().equals("PUT");
      Rest.Answer answer =
          server.send(
              write.method(),
              path + "/status?fieldManager=writer",
              isReplacement ? "application/json" : write.contentType(),
              (isReplacement ? MergePatch.apply(before, body) : body).toString());
      JsonNode after = server.get(path).json();
      String health =
          Stream.of(KubernetesVersion.values())
              .map(type::healthField)
              .map(HealthField::jsonName)
              .distinct()
              .map(field -> after.path("status").path(field).toString())
              .reduce("", String::concat);
      boolean isChanged =
          !after.at("/metadata/resourceVersion").equals(before.at("/metadata/resourceVersion"));
      return new Outcome(
          answer.code(),
          answer.causes().stream().distinct().sorted().toList(),
          // Health that is dropped may change the managed fields, but not in the same way.
          isChanged && !health.isEmpty(),
          health);
    }
  }

  private record Outcome(int code, List<String> causes, boolean isChanged, String health) {}
}
