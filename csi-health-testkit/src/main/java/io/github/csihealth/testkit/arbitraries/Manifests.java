package io.github.csihealth.testkit.arbitraries;

import static java.util.stream.Collectors.joining;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** Writes the JSON of Kubernetes objects with given health. */
final class Manifests {

  private Manifests() {}

  static String claim(int number, VolumeHealthStatus health) {
    var claim =
        new VolumeObjects("shop", "data-" + number, new UUID(1, number).toString())
            .claim("pv-" + number, "Bound", health);
    claim.withObject("/metadata").put("resourceVersion", "1");
    return claim.toString();
  }

  static String pod(int number, List<VolumeHealthStatus> volumes, KubernetesVersion version) {
    return """
        {"apiVersion": "v1", "kind": "Pod",
         "metadata": {"namespace": "shop", "name": "web-%d", "uid": "%s", "resourceVersion": "1"},
         "spec": {"nodeName": "node-0", "containers": [{"name": "web", "image": "web"}],
           "volumes": [%s]},
         "status": {"phase": "Running", "%s": [%s]}}
        """
        .formatted(
            number,
            new UUID(2, number),
            join(volumes, (health, i) -> podVolume("data-" + i)),
            version == KubernetesVersion.V1_37 ? "volumeHealth" : "volumeStatuses",
            join(
                volumes,
                (health, i) ->
                    health.equals(VolumeHealthStatus.ABSENT)
                        ? ""
                        : health.toJson("data-" + i, version)));
  }

  private static String podVolume(String name) {
    return "{\"name\": \"%s\", \"persistentVolumeClaim\": {\"claimName\": \"%s\"}}"
        .formatted(name, name);
  }

  static String csiNode(int number, List<StorageHealthStatus> drivers) {
    return """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode",
         "metadata": {"name": "node-%d", "uid": "%s", "resourceVersion": "1"},
         "spec": {"drivers": [%s]},
         "status": {"storageHealth": [%s]}}
        """
        .formatted(
            number,
            new UUID(3, number),
            join(
                drivers,
                (health, i) ->
                    "{\"name\": \"%s\", \"nodeID\": \"node-%d\"}".formatted(driver(i), number)),
            join(
                drivers,
                (health, i) ->
                    health.equals(StorageHealthStatus.ABSENT) ? "" : health.toJson(driver(i))));
  }

  private static String driver(int number) {
    return "disk-" + number + ".example.com";
  }

  private static <T> String join(List<T> items, BiFunction<T, Integer, String> toJson) {
    return IntStream.range(0, items.size())
        .mapToObj(i -> toJson.apply(items.get(i), i))
        .filter(json -> !json.isEmpty())
        .collect(joining(", "));
  }
}
