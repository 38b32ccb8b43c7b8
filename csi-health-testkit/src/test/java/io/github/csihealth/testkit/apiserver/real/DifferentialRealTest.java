package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.apiserver.real.RandomLifecycle.Kind;
import io.github.csihealth.testkit.apiserver.writes.AppliedMetadata;
import io.github.csihealth.testkit.apiserver.writes.StrategicExample;
import io.github.csihealth.testkit.apiserver.writes.UnusualRequests;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.EventConversion;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.support.Eventually;
import io.github.csihealth.testkit.support.NeedsTools;
import io.github.csihealth.testkit.support.ToolsCondition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/**
 * {@link InMemoryApiServer} treats requests as a real kube-apiserver does. Each test can run alone.
 * They are ordered so that the real server is restarted only in the first and in the last.
 */
@NeedsTools({"etcd", "kube-apiserver"})
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DifferentialRealTest {
  /** Random objects of each type: a tenth of jqwik's tries, which the nightly build raises. */
  private static final int OBJECTS = Integer.getInteger("jqwik.tries.default", 100) / 10;

  /** The number of random Events. It is only a sample size. */
  private static final int EVENTS = 200 + OBJECTS;

  // The subresources that a patch goes to.
  private static final String OBJECT = "";
  private static final String STATUS = "/status";

  private static final int MAX_ANNOTATION_BYTES = 256 * 1024;

  private static final List<ResourceType> TYPES_WITH_HEALTH =
      List.of(BuiltInTypes.CLAIM, BuiltInTypes.POD, BuiltInTypes.CSI_NODE);

  private static final String DEFINITIONS =
      "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  private static final String WIDGET_DEFINITION =
      """
      {"metadata": {"name": "widgets.example.com"},
       "spec": {"group": "example.com", "scope": "Namespaced",
         "names": {"plural": "widgets", "kind": "Widget"},
         "versions": [{"name": "v1", "served": true, "storage": true, "subresources": {"status": {}},
           "schema": {"openAPIV3Schema":
             {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
      """;

  @AutoClose private static DifferentialFixture servers;

  @BeforeAll
  static void createServers() throws Exception {
    servers = new DifferentialFixture();
  }

  @Test
  @Order(Integer.MIN_VALUE)
  void annotationsAreTreatedAlikeBeforeAndAfterAnUpgrade() throws Exception {
    // Start without volume health. Only v1.37 words its errors as the oldest supported release
    // does, so only v1.37 starts from that release. Other versions start with the gate disabled.
    if (servers.version() == V1_37) {
      ToolsCondition.assume("kube-apiserver-oldest");
      servers.startOldest();
    } else {
      servers.runWithVolumeHealth(false);
    }
    Twin claim = Twin.create(servers, BuiltInTypes.CLAIM, "annotated");
    compareAnnotationPatches(claim);

    servers.runWithVolumeHealth(true);
    compareAnnotationPatches(claim);
  }

  private static void compareAnnotationPatches(Twin claim) {
    claim.assertSamePatchOutcome(
        OBJECT, "{'metadata': {'uid': 'another', 'annotations': {'a': 'b'}}}");
    claim.assertSamePatchOutcome(
        OBJECT,
        "{'metadata': {'uid': '%s', 'annotations': {'a': 'b', 'c': 'd'}}}"
            .formatted(StatusWrite.CURRENT_UID));
    claim.assertSamePatchOutcome(
        OBJECT, "{'metadata': {'annotations': {'a': null, 'never-there': null}}}");
    claim.assertSamePatchOutcome(STATUS, "{'metadata': {'uid': 'another'}}");
    claim.assertSamePatchOutcome(
        STATUS,
        """
        {'metadata': {'annotations': {'a': 'b', 'c': null}},
         'status': {'healthStatus': {'healthConditions': [
           {'status': 'Degraded', 'reason': 'DiskSlow'}]}}}
        """);
    int freeBytes = MAX_ANNOTATION_BYTES - "ab".length(); // Only the annotation a=b is stored now.
    claim.assertSamePatchOutcome(OBJECT, annotationOfSize(freeBytes));
    claim.assertSamePatchOutcome(OBJECT, annotationOfSize(freeBytes + 1));
    claim.assertSamePatchOutcome(STATUS, annotationOfSize(freeBytes + 1));
    claim.assertSamePatchOutcome(OBJECT, "{'metadata': {'annotations': null}}");
  }

  /** A patch that sets an annotation with this many bytes in its name and value. */
  private static String annotationOfSize(int bytes) {
    return "{'metadata': {'annotations': {'x': '%s'}}}".formatted("y".repeat(bytes - "x".length()));
  }

  @Test
  void discoveryShowsTheRealVersionAndOnlyRealResources() throws Exception {
    servers.runWithVolumeHealth(true);

    assertThat(servers.fake().get("/version").json().path("minor"))
        .isEqualTo(servers.real().get("/version").json().path("minor"));
    BuiltInTypes.ALL.stream()
        .map(type -> (type.group().isEmpty() ? "/api/" : "/apis/") + type.apiVersion())
        .distinct()
        .forEach(path ->
            assertThat(discover(servers.real(), path)).containsAll(discover(servers.fake(), path)));
  }

  /** Returns the resources of an API group, without the fields that may differ. */
  private static List<JsonNode> discover(Rest server, String path) {
    List<JsonNode> resources = new ArrayList<>();
    for (JsonNode resource : server.get(path).json().path("resources")) {
      ((ObjectNode) resource).remove("storageVersionHash");
      if (resource.path("name").asText().equals("namespaces")) {
        ((ObjectNode) resource).remove("verbs");
      }
      resources.add(resource);
    }
    return resources;
  }

  @Test
  @Timeout(value = 3, unit = HOURS) // The nightly build raises OBJECTS 40 times.
  void randomEventsAreValidatedAlikeInBothApiGroups() throws Exception {
    servers.runWithVolumeHealth(true);
    ResourceType typeInNewGroup =
        new ResourceTypes(new ObjectStore()).named("events.events.k8s.io");
    List<String> namespaces = List.of("shop", "default", "kube-system");

    for (int seed = 0; seed < EVENTS; seed++) {
      var random = new RandomEvents(seed);
      boolean usesNewGroup = random.nextUsesNewGroup();
      String name = "event-" + seed;
      String events = "/namespaces/" + namespaces.get(seed % namespaces.size()) + "/events";
      ObjectNode event = random.nextEvent(name);
      JsonNode change = random.nextChange();

      String collection = (usesNewGroup ? "/apis/events.k8s.io/v1" : "/api/v1") + events;
      UnaryOperator<JsonNode> inGroup =
          core -> usesNewGroup ? EventConversion.toGroupOf(typeInNewGroup, core) : core;
      servers.assertSameResponse("POST", collection, inGroup.apply(event).toString());
      servers.assertSameResponse(
          "PATCH", collection + "/" + name, inGroup.apply(change).toString());
      // The core group can also patch an Event that the new group has created.
      servers.assertSameResponse("PATCH", "/api/v1" + events + "/" + name, change.toString());
    }
  }

  @Test
  void specsAndMetadataAreValidatedAlike() throws Exception {
    servers.runWithVolumeHealth(true);

    var softly = new SoftAssertions();
    for (ObjectWrites.Write write : ObjectWrites.IN_ORDER) {
      int code = servers.assertSameResponse(write.method(), write.path(), write.body());
      softly.assertThat(code).as("%s", write).isEqualTo(write.expectedCode());
    }
    softly.assertAll();
  }

  @Test
  void emptyAndNullModesOfAStorageConditionAreTreatedAlike() throws Exception {
    servers.runWithVolumeHealth(true);
    Twin csiNode = Twin.create(servers, BuiltInTypes.CSI_NODE, "modes");

    for (String field : List.of("accessMode", "volumeMode")) {
      for (String value : List.of("\"\"", "null", "7")) {
        String patch =
            """
            {"status": {"storageHealth": [{"name": "disks", "healthConditions": [
              {"status": "StorageDegraded", "reason": "Slow", "%s": %s}]}]}}
            """
                .formatted(field, value);
        csiNode.assertSameOutcome(StatusWrite.patch(Rest.MERGE, Rest.json(patch)));
      }
    }
  }

  @Test
  void appliedMetadataIsMergedAlike() throws Exception {
    servers.runWithVolumeHealth(true);

    AppliedMetadata.assertIsMerged(servers.real());
    AppliedMetadata.assertIsMerged(servers.fake());
  }

  @Test
  void unusualRequestsGetTheResponsesThatAreExpectedOfTheFake() throws Exception {
    servers.runWithVolumeHealth(true);

    UnusualRequests.assertResponses(servers.real());
  }

  @Test
  @Timeout(value = 3, unit = HOURS) // The nightly build raises OBJECTS 40 times.
  void randomLifecyclesLeaveTheSameObjectsAndWatchEvents() throws Exception {
    servers.runWithVolumeHealth(true);
    for (Rest server : List.of(servers.real(), servers.fake())) {
      assertThat(server.post(DEFINITIONS, WIDGET_DEFINITION).code()).isEqualTo(201);
    }
    String watch = Kind.WIDGET.collection() + "?watch=true&timeoutSeconds=1";
    Eventually.eventually("widgets can be watched", () -> servers.real().get(watch).code() == 200);

    for (Kind kind : Kind.values()) {
      IntStream.range(0, OBJECTS)
          .parallel()
          .forEach(seed -> LifecycleComparison.compare(servers.fake(), servers.real(), kind, seed));
    }
  }

  @Test
  void unusualStatusesInTheFormOfEachVersionAreTreatedAlike() throws Exception {
    servers.runWithVolumeHealth(true);

    for (ResourceType type : TYPES_WITH_HEALTH) {
      Twin twin = Twin.create(servers, type, "unusual-statuses");
      for (KubernetesVersion form : KubernetesVersion.values()) {
        for (String status : RandomWrites.ODD_STATUSES) {
          twin.assertSameOutcome(patchWithStatus(type.healthField(form).jsonName(), status));
        }
      }
    }
  }

  private static StatusWrite patchWithStatus(String healthField, String status) {
    String conditions = "'healthConditions': [{'status': '%s', 'reason': 'A'}]".formatted(status);
    String health =
        switch (healthField) {
          case "healthStatus" -> "{" + conditions + "}";
          case "volumeStatuses" -> "[{'name': 'data', 'healthStatus': {" + conditions + "}}]";
          default -> "[{'name': 'data', " + conditions + "}]";
        };
    String patch = "{'status': {'%s': %s}}".formatted(healthField, health).replace('\'', '"');
    return StatusWrite.patch(Rest.MERGE, Rest.json(patch));
  }

  @Test
  void theStrategicExamplesHaveTheSameOutcome() throws Exception {
    assumeTrue(servers.version() == V1_37, "the examples have the fields and merge keys of v1.37");
    servers.runWithVolumeHealth(true);

    for (ResourceType type : TYPES_WITH_HEALTH) {
      Twin twin = Twin.create(servers, type, "strategic-examples");
      for (StrategicExample example : StrategicExample.all()) {
        if (example.type().equals(type)) {
          example
              .setUp()
              .forEach(patch -> twin.assertSameOutcome(StatusWrite.patch(Rest.MERGE, patch)));
          twin.assertSameOutcome(StatusWrite.patch(Rest.STRATEGIC, example.body()));
        }
      }
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  @Timeout(value = 3, unit = HOURS) // The nightly build raises OBJECTS 40 times.
  void writesOfHealthHaveTheSameOutcomeBeforeAndAfterTheGateIsDisabled() throws Exception {
    servers.runWithVolumeHealth(true);
    List<RandomWriter> writers = new ArrayList<>();
    for (ResourceType type : TYPES_WITH_HEALTH) {
      IntStream.range(0, OBJECTS).forEach(seed -> writers.add(RandomWriter.ofNewTwin(type, seed)));
    }
    // The counts are only sample sizes, for each object.
    writers.parallelStream().forEach(writer -> writer.compareWrites(/* count= */ 12));
    writers.parallelStream().forEach(writer -> writer.compareStrategicPatches(/* count= */ 6));

    servers.runWithVolumeHealth(false);
    writers.parallelStream().forEach(writer -> writer.compareWrites(/* count= */ 12));
    writers.parallelStream().forEach(writer -> writer.compareStrategicPatches(/* count= */ 1));
  }

  /** Sends random writes of health to one twin. */
  private record RandomWriter(Twin twin, RandomWrites writes, StrategicPatches patches) {
    static RandomWriter ofNewTwin(ResourceType type, int seed) {
      return new RandomWriter(
          Twin.create(servers, type, "object-" + seed),
          new RandomWrites(seed, type, servers.version()),
          new StrategicPatches(seed, type, servers.version()));
    }

    void compareWrites(int count) {
      Stream.generate(writes::next).limit(count).forEach(twin::assertSameOutcome);
    }

    void compareStrategicPatches(int count) {
      Stream.generate(patches::next).limit(count).forEach(twin::assertSameOutcome);
    }
  }
}
