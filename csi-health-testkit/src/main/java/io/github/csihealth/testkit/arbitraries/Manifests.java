package io.github.csihealth.testkit.arbitraries;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.util.List;
import java.util.UUID;

/** Writes the JSON of Kubernetes objects with given health. */
final class Manifests {

  private Manifests() {}

  static String claim(int number, VolumeHealthStatus health, JsonLayout layout) {
    var claim =
        new VolumeObjects("shop", "data-" + number, new UUID(1, number).toString())
            .claim("pv-" + number, "Bound", VolumeHealthStatus.ABSENT);
    if (layout.hasEmptyEntries() || !health.equals(VolumeHealthStatus.ABSENT)) {
      claim.withObject("/status").set("healthStatus", layout.apply(health.toJson()));
    }
    claim.withObject("/metadata").put("resourceVersion", "1");
    return claim.toString();
  }

  static String pod(
      int number, List<VolumeHealthStatus> volumes, KubernetesVersion version, JsonLayout layout) {
    ObjectNode pod = object("v1", "Pod", "web-" + number, new UUID(2, number));
    pod.withObject("/metadata").put("namespace", "shop");
    pod.withObject("/spec").put("nodeName", "node-0");
    pod.withArray("/spec/containers").addObject().put("name", "web").put("image", "web");
    ObjectNode status = pod.putObject("status").put("phase", "Running");
    String field = version == KubernetesVersion.V1_37 ? "volumeHealth" : "volumeStatuses";
    for (int i = 0; i < volumes.size(); i++) {
      String name = "data-" + i;
      ObjectNode volume = pod.withArray("/spec/volumes").addObject().put("name", name);
      volume.putObject("persistentVolumeClaim").put("claimName", name);
      if (!volumes.get(i).equals(VolumeHealthStatus.ABSENT)) {
        status.withArray(field).add(layout.apply(volumes.get(i).toJson(name, version)));
      } else if (layout.hasEmptyEntries()) {
        status.withArray(field).addObject().put("name", name);
      }
    }
    return pod.toString();
  }

  static String csiNode(int number, List<StorageHealthStatus> drivers, JsonLayout layout) {
    String nodeName = "node-" + number;
    ObjectNode node = object("storage.k8s.io/v1", "CSINode", nodeName, new UUID(3, number));
    ObjectNode status = node.putObject("status");
    for (int i = 0; i < drivers.size(); i++) {
      String name = "disk-" + i + ".example.com";
      node.withArray("/spec/drivers").addObject().put("name", name).put("nodeID", nodeName);
      if (layout.hasEmptyEntries() || !drivers.get(i).equals(StorageHealthStatus.ABSENT)) {
        status.withArray("storageHealth").add(layout.apply(drivers.get(i).toJson(name)));
      }
    }
    return node.toString();
  }

  private static ObjectNode object(String apiVersion, String kind, String name, UUID uid) {
    ObjectNode object =
        JsonNodeFactory.instance.objectNode().put("apiVersion", apiVersion).put("kind", kind);
    object
        .putObject("metadata")
        .put("name", name)
        .put("uid", uid.toString())
        .put("resourceVersion", "1");
    return object;
  }
}
