package io.github.csihealth.examples.monitor.node;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.csi.mount.VolumeAccess;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The volumes that must not be written to, although their driver may mount them read-write. */
final class ReadOnlyVolumes {

  /**
   * Their mounts may name only a bucket, so the mount checks cannot tell that a write is an upload.
   */
  private static final Set<String> OBJECT_STORE_DRIVERS =
      Set.of("gcsfuse.csi.storage.gke.io", "s3.csi.aws.com");

  private final Map<String, Set<String>> namesByPod = new ConcurrentHashMap<>();

  /** A volume is read-only if its source says so, or every container that mounts it. */
  void observe(JsonNode pod) {
    JsonNode spec = pod.path("spec");
    var names = new HashSet<String>();
    var written = new HashSet<String>();
    for (String kind : Set.of("initContainers", "containers", "ephemeralContainers")) {
      for (JsonNode container : spec.path(kind)) {
        for (JsonNode mount : container.path("volumeMounts")) {
          (mount.path("readOnly").asBoolean() ? names : written).add(mount.path("name").asText());
        }
      }
    }
    names.removeAll(written);
    for (JsonNode volume : spec.path("volumes")) {
      if (volume.at("/csi/readOnly").asBoolean()
          || volume.at("/persistentVolumeClaim/readOnly").asBoolean()) {
        names.add(volume.path("name").asText());
      }
    }
    namesByPod.put(pod.at("/metadata/uid").asText(), Set.copyOf(names));
  }

  void forget(String podUid) {
    namesByPod.remove(podUid);
  }

  /** A pod that has just been deleted is not written to either. */
  VolumeAccess accessOf(NodeVolume volume) {
    Set<String> names = namesByPod.get(volume.pod().uid());
    return names == null
            || names.contains(volume.spec().name())
            || OBJECT_STORE_DRIVERS.contains(volume.driver())
        ? VolumeAccess.READ_ONLY
        : VolumeAccess.AS_MOUNTED;
  }
}
