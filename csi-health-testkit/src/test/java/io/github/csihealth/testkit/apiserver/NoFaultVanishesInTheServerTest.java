package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.internal.HealthSchema;
import io.github.csihealth.testkit.support.TryTimeout;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.Statistics;

/** The server stores each condition that a test gives it, or else throws. */
@AddLifecycleHook(TryTimeout.class)
class NoFaultVanishesInTheServerTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String DRIVER = "disk.example.com";
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(List.of(VolumeHealthCondition.abnormal("slow")), NOW);

  /** What a test can get wrong when it patches health. */
  enum Mistake {
    NONE,
    /** The text of KEP-1432 says "conditions", where Kubernetes has "healthConditions". */
    FIELD_OF_THE_KEP,
    POD_FIELD_OF_THE_OTHER_VERSION,
    NOT_THE_STATUS_SUBRESOURCE,
    DISABLED_FEATURE_GATE
  }

  @Property(tries = 60, seed = "1")
  void theSettersStoreEachConditionOrThrow(
      @ForAll KubernetesVersion version,
      @ForAll("anyVolumeConditions") List<VolumeHealthCondition> volume,
      @ForAll("anyStorageConditions") List<StorageHealthCondition> storage) {
    var ofVolume = volume.toArray(VolumeHealthCondition[]::new);
    var ofStorage = storage.toArray(StorageHealthCondition[]::new);
    try (var server = startWithObjects(version)) {
      assertStoredOrRejected(
          volume, () -> server.setHealth("shop", "data", NOW, ofVolume).health().conditions());
      assertStoredOrRejected(
          volume,
          () ->
              server
                  .setPodHealth("shop", "web", "data", NOW, ofVolume)
                  .volumeHealthOf("data")
                  .conditions());
      assertStoredOrRejected(
          storage,
          () ->
              server
                  .setStorageHealth("node-a", DRIVER, ofStorage)
                  .storageHealthOf(DRIVER)
                  .conditions());
    }
  }

  private static <C extends HealthCondition<C>> void assertStoredOrRejected(
      List<C> given, Supplier<List<C>> write) {
    try {
      assertThat(containsAll(write.get(), given)).isTrue();
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining("healthConditions");
    }
  }

  @Property(tries = 100, seed = "1")
  void aPatchFailsExactlyIfItLosesAFault(
      @ForAll KubernetesVersion version,
      @ForAll Mistake mistake,
      @ForAll boolean hasOldFault,
      @ForAll("volumeFaults") List<VolumeHealthCondition> volume,
      @ForAll("storageFaults") List<StorageHealthCondition> storage) {
    KubernetesVersion podVersion = version;
    if (mistake == Mistake.POD_FIELD_OF_THE_OTHER_VERSION) {
      podVersion = version == V1_37 ? V1_38 : V1_37;
    }
    var health = new VolumeHealthStatus(volume, NOW);
    try (var server = startWithObjects(version)) {
      if (hasOldFault) {
        server.setHealth("shop", "data", NOW, SLOW.conditions().get(0));
        server.setPodHealth("shop", "web", "data", NOW, SLOW.conditions().get(0));
      }
      server.setVolumeHealthEnabled(mistake != Mistake.DISABLED_FEATURE_GATE);

      List<String> errors = errorsOfPatch(server, mistake, CLAIMS, "data", claimStatus(health));
      assertFailsIfLost(volume, server.claim("shop", "data").health().conditions(), errors);

      errors = errorsOfPatch(server, mistake, "pods", "web", podStatus(health, podVersion));
      assertFailsIfLost(
          volume, server.pod("shop", "web").volumeHealthOf("data").conditions(), errors);

      errors = errorsOfPatch(server, mistake, "csinodes", "node-a", csiNodeStatus(storage));
      assertFailsIfLost(
          storage, server.csiNode("node-a").storageHealthOf(DRIVER).conditions(), errors);
    }
  }

  @Property(tries = 40, seed = "1")
  void aCreationFailsExactlyIfItLosesAFault(
      @ForAll KubernetesVersion version,
      @ForAll KubernetesVersion podVersion,
      @ForAll boolean followsTheKep,
      @ForAll("volumeFaults") List<VolumeHealthCondition> faults) {
    String status = podStatus(new VolumeHealthStatus(faults, NOW), podVersion);
    String json =
        "{\"kind\": \"Pod\", \"metadata\": {\"name\": \"db\"}, \"status\": {%s}}"
            .formatted(followsTheKep ? inFieldOfTheKep(status) : status);
    try (var server = InMemoryApiServer.start(version)) {
      List<String> errors = errorsOf(() -> server.create(json));
      List<VolumeHealthCondition> stored =
          server
              .get("pods", "default", "db")
              .map(pod -> Pod.parse(pod).volumeHealthOf("data").conditions())
              .orElse(List.of());
      assertFailsIfLost(faults, stored, errors);
      assertThat(server.list("pods")).hasSize(1 - errors.size());
    }
  }

  @Property(tries = 60, seed = "1")
  void generatedObjectsAreCreatedWithoutAnError(
      @ForAll KubernetesVersion version, @ForAll("objects") String json) {
    try (var server = InMemoryApiServer.start(version)) {
      assertThat(errorsOf(() -> server.create(json))).isEmpty();
    }
  }

  @Example
  void theErrorNamesTheObjectAndTheCondition() {
    try (var server = startWithObjects(V1_37)) {
      assertThat(errorsOfPatch(server, Mistake.FIELD_OF_THE_KEP, CLAIMS, "data", claimStatus(SLOW)))
          .singleElement()
          .asString()
          .contains("PersistentVolumeClaim data", "[status.healthStatus.conditions[0]]");
    }
  }

  @Example
  void aFaultOfOneVolumeDoesNotHideTheLossOfAnotherVolumesFault() {
    try (var server = startWithObjects(V1_37)) {
      String status =
          "\"volumeHealth\": [%s, %s]"
              .formatted(SLOW.toJson("data", V1_37), inFieldOfTheKep(SLOW.toJson("logs", V1_37)));
      assertThat(errorsOfPatch(server, Mistake.NONE, "pods", "web", status))
          .singleElement()
          .asString()
          .contains("[status.volumeHealth[1].conditions[0]]");
    }
  }

  @Example
  void aStoredFaultDoesNotHideTheLossOfOneWithAnotherMessage() {
    try (var server = startWithObjects(V1_37)) {
      server.setHealth("shop", "data", NOW, VolumeHealthCondition.abnormal("an older message"));
      assertThat(errorsOfPatch(server, Mistake.FIELD_OF_THE_KEP, CLAIMS, "data", claimStatus(SLOW)))
          .hasSize(1);
    }
  }

  @Example
  void aStoredFaultDoesNotHideTheLossOfOneThatDiffersInOneField() {
    String fault =
        """
        "storageHealth": [{"name": "disk.example.com", "healthConditions": [
          {"status": "StorageDegraded", "reason": "Slow", "message": "old",
           "accessMode": "ReadWriteOnce", "volumeMode": "Block"}]}]
        """;
    try (var server = startWithObjects(V1_37)) {
      assertThat(errorsOfPatch(server, Mistake.NONE, "csinodes", "node-a", fault)).isEmpty();
      for (String value :
          List.of(DRIVER, "StorageDegraded", "Slow", "old", "ReadWriteOnce", "Block")) {
        String other = fault.replace(value, "Other");
        assertThat(
                errorsOfPatch(
                    server, Mistake.NOT_THE_STATUS_SUBRESOURCE, "csinodes", "node-a", other))
            .as(value)
            .hasSize(1);
      }
    }
  }

  @Example
  void aPatchWithThePodFieldsOfBothVersionsLosesNothing() {
    try (var server = startWithObjects(V1_37)) {
      String both = podStatus(SLOW, V1_37) + ", " + podStatus(SLOW, V1_38);
      assertThat(errorsOfPatch(server, Mistake.NONE, "pods", "web", both)).isEmpty();
    }
  }

  @Example
  void theStatusOfAnotherKindIsNotHealth() {
    try (var server = InMemoryApiServer.start()) {
      server.create(
          "{\"kind\": \"Job\", \"metadata\": {\"namespace\": \"shop\", \"name\": \"a\"}}");
      assertThat(
              errorsOfPatch(
                  server, Mistake.NOT_THE_STATUS_SUBRESOURCE, "jobs", "a", claimStatus(SLOW)))
          .isEmpty();
    }
  }

  private static InMemoryApiServer startWithObjects(KubernetesVersion version) {
    var server = InMemoryApiServer.start(version);
    server.boundClaim("shop", "data", DRIVER, "vol-1");
    server.runPod("shop", "web", "node-a", "data", "logs");
    server.create(
        """
        {"kind": "CSINode", "metadata": {"name": "node-a"},
         "spec": {"drivers": [{"name": "disk.example.com", "nodeID": "node-a"}]}}
        """);
    return server;
  }

  /**
   * Patches fields of an object's status, and returns the error if there is one. It makes the
   * mistakes {@code FIELD_OF_THE_KEP} and {@code NOT_THE_STATUS_SUBRESOURCE}. The caller makes the
   * other two, in the fields or in the server's setup.
   */
  private static List<String> errorsOfPatch(
      InMemoryApiServer server, Mistake mistake, String resource, String name, String fields) {
    String patch =
        "{\"status\": {%s}}"
            .formatted(mistake == Mistake.FIELD_OF_THE_KEP ? inFieldOfTheKep(fields) : fields);
    if (mistake == Mistake.NOT_THE_STATUS_SUBRESOURCE) {
      return errorsOf(() -> server.patch(resource, "shop", name, patch));
    }
    return errorsOf(() -> server.patchStatus(resource, "shop", name, patch));
  }

  private static List<String> errorsOf(Runnable write) {
    try {
      write.run();
      return List.of();
    } catch (IllegalArgumentException e) {
      return List.of(e.getMessage());
    }
  }

  private static String claimStatus(VolumeHealthStatus health) {
    return "\"healthStatus\": " + health.toJson();
  }

  private static String podStatus(VolumeHealthStatus health, KubernetesVersion version) {
    return "\"%s\": [%s]".formatted(HealthSchema.podField(version), health.toJson("data", version));
  }

  private static String csiNodeStatus(List<StorageHealthCondition> faults) {
    var timed = faults.stream().map(fault -> fault.since(NOW)).toList();
    return "\"storageHealth\": [%s]".formatted(new StorageHealthStatus(timed).toJson(DRIVER));
  }

  private static String inFieldOfTheKep(String json) {
    return json.replace("\"healthConditions\"", "\"conditions\"");
  }

  private static <C extends HealthCondition<C>> void assertFailsIfLost(
      List<C> given, List<C> stored, List<String> errors) {
    boolean isLost = !containsAll(stored, given);
    Statistics.collect(isLost);
    // Some try must lose a fault, or the property would test only one side.
    Statistics.coverage(lost -> lost.check(true).count(count -> count > 0));
    if (isLost) {
      assertThat(errors).singleElement().asString().containsIgnoringCase("conditions");
    } else {
      assertThat(errors).isEmpty();
    }
  }

  /** Uses the natural order of conditions, which ignores their messages and times. */
  private static <C extends HealthCondition<C>> boolean containsAll(List<C> stored, List<C> given) {
    return new TreeSet<>(stored).containsAll(given);
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> volumeFaults() {
    return HealthArbitraries.volumeConditionLists().filter(list -> !list.isEmpty());
  }

  @Provide
  Arbitrary<List<StorageHealthCondition>> storageFaults() {
    return HealthArbitraries.storageConditionLists().filter(list -> !list.isEmpty());
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> anyVolumeConditions() {
    return Arbitraries.oneOf(volumeFaults(), HealthArbitraries.invalidVolumeConditionLists());
  }

  @Provide
  Arbitrary<List<StorageHealthCondition>> anyStorageConditions() {
    return Arbitraries.oneOf(storageFaults(), HealthArbitraries.invalidStorageConditionLists());
  }

  @Provide
  Arbitrary<String> objects() {
    return Arbitraries.oneOf(
        HealthArbitraries.claimJson(HealthArbitraries.volumeStatuses(V1_38)),
        HealthArbitraries.podJson(HealthArbitraries.volumeStatuses(V1_37), V1_37),
        HealthArbitraries.podJson(HealthArbitraries.volumeStatuses(V1_38), V1_38),
        HealthArbitraries.csiNodeJson(HealthArbitraries.storageStatuses(V1_38)));
  }
}
