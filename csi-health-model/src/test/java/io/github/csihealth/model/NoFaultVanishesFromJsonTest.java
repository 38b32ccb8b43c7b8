package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.applyPatch;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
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
  void jacksonKeepsVolumeFaults(@ForAll("volume") List<VolumeHealthCondition> faults)
      throws IOException {
    assertAllKept(faults, writtenAndReadBack(status(faults), VolumeHealthStatus.class));
    var report = VolumeHealthReport.combine(faults.stream().map(VolumeHealthReport::of).toList());
    assertThat(writtenAndReadBack(report, VolumeHealthReport.class)).isEqualTo(report);
  }

  @Property(seed = SEED)
  void jacksonKeepsStorageFaults(@ForAll("storage") List<StorageHealthCondition> faults)
      throws IOException {
    assertAllKept(
        faults, writtenAndReadBack(new StorageHealthStatus(faults), StorageHealthStatus.class));
    var report = StorageHealthReport.combine(faults.stream().map(StorageHealthReport::of).toList());
    assertThat(writtenAndReadBack(report, StorageHealthReport.class)).isEqualTo(report);
  }

  @Property(seed = SEED)
  void aPvcPatchKeepsAllFaults(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll KubernetesVersion version) {
    var storable = storable(faults, version);
    String claim =
        applyPatch(CLAIM, HealthPatch.ofClaim(Claim.parse(CLAIM), status(storable), version));
    assertAllKept(storable, Claim.parse(claim).health());
  }

  @Property(seed = SEED)
  void faultsOfAPodSurviveAPatchOfItsOtherVolume(
      @ForAll("volume") List<VolumeHealthCondition> faults, @ForAll KubernetesVersion version) {
    var storable = storable(faults, version);
    String pod = applyPatch(POD, HealthPatch.ofPod(POD, "data", status(storable), version));
    pod = applyPatch(pod, HealthPatch.ofPod(pod, "logs", VolumeHealthStatus.ABSENT, version));
    assertAllKept(storable, Pod.parse(pod).volumeHealthOf("data"));
  }

  @Property(seed = SEED)
  void faultsOfACsiNodeSurviveAPatchOfItsOtherDriver(
      @ForAll("storage") List<StorageHealthCondition> faults, @ForAll KubernetesVersion version) {
    var storable = storable(faults, version);
    String node =
        applyPatch(
            NODE, HealthPatch.ofCsiNode(NODE, "disk", new StorageHealthStatus(storable), version));
    node =
        applyPatch(node, HealthPatch.ofCsiNode(node, "tape", StorageHealthStatus.ABSENT, version));
    assertAllKept(storable, CsiNode.parse(node).storageHealthOf("disk"));
  }

  @Property(seed = SEED)
  void thePvcAnnotationKeepsAllFaults(@ForAll("volume") List<VolumeHealthCondition> faults)
      throws IOException {
    var annotations = Map.of("annotations", HealthAnnotation.of(status(faults), "u"));
    String patch = JSON.writeValueAsString(Map.of("metadata", annotations));
    assertAllKept(faults, Claim.parse(applyPatch(CLAIM, new HealthPatch("", patch))).health());
  }

  @Property(seed = SEED)
  void thePodAnnotationKeepsAllFaultsEvenWithoutRoomForMessages(
      @ForAll("volume") List<VolumeHealthCondition> faults) {
    var health = Map.of("data", status(faults), "logs", status(faults), "cache", status(faults));
    Pod pod = Pod.parse(applyPatch(POD, PodHealthAnnotation.patch(Pod.parse(POD), health)));

    assertThat(pod.annotatedHealth()).containsOnlyKeys(health.keySet());
    for (VolumeHealthStatus stored : pod.annotatedHealth().values()) {
      assertThat(stored.withoutMessages()).isEqualTo(status(faults).withoutMessages());
    }
    boolean hasDroppedMessages = !pod.annotatedHealth().equals(health);
    Statistics.collect(hasDroppedMessages);
    Statistics.coverage(tries -> tries.check(true).percentage(percent -> percent >= 5));
  }

  private static <C extends HealthCondition<C>> void assertAllKept(List<C> in, Health<C> out) {
    assertThat(Faults.lost(in, out.conditions())).isEmpty();
  }

  private static VolumeHealthStatus status(List<VolumeHealthCondition> conditions) {
    return new VolumeHealthStatus(conditions, NOW);
  }

  /** Leaves out the unknown conditions on v1.37, for which a patch throws. */
  private static <C extends HealthCondition<C>> List<C> storable(
      List<C> conditions, KubernetesVersion version) {
    return conditions.stream()
        .filter(condition -> condition.isKnown() || version != KubernetesVersion.V1_37)
        .toList();
  }

  private static <T> T writtenAndReadBack(T value, Class<T> type) throws IOException {
    return JSON.readValue(JSON.writeValueAsString(value), type);
  }
}
