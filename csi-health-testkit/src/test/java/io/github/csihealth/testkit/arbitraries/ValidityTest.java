package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.claimJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.controllerGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.controllerListResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.csiNodeJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidControllerGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidControllerListResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidNodeGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidNodeStorageResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidStorageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidVolumeConditionLists;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.invalidVolumeStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.nodeGetResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.nodeStorageResponses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.podJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeConditionLists;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeUpdates;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** Values are as valid or invalid as promised, also while they shrink. */
@AddLifecycleHook(TryTimeout.class)
class ValidityTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int MAX_CONDITIONS = 16;
  private static final int CSI_MAX_BYTES = 128;

  /** A quarter of the tries of a property, so that the nightly build takes more samples. */
  private static final int SAMPLES = Integer.getInteger("jqwik.tries.default", 100) / 4;

  private static final int MAX_SHRINKING_STEPS = 6;
  private static final int MAX_CANDIDATES_PER_STEP = 30;

  @Example
  void theApiServerAcceptsOnlyValidObjects() {
    for (KubernetesVersion version : KubernetesVersion.values()) {
      try (var server = InMemoryApiServer.start(version)) {
        assertSeparates(
            claimJson(volumeStatuses(version)),
            claimJson(invalidVolumeStatuses()),
            json -> accepts(server, "persistentvolumeclaims", json));
        assertSeparates(
            podJson(volumeStatuses(version), version),
            podJson(invalidVolumeStatuses(), version),
            json -> accepts(server, "pods", json));
        assertSeparates(
            csiNodeJson(storageStatuses(version)),
            csiNodeJson(invalidStorageStatuses()),
            json -> accepts(server, "csinodes", json));
      }
    }
  }

  @Example
  void theApiServerAcceptsOnlyValidListsAndTheirEdits() {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "disk.example.com", "vol-1");
      // By design, an update may also report unknown statuses, and too many conditions.
      var editedLists =
          volumeUpdates(volumeStatuses(KubernetesVersion.V1_38))
              .map(update ->
                  update.reported().stream()
                      .filter(c -> c.isKnown())
                      .limit(MAX_CONDITIONS)
                      .toList());
      assertSeparates(
          Arbitraries.oneOf(volumeConditionLists(), editedLists),
          invalidVolumeConditionLists(),
          list -> {
            JsonNode patch =
                JSON.valueToTree(
                    Map.of("status", Map.of("healthStatus", Map.of("healthConditions", list))));
            return succeeds(() ->
                server.patchStatus("persistentvolumeclaims", "shop", "data", patch.toString()));
          });
    }
  }

  @Example
  void onlyValidResponsesKeepTheLimitsOfCsiAndKubernetes() {
    assertSeparates(
        controllerGetResponses(),
        invalidControllerGetResponses(),
        r -> isValid(r.getVolumeHealth()));
    assertSeparates(
        nodeGetResponses(), invalidNodeGetResponses(), r -> isValid(r.getVolumeHealth()));
    assertSeparates(
        controllerListResponses(),
        invalidControllerListResponses(),
        r -> r.getEntriesList().stream().allMatch(ValidityTest::isValid));
    assertSeparates(
        nodeStorageResponses(),
        invalidNodeStorageResponses(),
        r -> isValid(HealthMapping.toReport(r)));
  }

  @Property
  void eachLayoutOfJsonHasTheSameHealth(
      @ForAll("volumeStatusesOfV138") VolumeHealthStatus volume,
      @ForAll("storageStatusesOfV138") StorageHealthStatus storage,
      @ForAll("layouts") JsonLayout layout,
      @ForAll("podLayouts") PodLayout spec) {
    Claim claim = Claim.parse(Manifests.claim(/* number= */ 0, volume, layout));
    Pod pod =
        Pod.parse(
            Manifests.pod(/* number= */ 0, List.of(volume), KubernetesVersion.V1_38, layout, spec));
    CsiNode node = CsiNode.parse(Manifests.csiNode(/* number= */ 0, List.of(storage), layout));

    assertThat(claim.healthIn(HealthPlace.STATUS)).isEqualTo(volume);
    assertThat(pod.volumeHealthOf(spec.names().get(0))).isEqualTo(volume);
    assertThat(node.storageHealthOf("disk.example.com")).isEqualTo(storage);
    assertThat(List.of(claim.problems(), pod.problems(), node.problems())).allMatch(List::isEmpty);
  }

  @Provide
  Arbitrary<VolumeHealthStatus> volumeStatusesOfV138() {
    return volumeStatuses(KubernetesVersion.V1_38);
  }

  @Provide
  Arbitrary<StorageHealthStatus> storageStatusesOfV138() {
    return storageStatuses(KubernetesVersion.V1_38);
  }

  @Provide
  Arbitrary<PodLayout> podLayouts() {
    return PodLayout.any();
  }

  @Provide
  Arbitrary<JsonLayout> layouts() {
    return JsonLayout.any();
  }

  @Property(tries = 10)
  void forAllFindsEachType(
      @ForAll VolumeHealthCondition volume,
      @ForAll StorageHealthCondition storage,
      @ForAll Claim claim,
      @ForAll Pod pod,
      @ForAll CsiNode node,
      @ForAll ControllerGetVolumeHealthResponse get,
      @ForAll NodeGetVolumeHealthResponse nodeGet,
      @ForAll ControllerListVolumeHealthResponse list,
      @ForAll NodeGetStorageHealthResponse nodeStorage,
      @ForAll VolumeHealth mostlyValid) {
    // The default for a bare VolumeHealth mixes in invalid conditions, so only its ID is checked.
    assertThat(mostlyValid.getVolumeId()).isNotEmpty();
    assertThat(
            List.of(
                VolumeHealthReport.of(volume).problems(),
                StorageHealthReport.of(storage).problems(),
                claim.problems(),
                pod.problems(),
                node.problems(),
                HealthMapping.toReport(nodeStorage).problems()))
        .allMatch(List::isEmpty);
    assertThat(List.of(get.getVolumeHealth(), nodeGet.getVolumeHealth()))
        .allMatch(ValidityTest::isValid);
    assertThat(list.getEntriesList()).allMatch(ValidityTest::isValid);
  }

  @Property(tries = 20)
  void theAnnotationSelectsInvalidValues(
      @ForAll @Invalid VolumeHealthReport volume,
      @ForAll @Invalid StorageHealthReport storage,
      @ForAll Optional<@Invalid VolumeHealth> nested) {
    assertThat(volume.problems()).isNotEmpty();
    assertThat(storage.problems()).isNotEmpty();
    assertThat(nested.filter(ValidityTest::isValid)).isEmpty();
  }

  @Property(tries = 20)
  void anAnnotatedTypeArgumentMakesEachElementInvalid(
      @ForAll @Size(3) List<@Invalid VolumeHealthReport> reports) {
    assertThat(reports).noneMatch(report -> report.problems().isEmpty());
  }

  private static boolean isValid(VolumeHealth health) {
    return !health.getVolumeId().isEmpty() && isValid(HealthMapping.toReport(health));
  }

  private static boolean isValid(HealthReport<?> report) {
    return report.problems().isEmpty()
        && report.faults().stream()
            .allMatch(c ->
                c.reason().length() <= CSI_MAX_BYTES
                    && c.message().getBytes(UTF_8).length <= CSI_MAX_BYTES);
  }

  /** Patches the status in, because {@code create} does not validate health. */
  private static boolean accepts(InMemoryApiServer server, String resource, String json) {
    var object = (ObjectNode) assertDoesNotThrow(() -> JSON.readTree(json));
    String patch = JSON.createObjectNode().set("status", object.remove("status")).toString();
    String namespace = object.at("/metadata/namespace").asText();
    String name = object.at("/metadata/name").asText();
    object.withObject("/metadata").remove("finalizers"); // So that the object can be deleted.
    server.delete(resource, namespace, name);
    server.create(object.toString());
    return succeeds(() -> server.patchStatus(resource, namespace, name, patch));
  }

  private static boolean succeeds(Runnable request) {
    try {
      request.run();
      return true;
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining("healthConditions");
      return false;
    }
  }

  /** Asserts that the predicate accepts all valid values, and none of the invalid ones. */
  private static <T> void assertSeparates(
      Arbitrary<T> valid, Arbitrary<T> invalid, Predicate<T> isValid) {
    assertThat(withShrunkValues(valid)).allMatch(isValid);
    assertThat(withShrunkValues(invalid)).noneMatch(isValid);
  }

  /** Samples, and the values along a random shrinking path from each. */
  private static <T> Set<T> withShrunkValues(Arbitrary<T> arbitrary) {
    var random = new Random(1);
    var generator = arbitrary.generator(/* genSize= */ 1000, /* withEdgeCases= */ true);
    var values = new LinkedHashSet<T>();
    for (int i = 0; i < SAMPLES; i++) {
      List<Shrinkable<T>> candidates = List.of(generator.next(random));
      for (int depth = 0; depth < MAX_SHRINKING_STEPS && !candidates.isEmpty(); depth++) {
        Shrinkable<T> next = candidates.get(random.nextInt(candidates.size()));
        values.add(next.value());
        candidates = next.shrink().limit(MAX_CANDIDATES_PER_STEP).toList();
      }
    }
    return values;
  }
}
