package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.statistics.Statistics;

/** Each condition that is written to JSON, a patch or an annotation is read back from there. */
class NoFaultVanishesFromJsonTest {
  private static final String SEED = "1432";
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final JsonMapper JSON = new JsonMapper();

  private static final String CLAIM =
      """
      {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "data", "uid": "u"}}
      """;
  private static final String POD =
      """
      {"kind": "Pod", "metadata": {"namespace": "shop", "name": "web", "uid": "u", "resourceVersion": "1"},
       "spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}},
                            {"name": "logs", "persistentVolumeClaim": {"claimName": "logs"}}]}}
      """;
  private static final String NODE =
      """
      {"kind": "CSINode", "metadata": {"name": "node-1", "resourceVersion": "1"},
       "spec": {"drivers": [{"name": "disk"}, {"name": "tape"}]}}
      """;

  @Provide
  Arbitrary<List<VolumeHealthCondition>> volume() {
    return Faults.ofVolume();
  }

  @Provide
  Arbitrary<List<StorageHealthCondition>> storage() {
    return Faults.ofStorage();
  }

  @Property(seed = SEED)
  void jacksonOfVolumes(@ForAll("volume") List<VolumeHealthCondition> faults) throws IOException {
    assertAllKept(faults, copy(status(faults), VolumeHealthStatus.class));
    var report = VolumeHealthReport.combine(faults.stream().map(VolumeHealthReport::of).toList());
    assertThat(copy(report, VolumeHealthReport.class)).isEqualTo(report);
  }

  @Property(seed = SEED)
  void jacksonOfStorage(@ForAll("storage") List<StorageHealthCondition> faults) throws IOException {
    assertAllKept(faults, copy(new StorageHealthStatus(faults), StorageHealthStatus.class));
    var report = StorageHealthReport.combine(faults.stream().map(StorageHealthReport::of).toList());
    assertThat(copy(report, StorageHealthReport.class)).isEqualTo(report);
  }

  @Property(seed = SEED)
  void aPatchOfAPvc(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll KubernetesVersion version)
      throws IOException {
    var storable = storable(faults, version);
    String claim = apply(CLAIM, HealthPatch.ofClaim(Claim.parse(CLAIM), status(storable), version));
    assertAllKept(storable, Claim.parse(claim).health());
  }

  @Property(seed = SEED)
  void aPatchOfAPodAndThenOneOfItsOtherVolume(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll KubernetesVersion version)
      throws IOException {
    var storable = storable(faults, version);
    String pod = apply(POD, HealthPatch.ofPod(POD, "data", status(storable), version));
    pod = apply(pod, HealthPatch.ofPod(pod, "logs", VolumeHealthStatus.ABSENT, version));
    assertAllKept(storable, Pod.parse(pod).volumeHealthOf("data"));
  }

  @Property(seed = SEED)
  void aPatchOfACsiNodeAndThenOneOfItsOtherDriver(
      @ForAll("storage") List<StorageHealthCondition> faults, @ForAll KubernetesVersion version)
      throws IOException {
    var storable = storable(faults, version);
    String node =
        apply(
            NODE, HealthPatch.ofCsiNode(NODE, "disk", new StorageHealthStatus(storable), version));
    node = apply(node, HealthPatch.ofCsiNode(node, "tape", StorageHealthStatus.ABSENT, version));
    assertAllKept(storable, CsiNode.parse(node).storageHealthOf("disk"));
  }

  @Property(seed = SEED)
  void theAnnotationOfAPvc(@ForAll("volume") List<VolumeHealthCondition> faults)
      throws IOException {
    var annotations = Map.of("annotations", HealthAnnotation.of(status(faults), "u"));
    String patch = JSON.writeValueAsString(Map.of("metadata", annotations));
    assertAllKept(faults, Claim.parse(apply(CLAIM, new HealthPatch("", patch))).health());
  }

  @Property(seed = SEED)
  void theAnnotationOfAPodEvenWithoutRoomForMessages(
      @ForAll("volume") List<VolumeHealthCondition> faults) throws IOException {
    var health = Map.of("data", status(faults), "logs", status(faults), "cache", status(faults));
    Pod pod = Pod.parse(apply(POD, PodHealthAnnotation.patch(Pod.parse(POD), health)));

    assertThat(pod.annotatedHealth()).containsOnlyKeys(health.keySet());
    for (VolumeHealthStatus stored : pod.annotatedHealth().values()) {
      assertThat(stored.withoutMessages()).isEqualTo(status(faults).withoutMessages());
    }
    Statistics.collect(pod.annotatedHealth().equals(health));
    Statistics.coverage(tries -> tries.check(false).count(count -> count >= 5));
  }

  private static <C extends HealthCondition<C>> void assertAllKept(List<C> in, Health<C> out) {
    assertThat(Faults.lost(in, out.conditions())).isEmpty();
  }

  private static VolumeHealthStatus status(List<VolumeHealthCondition> conditions) {
    return new VolumeHealthStatus(conditions, NOW);
  }

  /** Leaves out the conditions for which a patch throws. */
  private static <C extends HealthCondition<C>> List<C> storable(
      List<C> conditions, KubernetesVersion version) {
    return conditions.stream()
        .filter(condition -> condition.isKnown() || version != KubernetesVersion.V1_37)
        .toList();
  }

  private static <T> T copy(T value, Class<T> type) throws IOException {
    return JSON.readValue(JSON.writeValueAsString(value), type);
  }

  /** Applies a merge patch that goes no deeper than the fields of metadata and status. */
  private static String apply(String json, HealthPatch patch) throws IOException {
    var object = (ObjectNode) JSON.readTree(json);
    for (var part : JSON.readTree(patch.body()).properties()) {
      object.withObjectProperty(part.getKey()).setAll((ObjectNode) part.getValue());
    }
    return object.toString();
  }
}
