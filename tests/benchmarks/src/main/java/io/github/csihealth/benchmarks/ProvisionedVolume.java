package io.github.csihealth.benchmarks;

import static io.github.csihealth.benchmarks.BenchmarkCluster.NAMESPACE;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

/**
 * Creates a PVC and its PV as a StatefulSet and a provisioner leave them: with labels, annotations,
 * finalizers, and an entry in {@code managedFields} for each component that has written to them.
 */
final class ProvisionedVolume {
  static final String CLAIMS = "/api/v1/namespaces/" + NAMESPACE + "/persistentvolumeclaims";

  private static final String VOLUMES = "/api/v1/persistentvolumes";
  private static final String CONTROLLER_MANAGER = "kube-controller-manager";
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  private static final String SELECTED_NODE =
      """
      {"metadata": {"annotations": {"volume.kubernetes.io/selected-node": "worker-1"}}}
      """;

  private static final String CLAIM_STATUS =
      """
      {"status": {"phase": "Bound", "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}}}
      """;

  private static final String VOLUME_STATUS =
      """
      {"status": {"phase": "Bound"}}
      """;

  private ProvisionedVolume() {}

  /** Creates a bound PVC and PV. The name is that of both, and also the volume handle. */
  static void create(BenchmarkCluster cluster, String name) {
    String driver = cluster.driver.name();
    String created = cluster.create(CLAIMS, CONTROLLER_MANAGER, claimJson(name, driver));
    var claim = JSON.unmarshal(created, PersistentVolumeClaim.class).getMetadata();
    cluster.patch(CLAIMS + "/" + name, "kube-scheduler", SELECTED_NODE);
    cluster.create(
        VOLUMES,
        "csi-provisioner",
        volumeJson(name, driver, claim.getUid(), claim.getResourceVersion()));
    cluster.patch(VOLUMES + "/" + name + "/status", CONTROLLER_MANAGER, VOLUME_STATUS);
    cluster.patch(CLAIMS + "/" + name + "/status", CONTROLLER_MANAGER, CLAIM_STATUS);
  }

  private static String claimJson(String name, String driver) {
    return """
    {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
     "metadata": {
       "name": "%1$s",
       "labels": {
         "app.kubernetes.io/component": "primary",
         "app.kubernetes.io/instance": "orders",
         "app.kubernetes.io/name": "database"},
       "annotations": {
         "pv.kubernetes.io/bind-completed": "yes",
         "pv.kubernetes.io/bound-by-controller": "yes",
         "volume.beta.kubernetes.io/storage-provisioner": "%2$s",
         "volume.kubernetes.io/storage-provisioner": "%2$s"},
       "finalizers": ["kubernetes.io/pvc-protection"]},
     "spec": {
       "accessModes": ["ReadWriteOnce"],
       "resources": {"requests": {"storage": "1Gi"}},
       "storageClassName": "fast",
       "volumeName": "%1$s"}}
    """
        .formatted(name, driver);
  }

  private static String volumeJson(
      String name, String driver, String claimUid, String claimVersion) {
    return """
    {"apiVersion": "v1", "kind": "PersistentVolume",
     "metadata": {
       "name": "%1$s",
       "annotations": {
         "pv.kubernetes.io/provisioned-by": "%2$s",
         "volume.kubernetes.io/provisioner-deletion-secret-name": "",
         "volume.kubernetes.io/provisioner-deletion-secret-namespace": ""},
       "finalizers": ["external-provisioner.volume.kubernetes.io/finalizer", "kubernetes.io/pv-protection"]},
     "spec": {
       "accessModes": ["ReadWriteOnce"],
       "capacity": {"storage": "1Gi"},
       "claimRef": {
         "apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "namespace": "%3$s", "name": "%1$s", "uid": "%4$s", "resourceVersion": "%5$s"},
       "csi": {
         "driver": "%2$s", "volumeHandle": "%1$s", "fsType": "ext4",
         "volumeAttributes": {"storage.kubernetes.io/csiProvisionerIdentity": "1767225600000-1234-%2$s"}},
       "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
         {"key": "topology.kubernetes.io/zone", "operator": "In", "values": ["zone-a"]}]}]}},
       "persistentVolumeReclaimPolicy": "Delete",
       "storageClassName": "fast"}}
    """
        .formatted(name, driver, NAMESPACE, claimUid, claimVersion);
  }
}
