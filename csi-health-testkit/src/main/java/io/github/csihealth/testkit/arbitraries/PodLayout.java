package io.github.csihealth.testkit.arbitraries;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.pods.PodManifests;
import io.github.csihealth.testkit.internal.pods.PodState;
import io.github.csihealth.testkit.internal.pods.VolumeUse;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/**
 * The state of a pod, and the names, kinds and uses of its volumes.
 *
 * @param names the names of the volumes that can have health, in random order. One name is a prefix
 *     of another
 * @param sources the source of each of those volumes
 * @param uses how the containers use each of those volumes
 * @param others the sources of further volumes, which cannot have health
 */
record PodLayout(
    List<String> names,
    List<Source> sources,
    List<VolumeUse> uses,
    List<OtherSource> others,
    PodState state) {
  static final int MAX_VOLUMES = 3;

  /** The source of a volume that can have health. */
  enum Source {
    PVC_OF_A_STATEFUL_SET,
    PVC_OF_THE_SAME_NAME,
    PVC_NAMED_AS_ANOTHER_VOLUME,
    /** Each volume with this source has the same PVC. */
    SHARED_PVC,
    GENERIC_EPHEMERAL,
    INLINE_CSI
  }

  /** The source of a volume that cannot have health. */
  enum OtherSource {
    TOKEN,
    CONFIG_MAP,
    SECRET,
    EMPTY_DIR
  }

  static Arbitrary<PodLayout> any() {
    return inStates(List.of(PodState.values()));
  }

  static Arbitrary<PodLayout> running() {
    return inStates(Stream.of(PodState.values()).filter(PodState::isRunning).toList());
  }

  private static Arbitrary<PodLayout> inStates(List<PodState> states) {
    return Combinators.combine(
            Arbitraries.shuffle("data", "data-1", "logs"),
            Arbitraries.of(Source.class).list().ofSize(MAX_VOLUMES),
            Arbitraries.of(VolumeUse.class).list().ofSize(MAX_VOLUMES),
            Arbitraries.of(OtherSource.class).list().uniqueElements().ofMaxSize(MAX_VOLUMES - 1),
            Arbitraries.of(states))
        .as(PodLayout::new)
        .withoutEdgeCases();
  }

  /**
   * Adds {@code count} volumes that can have health, then other volumes up to a total of {@link
   * #MAX_VOLUMES}, and the containers that use them.
   */
  void addVolumes(ObjectNode pod, int count) {
    for (int i = 0; i < count; i++) {
      ObjectNode volume = pod.withArray("/spec/volumes").addObject().put("name", names.get(i));
      setSource(volume, i, pod.at("/metadata/name").asText());
      uses.get(i).addTo(pod, volume);
    }
    others.stream()
        .limit(MAX_VOLUMES - count)
        .forEach(source -> VolumeUse.MOUNT.addTo(pod, addOther(pod, source)));
  }

  private void setSource(ObjectNode volume, int index, String podName) {
    String otherVolume = names.get(index == 0 ? 1 : 0); // The first name that is not this volume's.
    switch (sources.get(index)) {
      case PVC_OF_A_STATEFUL_SET -> PodManifests.setClaim(volume, names.get(index) + "-" + podName);
      case PVC_OF_THE_SAME_NAME -> PodManifests.setClaim(volume, names.get(index));
      case PVC_NAMED_AS_ANOTHER_VOLUME -> PodManifests.setClaim(volume, otherVolume);
      case SHARED_PVC -> PodManifests.setClaim(volume, "files.example.com");
      case GENERIC_EPHEMERAL -> PodManifests.setGenericEphemeral(volume);
      case INLINE_CSI -> PodManifests.setInlineCsi(volume, Manifests.DRIVERS.get(0));
    }
  }

  /**
   * Adds a volume without health. A token is appended, as Kubernetes does; any other is prepended.
   */
  private static ObjectNode addOther(ObjectNode pod, OtherSource source) {
    return switch (source) {
      case TOKEN -> PodManifests.addToken(pod);
      case CONFIG_MAP -> prepend(pod, "config", "configMap", Map.of("name", "data"));
      case SECRET -> prepend(pod, "tls", "secret", Map.of("secretName", "data"));
      case EMPTY_DIR -> prepend(pod, "data-cache", "emptyDir", Map.of());
    };
  }

  private static ObjectNode prepend(
      ObjectNode pod, String name, String source, Map<String, String> fields) {
    ObjectNode volume = pod.withArray("/spec/volumes").insertObject(0).put("name", name);
    fields.forEach(volume.putObject(source)::put);
    return volume;
  }
}
