package io.github.csihealth.testkit.internal.pods;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;

/** Writes the containers and the volume sources of a pod's spec. */
public final class PodManifests {
  private PodManifests() {}

  /** Returns the container of this name, and adds it if the pod has none. */
  static ObjectNode getOrAddContainer(ObjectNode pod, String name) {
    return getOrAdd(pod.withArray("/spec/containers"), name);
  }

  /** Returns the init container of this name, and adds it if the pod has none. */
  @CanIgnoreReturnValue
  static ObjectNode getOrAddInitContainer(ObjectNode pod, String name) {
    return getOrAdd(pod.withArray("/spec/initContainers"), name);
  }

  private static ObjectNode getOrAdd(ArrayNode containers, String name) {
    for (JsonNode container : containers) {
      if (container.path("name").asText().equals(name)) {
        return (ObjectNode) container;
      }
    }
    return containers.addObject().put("name", name).put("image", "example.com/" + name);
  }

  public static void setClaim(ObjectNode volume, String claimName) {
    volume.putObject("persistentVolumeClaim").put("claimName", claimName);
  }

  public static void setGenericEphemeral(ObjectNode volume) {
    ObjectNode spec = volume.withObject("/ephemeral/volumeClaimTemplate/spec");
    spec.putArray("accessModes").add("ReadWriteOnce");
    spec.withObject("/resources/requests").put("storage", "1Gi");
  }

  public static void setInlineCsi(ObjectNode volume, String driver) {
    volume.putObject("csi").put("driver", driver);
  }

  /**
   * Adds the volume with the service account's token. Call it last, because Kubernetes appends it.
   */
  @CanIgnoreReturnValue
  public static ObjectNode addToken(ObjectNode pod) {
    ObjectNode volume = pod.withArray("/spec/volumes").addObject();
    volume
        .put("name", "kube-api-access-x7k2p")
        .withArray("/projected/sources")
        .addObject()
        .putObject("serviceAccountToken")
        .put("path", "token");
    return volume;
  }
}
