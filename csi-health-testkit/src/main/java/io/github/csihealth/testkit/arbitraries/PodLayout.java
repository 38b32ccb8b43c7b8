package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.internal.JsonTrees.arrayAt;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/**
 * The names and kinds of a pod's volumes.
 *
 * @param names in no particular order; one is a prefix of another
 * @param others volumes that cannot have health, which are added while there is room
 */
record PodLayout(List<String> names, List<Source> sources, List<OtherSource> others) {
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

  enum OtherSource {
    TOKEN,
    CONFIG_MAP,
    SECRET,
    EMPTY_DIR
  }

  static Arbitrary<PodLayout> any() {
    return Combinators.combine(
            Arbitraries.shuffle("data", "data-1", "logs"),
            Arbitraries.of(Source.class).list().ofSize(MAX_VOLUMES),
            Arbitraries.of(OtherSource.class).list().uniqueElements().ofMaxSize(MAX_VOLUMES - 1))
        .as(PodLayout::new)
        .withoutEdgeCases();
  }

  /** Adds so many volumes that can have health, and the others. The first container mounts all. */
  void addVolumes(ObjectNode pod, int count) {
    for (int i = 0; i < count; i++) {
      ObjectNode volume = arrayAt(pod, "/spec/volumes").addObject().put("name", names.get(i));
      setSource(volume, i, pod.at("/metadata/name").asText(), names.get(i == 0 ? 1 : 0));
    }
    others.stream().limit(MAX_VOLUMES - count).forEach(source -> addOther(pod, source));
    for (JsonNode volume : pod.at("/spec/volumes")) {
      String name = volume.path("name").asText();
      arrayAt(pod.at("/spec/containers/0"), "/volumeMounts")
          .addObject()
          .put("name", name)
          .put("mountPath", "/mnt/" + name);
    }
  }

  private void setSource(ObjectNode volume, int index, String pod, String otherVolume) {
    switch (sources.get(index)) {
      case PVC_OF_A_STATEFUL_SET -> setClaim(volume, names.get(index) + "-" + pod);
      case PVC_OF_THE_SAME_NAME -> setClaim(volume, names.get(index));
      case PVC_NAMED_AS_ANOTHER_VOLUME -> setClaim(volume, otherVolume);
      case SHARED_PVC -> setClaim(volume, "files.example.com");
      case GENERIC_EPHEMERAL -> {
        ObjectNode spec = objectAt(volume, "/ephemeral/volumeClaimTemplate/spec");
        spec.putArray("accessModes").add("ReadWriteOnce");
        objectAt(spec, "/resources/requests").put("storage", "1Gi");
      }
      case INLINE_CSI -> volume.putObject("csi").put("driver", Manifests.DRIVERS.get(0));
    }
  }

  private static void setClaim(ObjectNode volume, String claimName) {
    volume.putObject("persistentVolumeClaim").put("claimName", claimName);
  }

  /** The token comes last, where Kubernetes adds it. The others come first. */
  private static void addOther(ObjectNode pod, OtherSource source) {
    var volumes = arrayAt(pod, "/spec/volumes");
    ObjectNode volume = volumes.insertObject(source == OtherSource.TOKEN ? volumes.size() : 0);
    switch (source) {
      case TOKEN ->
          arrayAt(volume.put("name", "kube-api-access-x7k2p"), "/projected/sources")
              .addObject()
              .putObject("serviceAccountToken")
              .put("path", "token");
      case CONFIG_MAP -> volume.put("name", "config").putObject("configMap").put("name", "data");
      case SECRET -> volume.put("name", "tls").putObject("secret").put("secretName", "data");
      case EMPTY_DIR -> volume.put("name", "data-cache").putObject("emptyDir");
    }
  }
}
