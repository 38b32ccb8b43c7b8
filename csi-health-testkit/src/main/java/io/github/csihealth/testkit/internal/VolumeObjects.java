package io.github.csihealth.testkit.internal;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.github.csihealth.model.VolumeHealthStatus;

/** Writes the JSON of a PVC of 1 GiB, and of a PV for it. */
public record VolumeObjects(String namespace, String claimName, String claimUid) {

  /** The finalizer that keeps a deleted PVC while a pod uses it. */
  public static final String PROTECTION_FINALIZER = "kubernetes.io/pvc-protection";

  /** The reason that the fake monitor stores for a local volume of a lost node. */
  public static final String NODE_LOST_REASON = "NodeLost";

  /**
   * Returns the PVC.
   *
   * @param volumeName the name of its PV; empty to omit {@code spec.volumeName}
   * @param health its health; {@link VolumeHealthStatus#ABSENT} to omit {@code healthStatus}
   */
  public ObjectNode claim(String volumeName, String phase, VolumeHealthStatus health) {
    ObjectNode claim = newObject("PersistentVolumeClaim", claimName, phase);
    claim.withObject("/metadata").put("namespace", namespace).put("uid", claimUid);
    claim.withObject("/spec/resources/requests").put("storage", "1Gi");
    claim.withObject("/status/capacity").put("storage", "1Gi");
    claim.withArray("/status/accessModes").add("ReadWriteOnce");
    if (!volumeName.isEmpty()) {
      claim.withObject("/spec").put("volumeName", volumeName);
    }
    if (!health.equals(VolumeHealthStatus.ABSENT)) {
      claim.withObject("/status").putRawValue("healthStatus", new RawValue(health.toJson()));
    }
    return claim;
  }

  /**
   * Returns a PV whose {@code claimRef} names the PVC, unless its phase is Available. It is a CSI
   * volume, or an in-tree NFS volume if both {@code driver} and {@code handle} are empty.
   */
  public ObjectNode volume(String name, String driver, String handle, String phase) {
    ObjectNode volume = newObject("PersistentVolume", name, phase);
    ObjectNode spec = volume.withObject("/spec");
    spec.putObject("capacity").put("storage", "1Gi");
    if (driver.isEmpty() && handle.isEmpty()) {
      spec.putObject("nfs").put("server", "nfs.example.com").put("path", "/");
    } else {
      spec.putObject("csi").put("driver", driver).put("volumeHandle", handle);
    }
    if (!phase.equals("Available")) {
      spec.putObject("claimRef")
          .put("kind", "PersistentVolumeClaim")
          .put("apiVersion", "v1")
          .put("namespace", namespace)
          .put("name", claimName)
          .put("uid", claimUid);
    }
    return volume;
  }

  private static ObjectNode newObject(String kind, String name, String phase) {
    ObjectNode object =
        JsonNodeFactory.instance.objectNode().put("apiVersion", "v1").put("kind", kind);
    object.putObject("metadata").put("name", name);
    object
        .putObject("spec")
        .put("volumeMode", "Filesystem")
        .putArray("accessModes")
        .add("ReadWriteOnce");
    object.putObject("status").put("phase", phase);
    return object;
  }
}
