package io.github.csihealth.examples.monitor.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import java.util.UUID;

/** Binds the claims of a namespace to volumes, as the controller manager does it. */
public final class Binder {

  private static final String BOUND = "{\"status\": {\"phase\": \"Bound\"}}";

  private static final String BIND_COMPLETED =
      """
      {"metadata": {"annotations": {
        "pv.kubernetes.io/bind-completed": "yes", "pv.kubernetes.io/bound-by-controller": "yes"}}}
      """;

  private final KubernetesClient client;
  private final String namespace;

  public Binder(KubernetesClient client, String namespace) {
    this.client = client;
    this.namespace = namespace;
  }

  /** Creates a claim that is bound to a new PersistentVolume of this driver. */
  public void bind(String claim, String driver, String volumeHandle) {
    String volume = UUID.randomUUID().toString();
    String uid = create(claim, driver, volume);
    client
        .resource(
            """
            {"apiVersion": "v1", "kind": "PersistentVolume",
             "metadata": {"name": "%s", "finalizers": ["kubernetes.io/pv-protection"],
               "annotations": {"pv.kubernetes.io/provisioned-by": "%s"}},
             "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
               "csi": {"driver": "%s", "volumeHandle": "%s"},
               "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                 "namespace": "%s", "name": "%s", "uid": "%s"}}}
            """
                .formatted(volume, driver, driver, volumeHandle, namespace, claim, uid))
        .create();
    client
        .persistentVolumes()
        .withName(volume)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), BOUND);
    // A controller manager would call the PVC lost if it had these annotations before its PV
    // exists.
    claim(claim).patch(PatchContext.of(PatchType.JSON_MERGE), BIND_COMPLETED);
  }

  /** Creates a claim that says that it is bound to this PersistentVolume. Returns its uid. */
  String create(String claim, String driver, String volume) {
    removeIfTerminating(claim);
    client
        .resource(
            """
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
             "metadata": {"namespace": "%s", "name": "%s", "finalizers": ["kubernetes.io/pvc-protection"],
               "annotations": {"volume.kubernetes.io/storage-provisioner": "%s",
                 "volume.beta.kubernetes.io/storage-provisioner": "%s"}},
             "spec": {"accessModes": ["ReadWriteOnce"], "volumeName": "%s",
               "resources": {"requests": {"storage": "1Gi"}}}}
            """
                .formatted(namespace, claim, driver, driver, volume))
        .create();
    return claim(claim)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), BOUND)
        .getMetadata()
        .getUid();
  }

  /** Lets a deleted PVC go, as the controller manager does when no pod uses it. */
  private void removeIfTerminating(String name) {
    PersistentVolumeClaim old = claim(name).get();
    if (old != null && old.isMarkedForDeletion()) {
      claim(name)
          .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\": {\"finalizers\": null}}");
    }
  }

  private Resource<PersistentVolumeClaim> claim(String name) {
    return client.persistentVolumeClaims().inNamespace(namespace).withName(name);
  }
}
