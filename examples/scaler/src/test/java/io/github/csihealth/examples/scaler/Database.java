package io.github.csihealth.examples.scaler;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.RollableScalableResource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The StatefulSet in {@code database.yaml}. */
record Database(KubernetesClient client, String namespace) {

  static final String DRIVER = "disk.example.com";
  private static final String PROTECTION = "kubernetes.io/pvc-protection";

  static Database create(KubernetesClient client, String namespace) {
    client
        .resource(
            new NamespaceBuilder().withNewMetadata().withName(namespace).endMetadata().build())
        .create();
    client
        .apps()
        .statefulSets()
        .inNamespace(namespace)
        .load(Database.class.getResource("/database.yaml"))
        .create();
    return new Database(client, namespace);
  }

  private RollableScalableResource<StatefulSet> statefulSet() {
    return client.apps().statefulSets().inNamespace(namespace).withName("db");
  }

  int replicas() {
    return statefulSet().get().getSpec().getReplicas();
  }

  void scale(int replicas) {
    patch("{'spec': {'replicas': " + replicas + "}}");
  }

  /** Applies a merge patch, in which single quotes stand for double quotes. */
  void patch(String json) {
    statefulSet().patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
  }

  int readyReplicas() {
    return Objects.requireNonNullElse(statefulSet().get().getStatus().getReadyReplicas(), 0);
  }

  Resource<PersistentVolumeClaim> claim(String name) {
    return client.persistentVolumeClaims().inNamespace(namespace).withName(name);
  }

  List<String> claimUids() {
    return client.persistentVolumeClaims().inNamespace(namespace).list().getItems().stream()
        .map(claim -> claim.getMetadata().getUid())
        .toList();
  }

  /** The reasons of the scaler's Events. */
  List<String> events() {
    return client.v1().events().inNamespace(namespace).list().getItems().stream()
        .filter(event -> "scaler".equals(event.getReportingComponent()))
        .map(event -> event.getReason())
        .toList();
  }

  /** Creates the PVCs of two replicas, each with a volume. */
  void createClaims() {
    createUnboundClaims();
    List.of("data-db-0", "data-db-1").forEach(this::bind);
  }

  /** Creates a CSI volume, and binds the PVC to it. */
  void bind(String name) {
    String uid = claim(name).get().getMetadata().getUid();
    var volume =
        client.resource(
            """
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: pvc-%1$s}
            spec:
              accessModes: [ReadWriteOnce]
              capacity: {storage: 1Gi}
              csi: {driver: %2$s, volumeHandle: disk-%1$s}
              claimRef: {namespace: %3$s, name: %4$s, uid: '%1$s'}
            """
                .formatted(uid, DRIVER, namespace, name));
    volume.create();
    var merge = PatchContext.of(PatchType.JSON_MERGE);
    String bound = "{\"status\": {\"phase\": \"Bound\"}}";
    volume.subresource("status").patch(merge, bound);
    claim(name).patch(merge, "{\"spec\": {\"volumeName\": \"pvc-%s\"}}".formatted(uid));
    claim(name).subresource("status").patch(merge, bound);
  }

  /** Replaces the PVCs of the two replicas with unbound ones. */
  void recreateClaimsUnbound() {
    List.of("data-db-0", "data-db-1").forEach(name -> claim(name).delete());
    removeDeletedClaims();
    createUnboundClaims();
  }

  private void createUnboundClaims() {
    var template = statefulSet().get().getSpec().getVolumeClaimTemplates().get(0);
    for (int i = 0; i < 2; i++) {
      client
          .resource(
              new PersistentVolumeClaimBuilder()
                  .withNewMetadata()
                  .withNamespace(namespace)
                  .withName("data-db-" + i)
                  .addToAnnotations("volume.kubernetes.io/storage-provisioner", DRIVER)
                  .addToAnnotations("volume.beta.kubernetes.io/storage-provisioner", DRIVER)
                  .withFinalizers(PROTECTION)
                  .endMetadata()
                  .withSpec(template.getSpec())
                  .build())
          .create();
    }
  }

  /** Lets the Terminating PVCs go, as Kubernetes does when no pod uses them. */
  void removeDeletedClaims() {
    for (var claim : client.persistentVolumeClaims().inNamespace(namespace).list().getItems()) {
      if (claim.isMarkedForDeletion() && claim.removeFinalizer(PROTECTION)) {
        client.resource(claim).update();
      }
    }
  }

  /** Stores what a driver has reported since this time. Without a status, the PVC is healthy. */
  void report(String claim, Instant since, VolumeHealthStatusType... statuses) {
    store(
        claim,
        since,
        Stream.of(statuses)
            .map(status -> new VolumeHealthCondition(status, "Reason", ""))
            .toList());
  }

  void store(String claim, Instant since, List<VolumeHealthCondition> conditions) {
    client
        .persistentVolumeClaims()
        .inNamespace(namespace)
        .withName(claim)
        .subresource("status")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            HealthPatch.ofClaim(
                    Claim.parse(client.getKubernetesSerialization().asJson(claim(claim).get())),
                    new VolumeHealthStatus(conditions, since),
                    KubernetesVersion.V1_37)
                .body());
  }
}
