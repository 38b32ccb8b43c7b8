package io.github.csihealth.runtime.testing;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;

/** Bound PVCs and PVs with the annotations and finalizers of provisioned ones. */
public final class Provisioned {
  private Provisioned() {}

  /** Creates a PVC and its PV. */
  public static void createClaim(
      InMemoryApiServer server, String namespace, String name, String driver, String handle) {
    String volume = server.boundClaim(namespace, name, driver, handle).volumeName();
    server.patch(
        "persistentvolumes",
        "",
        volume,
        """
        {"metadata": {"finalizers": ["kubernetes.io/pv-protection"],
          "annotations": {"pv.kubernetes.io/provisioned-by": "%s"}}}
        """
            .formatted(driver));
    server.patch(
        "persistentvolumeclaims",
        namespace,
        name,
        """
        {"metadata": {"finalizers": ["kubernetes.io/pvc-protection"],
          "annotations": {
            "pv.kubernetes.io/bind-completed": "yes",
            "pv.kubernetes.io/bound-by-controller": "yes",
            "volume.beta.kubernetes.io/storage-provisioner": "%1$s",
            "volume.kubernetes.io/storage-provisioner": "%1$s"}}}
        """
            .formatted(driver));
  }

  /** Deletes a PVC, and removes its finalizer as Kubernetes would. */
  public static void deleteClaim(InMemoryApiServer server, String namespace, String name) {
    server.patch(
        "persistentvolumeclaims", namespace, name, "{\"metadata\": {\"finalizers\": null}}");
    server.delete("persistentvolumeclaims", namespace, name);
  }

  public static PersistentVolume volumeOf(InMemoryApiServer server, Claim claim) {
    return PersistentVolume.parse(
        server.get("persistentvolumes", "", claim.volumeName()).orElseThrow());
  }

  /** Creates a PVC in the namespace "shop" that is bound to an NFS volume without a CSI driver. */
  public static void createNfsClaim(InMemoryApiServer server, String name) {
    String bound = "{\"status\": {\"phase\": \"Bound\"}}";
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "%s"}, "spec": {"volumeName": "nfs"}}\
        """
            .formatted(name));
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "nfs"},
         "spec": {"nfs": {"server": "nas", "path": "/"}, "claimRef": {"namespace": "shop", "name": "%s", "uid": "%s"}}}\
        """
            .formatted(name, server.claim("shop", name).uid()));
    server.patchStatus("persistentvolumeclaims", "shop", name, bound);
    server.patchStatus("persistentvolumes", "", "nfs", bound);
  }
}
