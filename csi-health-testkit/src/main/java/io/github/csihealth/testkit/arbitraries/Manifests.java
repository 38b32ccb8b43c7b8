package io.github.csihealth.testkit.arbitraries;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.HealthSchema;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.util.List;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/** Writes the JSON of Kubernetes objects with given health. */
final class Manifests {

  /**
   * Driver names that are easy to confuse: the first is a prefix of the second, and a suffix of the
   * third.
   */
  static final List<String> DRIVERS =
      List.of("disk.example.com", "disk.example.com.cn", "cache.disk.example.com");

  private static final List<String> NAMESPACES = List.of("shop", "shop-1", "data");

  // The high bits of the UIDs, so that objects of different kinds never share a UID.
  private static final long CLAIM_UID_PREFIX = 1;
  private static final long POD_UID_PREFIX = 2;
  private static final long CSI_NODE_UID_PREFIX = 3;

  private Manifests() {}

  /** Generates the number that the names and UIDs of an object are derived from. */
  static Arbitrary<Integer> numbers() {
    return Arbitraries.integers().between(0, 999);
  }

  /** Returns a factory for the JSON of the PVC with this number, and of its PV. */
  static VolumeObjects objectsOf(int number) {
    return new VolumeObjects(
        namespace(number), "data-web-" + number, new UUID(CLAIM_UID_PREFIX, number).toString());
  }

  static String claim(int number, VolumeHealthStatus health, JsonLayout layout) {
    // Build the PVC without health, and then add the health in the given layout.
    var claim = objectsOf(number).claim("pv-" + number, "Bound", VolumeHealthStatus.ABSENT);
    if (layout.hasEmptyEntries() || !health.equals(VolumeHealthStatus.ABSENT)) {
      claim.withObject("/status").set("healthStatus", layout.apply(health.toJson()));
    }
    claim.withObject("/metadata").put("resourceVersion", "1");
    return claim.toString();
  }

  static String pod(
      int number,
      List<VolumeHealthStatus> volumes,
      KubernetesVersion version,
      JsonLayout layout,
      PodLayout podLayout) {
    ObjectNode pod = object("v1", "Pod", "web-" + number, new UUID(POD_UID_PREFIX, number));
    pod.withObject("/metadata").put("namespace", namespace(number));
    pod.withObject("/spec").put("nodeName", nodeName(number)).put("serviceAccountName", "default");
    podLayout.addVolumes(pod, volumes.size());
    podLayout.state().applyTo(pod);
    ObjectNode status = pod.withObject("/status");
    String field = HealthSchema.podField(version);
    for (int i : layout.orderOf(volumes.size())) {
      String name = podLayout.names().get(i);
      if (!volumes.get(i).equals(VolumeHealthStatus.ABSENT)) {
        status.withArray("/" + field).add(layout.apply(volumes.get(i).toJson(name, version)));
      } else if (layout.hasEmptyEntries()) {
        status.withArray("/" + field).addObject().put("name", name);
      }
    }
    return pod.toString();
  }

  static String csiNode(int number, List<StorageHealthStatus> drivers, JsonLayout layout) {
    ObjectNode node =
        object(
            "storage.k8s.io/v1",
            "CSINode",
            nodeName(number),
            new UUID(CSI_NODE_UID_PREFIX, number));
    ObjectNode status = node.putObject("status");
    for (int i = 0; i < drivers.size(); i++) {
      node.withArray("/spec/drivers")
          .addObject()
          .put("name", driver(number + i))
          .put("nodeID", "i-" + number + "-" + i);
    }
    for (int i : layout.orderOf(drivers.size())) {
      String name = driver(number + i);
      if (layout.hasEmptyEntries() || !drivers.get(i).equals(StorageHealthStatus.ABSENT)) {
        status.withArray("/storageHealth").add(layout.apply(drivers.get(i).toJson(name)));
      }
    }
    return node.toString();
  }

  private static String namespace(int number) {
    return NAMESPACES.get(number % NAMESPACES.size());
  }

  private static String nodeName(int number) {
    return "node-" + number + (number % 2 == 0 ? "" : ".eu.example.com");
  }

  static String driver(int number) {
    return DRIVERS.get(number % DRIVERS.size());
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
