package io.github.csihealth.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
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

/** Writes the objects of a cluster as the API server sends them. */
record ClusterObjects(String driver, Instant now) {

  TestCluster cluster(
      List<ClusterGenerator.Volume> volumes,
      List<Health<StorageHealthCondition, NodeGetStorageHealthResponse>> nodes) {
    return new TestCluster(
        driver,
        now,
        IntStream.range(0, volumes.size())
            .mapToObj(i -> volume(i, volumes.get(i), "node-" + i % nodes.size()))
            .toList(),
        IntStream.range(0, nodes.size()).mapToObj(i -> node("node-" + i, nodes.get(i))).toList(),
        IntStream.range(0, volumes.size())
            .boxed()
            .flatMap(i -> others(i, volumes.get(i), "node-" + i % nodes.size()))
            .toList());
  }

  private TestCluster.Volume volume(int number, ClusterGenerator.Volume random, String node) {
    Binding binding = random.binding();
    var health = random.health();
    String handle = "pool-1/vol-" + number;
    UUID uid = new UUID(1, number);
    VolumeHealthStatus stored = stored(random);
    return new TestCluster.Volume(
        claim("shop", number, uid, binding == Binding.PENDING ? "" : "pv-" + number, stored),
        persistentVolume(
            "pv-" + number,
            "shop",
            number,
            binding == Binding.OTHER_DRIVER ? otherDriver() : driver,
            handle,
            binding == Binding.RECREATED ? new UUID(2, number) : uid),
        pod("web-" + number, number, node, stored),
        health.reported().toBuilder().setVolumeId(handle).build());
  }

  private VolumeHealthStatus stored(ClusterGenerator.Volume random) {
    var health = random.health();
    var conditions = new ArrayList<>(health.stored());
    if (random.oddities().contains(Oddity.UNKNOWN_STATUS)) {
      conditions.add(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Unplugged", ""));
    }
    return conditions.isEmpty()
        ? VolumeHealthStatus.ABSENT
        : new VolumeHealthStatus(conditions, now.minus(health.age()));
  }

  private Stream<String> others(int number, ClusterGenerator.Volume random, String node) {
    var others = Stream.<String>builder();
    if (random.oddities().contains(Oddity.SHARED)) {
      others.add(pod("backup-" + number, number, node, stored(random)));
    }
    if (random.oddities().contains(Oddity.NAMESAKE)) {
      String volume = "data-web-" + number; // A static PV is often named after its PVC.
      UUID uid = new UUID(3, number);
      others.add(claim("bank", number, uid, volume, VolumeHealthStatus.ABSENT));
      others.add(
          persistentVolume(volume, "bank", number, driver, "pool-1/vol-" + number + "0", uid));
    }
    return others.build();
  }

  /** A claim with the name that a StatefulSet {@code web} gives it. */
  private static String claim(
      String namespace, int number, UUID uid, String volumeName, VolumeHealthStatus health) {
    return """
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "metadata": {"namespace": "%s", "name": "data-web-%d", "uid": "%s",
           "resourceVersion": "%d", "creationTimestamp": "2025-05-01T00:00:00Z"},
         "spec": {"accessModes": ["ReadWriteOnce"], "volumeMode": "Filesystem", %s
           "resources": {"requests": {"storage": "1Gi"}}},
         "status": {"phase": "%s"%s}}
        """
        .formatted(
            namespace,
            number,
            uid,
            1000 + number,
            volumeName.isEmpty() ? "" : "\"volumeName\": \"%s\",".formatted(volumeName),
            volumeName.isEmpty() ? "Pending" : "Bound",
            health.conditions().isEmpty() ? "" : ", \"healthStatus\": " + health.toJson());
  }

  private static String persistentVolume(
      String name, String namespace, int number, String driver, String handle, UUID claimUid) {
    return """
        {"apiVersion": "v1", "kind": "PersistentVolume",
         "metadata": {"name": "%s", "uid": "%s", "resourceVersion": "%d",
           "creationTimestamp": "2025-05-01T00:00:00Z"},
         "spec": {"accessModes": ["ReadWriteOnce"], "volumeMode": "Filesystem",
           "capacity": {"storage": "1Gi"},
           "csi": {"driver": "%s", "volumeHandle": "%s"},
           "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
             "namespace": "%s", "name": "data-web-%d", "uid": "%s"}},
         "status": {"phase": "Bound"}}
        """
        .formatted(name, uidOf(name), 2000 + number, driver, handle, namespace, number, claimUid);
  }

  private static String pod(String name, int number, String node, VolumeHealthStatus health) {
    return """
        {"apiVersion": "v1", "kind": "Pod",
         "metadata": {"namespace": "shop", "name": "%s", "uid": "%s", "resourceVersion": "%d",
           "creationTimestamp": "2025-05-01T00:00:00Z"},
         "spec": {"nodeName": "%s", "serviceAccountName": "default",
           "containers": [{"name": "web", "image": "web"}],
           "volumes": [{"name": "data-cache", "emptyDir": {}},
             {"name": "data", "persistentVolumeClaim": {"claimName": "data-web-%d"}},
             {"name": "kube-api-access-x7k2p",
              "projected": {"sources": [{"serviceAccountToken": {"path": "token"}}]}}]},
         "status": {"phase": "Running", "volumeHealth": [%s]}}
        """
        .formatted(name, uidOf(name), 3000 + number, node, number, health.toJson("data"));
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
    String csiNode =
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode",
         "metadata": {"name": "%s", "uid": "%s", "resourceVersion": "4000",
           "creationTimestamp": "2025-05-01T00:00:00Z"},
         "spec": {"drivers": [{"name": "%s", "nodeID": "%s", "topologyKeys": null},
           {"name": "%s", "nodeID": "i-%s", "topologyKeys": null}]},
         "status": {"storageHealth": [%s]}}
        """
            .formatted(
                name,
                uidOf(name),
                otherDriver(),
                name,
                driver,
                uidOf(name),
                stored.conditions().isEmpty() ? "" : stored.toJson(driver));
    return new TestCluster.Node(csiNode, health.reported());
  }
}
