package io.github.csihealth.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.cluster.ClusterGenerator.Binding;
import io.github.csihealth.testkit.cluster.ClusterGenerator.Health;
import io.github.csihealth.testkit.cluster.ClusterGenerator.Oddity;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Turns the choices of {@link ClusterGenerator} into JSON, as the API server sends it. The volumes
 * are numbered from 0, and the names and UIDs of a volume's objects derive from its number.
 */
record ClusterObjects(String driver, Instant now) {
  private static final int FIRST_PVC_RESOURCE_VERSION = 1000;
  private static final int FIRST_PV_RESOURCE_VERSION = 2000;
  private static final int FIRST_POD_RESOURCE_VERSION = 3000;

  /** The {@code volumeName} of a Pending PVC. */
  private static final String NO_VOLUME = "";

  TestCluster cluster(
      List<ClusterGenerator.Volume> volumes,
      List<Health<StorageHealthCondition, NodeGetStorageHealthResponse>> nodes) {
    return new TestCluster(
        driver,
        now,
        IntStream.range(0, volumes.size())
            .mapToObj(i -> volume(i, volumes.get(i), nodeName(i % nodes.size())))
            .toList(),
        IntStream.range(0, nodes.size()).mapToObj(i -> node(nodeName(i), nodes.get(i))).toList(),
        IntStream.range(0, volumes.size())
            .boxed()
            .flatMap(i -> confusableObjects(i, volumes.get(i), nodeName(i % nodes.size())))
            .toList());
  }

  private static String nodeName(int index) {
    return "node-" + index;
  }

  private TestCluster.Volume volume(int number, ClusterGenerator.Volume spec, String node) {
    Binding binding = spec.binding();
    String volumeName = "pv-" + number;
    String boundVolume = binding == Binding.PENDING ? NO_VOLUME : volumeName;
    String volumeDriver = binding == Binding.OTHER_DRIVER ? otherDriver() : driver;
    UUID claimRefUid = binding == Binding.RECREATED ? deletedClaimUid(number) : claimUid(number);
    VolumeHealthStatus stored = storedHealth(spec);
    return new TestCluster.Volume(
        claim("shop", number, claimUid(number), boundVolume, stored),
        persistentVolume(volumeName, "shop", number, volumeDriver, handle(number), claimRefUid),
        pod("web-" + number, number, node, stored),
        spec.health().reported().toBuilder().setVolumeId(handle(number)).build());
  }

  // A volume's PVC, its deleted predecessor and its namesake differ in the upper half of the UID.

  private static UUID claimUid(int number) {
    return new UUID(1, number);
  }

  private static UUID deletedClaimUid(int number) {
    return new UUID(2, number);
  }

  private static UUID namesakeUid(int number) {
    return new UUID(3, number);
  }

  private static String handle(int number) {
    return "pool-1/vol-" + number;
  }

  private VolumeHealthStatus storedHealth(ClusterGenerator.Volume spec) {
    var health = spec.health();
    var conditions = new ArrayList<>(health.stored());
    if (spec.oddities().contains(Oddity.UNKNOWN_STATUS)) {
      conditions.add(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Unplugged", ""));
    }
    return conditions.isEmpty()
        ? VolumeHealthStatus.ABSENT
        : new VolumeHealthStatus(conditions, now.minus(health.age()));
  }

  /**
   * Returns the objects that a controller may confuse with a volume's own: a second pod on its PVC,
   * or a PVC of the same name in another namespace, with its PV.
   */
  private Stream<String> confusableObjects(int number, ClusterGenerator.Volume spec, String node) {
    var others = Stream.<String>builder();
    if (spec.oddities().contains(Oddity.SHARED)) {
      others.add(pod("backup-" + number, number, node, storedHealth(spec)));
    }
    if (spec.oddities().contains(Oddity.NAMESAKE)) {
      String volume = "data-web-" + number; // A static PV is often named after its PVC.
      UUID uid = namesakeUid(number);
      String lookalikeHandle = handle(number) + "0"; // It begins with the real volume's handle.
      others.add(claim("bank", number, uid, volume, VolumeHealthStatus.ABSENT));
      others.add(persistentVolume(volume, "bank", number, driver, lookalikeHandle, uid));
    }
    return others.build();
  }

  /** Returns a PVC with the name that a StatefulSet {@code web} gives it. */
  private static String claim(
      String namespace, int number, UUID uid, String volumeName, VolumeHealthStatus health) {
    boolean isBound = !volumeName.equals(NO_VOLUME);
    String volumeNameField = isBound ? "\"volumeName\": \"%s\",".formatted(volumeName) : "";
    String phase = isBound ? "Bound" : "Pending";
    String healthField =
        health.conditions().isEmpty() ? "" : ", \"healthStatus\": " + health.toJson();
    return """
    {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
     "metadata": {"namespace": "%s", "name": "data-web-%s", "uid": "%s",
       "resourceVersion": "%s", "creationTimestamp": "2025-05-01T00:00:00Z"},
     "spec": {"accessModes": ["ReadWriteOnce"], "volumeMode": "Filesystem", %s
       "resources": {"requests": {"storage": "1Gi"}}},
     "status": {"phase": "%s"%s}}
    """
        .formatted(
            namespace,
            number,
            uid,
            FIRST_PVC_RESOURCE_VERSION + number,
            volumeNameField,
            phase,
            healthField);
  }

  private static String persistentVolume(
      String name, String namespace, int number, String driver, String handle, UUID claimUid) {
    return """
    {"apiVersion": "v1", "kind": "PersistentVolume",
     "metadata": {"name": "%s", "uid": "%s", "resourceVersion": "%s",
       "creationTimestamp": "2025-05-01T00:00:00Z"},
     "spec": {"accessModes": ["ReadWriteOnce"], "volumeMode": "Filesystem",
       "capacity": {"storage": "1Gi"},
       "csi": {"driver": "%s", "volumeHandle": "%s"},
       "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "namespace": "%s", "name": "data-web-%s", "uid": "%s"}},
     "status": {"phase": "Bound"}}
    """
        .formatted(
            name,
            uidOf(name),
            FIRST_PV_RESOURCE_VERSION + number,
            driver,
            handle,
            namespace,
            number,
            claimUid);
  }

  /**
   * Returns a Running pod that uses the volume's PVC. The pod always has an entry in {@code
   * volumeHealth}; for a healthy volume, that entry has no conditions.
   */
  private static String pod(String name, int number, String node, VolumeHealthStatus health) {
    return """
    {"apiVersion": "v1", "kind": "Pod",
     "metadata": {"namespace": "shop", "name": "%s", "uid": "%s", "resourceVersion": "%s",
       "creationTimestamp": "2025-05-01T00:00:00Z"},
     "spec": {"nodeName": "%s", "serviceAccountName": "default",
       "containers": [{"name": "web", "image": "web"}],
       "volumes": [{"name": "data-cache", "emptyDir": {}},
         {"name": "data", "persistentVolumeClaim": {"claimName": "data-web-%s"}},
         {"name": "kube-api-access-x7k2p",
          "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}]},
     "status": {"phase": "Running", "volumeHealth": [%s]}}
    """
        .formatted(
            name,
            uidOf(name),
            FIRST_POD_RESOURCE_VERSION + number,
            node,
            number,
            health.toJson("data", KubernetesVersion.V1_37));
  }

  private String otherDriver() {
    return "cache." + driver;
  }

  private static UUID uidOf(String name) {
    return UUID.nameUUIDFromBytes(name.getBytes(UTF_8));
  }

  private TestCluster.Node node(
      String name, Health<StorageHealthCondition, NodeGetStorageHealthResponse> health) {
    var stored =
        new StorageHealthStatus(
            health.stored().stream()
                .map(condition -> condition.since(now.minus(health.age())))
                .toList());
    // Each driver chooses its own node ID, which need not be the name of the node.
    String otherDriverEntry = driverEntry(otherDriver(), /* nodeId= */ name);
    String ownDriverEntry = driverEntry(driver, /* nodeId= */ "i-" + uidOf(name));
    String healthEntry = stored.conditions().isEmpty() ? "" : stored.toJson(driver);
    String csiNode =
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode",
         "metadata": {"name": "%s", "uid": "%s", "resourceVersion": "4000",
           "creationTimestamp": "2025-05-01T00:00:00Z"},
         "spec": {"drivers": [%s,
           %s]},
         "status": {"storageHealth": [%s]}}
        """
            .formatted(name, uidOf(name), otherDriverEntry, ownDriverEntry, healthEntry);
    return new TestCluster.Node(csiNode, health.reported());
  }

  private static String driverEntry(String driver, String nodeId) {
    return "{\"name\": \"%s\", \"nodeID\": \"%s\", \"topologyKeys\": null}"
        .formatted(driver, nodeId);
  }
}
