package io.github.csihealth.examples.remediator;

import static io.github.csihealth.testkit.support.Eventually.eventually;

import io.fabric8.kubernetes.api.model.ObjectReferenceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.VolumeHealthStatus;
import io.fabric8.kubernetes.api.model.VolumeHealthStatusBuilder;
import io.fabric8.kubernetes.api.model.storage.StorageClassBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Databases on local volumes in the namespace {@code shop}. A database such as {@code db-0} is a
 * pod of that name with the PVC {@code data-db-0}. {@link #runClusterUntil} plays the parts of
 * Kubernetes that look after them.
 */
final class Database {

  static final String DRIVER = "local.example.com";

  private static final String NAMESPACE = "shop";

  private static final String PROTECTION = "kubernetes.io/pvc-protection";

  private static final Map<String, String> PROVISIONED =
      Map.of(
          "pv.kubernetes.io/bind-completed",
          "yes",
          "pv.kubernetes.io/bound-by-controller",
          "yes",
          "volume.kubernetes.io/storage-provisioner",
          DRIVER,
          "volume.beta.kubernetes.io/storage-provisioner",
          DRIVER);

  private final KubernetesClient client;

  /** The driver of the PVs that this object provisions. */
  private final String driver;

  Database(KubernetesClient client) {
    this(client, DRIVER);
  }

  Database(KubernetesClient client, String driver) {
    this.client = client;
    this.driver = driver;
  }

  /**
   * Creates the pod and its bound PVC.
   *
   * @param annotations of the PVC
   */
  void start(String name, Map<String, String> annotations) {
    createStorageClass();
    createClaim(name, annotations);
    startPod(name);
  }

  private void createStorageClass() {
    var local =
        new StorageClassBuilder()
            .withNewMetadata()
            .withName("local")
            .endMetadata()
            .withProvisioner(DRIVER)
            .build();
    client.resource(local).createOr(existing -> local);
  }

  private void createClaim(String name, Map<String, String> annotations) {
    client
        .resource(
            new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withNamespace(NAMESPACE)
                .withName("data-" + name)
                .withLabels(Map.of("app", "db"))
                .withAnnotations(annotations)
                .withFinalizers(PROTECTION)
                .endMetadata()
                .withNewSpec()
                .withAccessModes("ReadWriteOnce")
                .withStorageClassName("local")
                .withNewResources()
                .withRequests(Map.of("storage", new Quantity("1Gi")))
                .endResources()
                .endSpec()
                .build())
        .create();
    provision();
  }

  void startPod(String name) {
    client
        .resource(
            new PodBuilder()
                .withNewMetadata()
                .withNamespace(NAMESPACE)
                .withName(name)
                .endMetadata()
                .withNewSpec()
                .withNodeName("node-1")
                .addNewContainer()
                .withName("db")
                .withImage("db")
                .endContainer()
                .addNewVolume()
                .withName("data")
                .withNewPersistentVolumeClaim("data-" + name, /* readOnly= */ false)
                .endVolume()
                .endSpec()
                .build())
        .create();
  }

  /** Stores that the volume has been Inaccessible for this long. */
  void failDisk(String name, Duration age) {
    failDisk(name, "DiskFailure", age);
  }

  void failDisk(String name, String reason, Duration age) {
    setHealth(
        name,
        new VolumeHealthStatusBuilder()
            .addNewHealthCondition()
            .withStatus("Inaccessible")
            .withReason(reason)
            .endHealthCondition()
            .withLastTransitionTime(Instant.now().minus(age).toString())
            .build());
  }

  Instant failureTime(String name) {
    return Instant.parse(claim(name).getStatus().getHealthStatus().getLastTransitionTime());
  }

  void repairDisk(String name) {
    setHealth(name, null);
  }

  private void setHealth(String name, VolumeHealthStatus health) {
    PersistentVolumeClaim claim = claim(name);
    claim.getStatus().setHealthStatus(health);
    client.resource(claim).updateStatus();
  }

  void annotate(String name, Map<String, String> annotations) {
    client
        .resource(claim(name))
        .edit(claim ->
            new PersistentVolumeClaimBuilder(claim)
                .editMetadata()
                .addToAnnotations(annotations)
                .endMetadata()
                .build());
  }

  PersistentVolumeClaim claim(String name) {
    return client.persistentVolumeClaims().inNamespace(NAMESPACE).withName("data-" + name).get();
  }

  PersistentVolume volume(String volumeName) {
    return client.persistentVolumes().withName(volumeName).get();
  }

  String reclaimPolicy(String volumeName) {
    return volume(volumeName).getSpec().getPersistentVolumeReclaimPolicy();
  }

  /** The name of the database's current PV; null while its PVC is unbound. */
  String volumeName(String name) {
    return claim(name).getSpec().getVolumeName();
  }

  String volumeHandle(String name) {
    return volume(volumeName(name)).getSpec().getCsi().getVolumeHandle();
  }

  boolean hasPod(String name) {
    return client.pods().inNamespace(NAMESPACE).withName(name).get() != null;
  }

  /** The reasons of the Events so far, in the order of their creation. */
  List<String> eventReasons() {
    return eventReasons(/* claimPrefix= */ "");
  }

  List<String> eventReasons(String claimPrefix) {
    return client.v1().events().inNamespace(NAMESPACE).list().getItems().stream()
        .filter(event -> event.getInvolvedObject().getName().startsWith(claimPrefix))
        .sorted(
            Comparator.comparingLong(
                event -> Long.parseLong(event.getMetadata().getResourceVersion())))
        .map(event -> event.getReason())
        .toList();
  }

  boolean hasEventSaying(String text) {
    return client.v1().events().inNamespace(NAMESPACE).list().getItems().stream()
        .anyMatch(event -> event.getMessage().contains(text));
  }

  /**
   * Plays the kubelet, the controllers and the provisioner until the condition holds.
   *
   * <p>The time limit of {@code eventually} must stay below the tests' {@code replace-after} of
   * five minutes. Otherwise a remediator that ignores a fault's stored age would pass.
   */
  void runClusterUntil(BooleanSupplier condition) {
    eventually(
        "the remediator acts",
        () -> {
          if (condition.getAsBoolean()) {
            return true;
          }
          removeDeletedPods();
          removeDeletedClaims();
          removeDeletedVolumes();
          provision();
          return false;
        });
  }

  /** As the kubelet does. */
  private void removeDeletedPods() {
    client.pods().inNamespace(NAMESPACE).list().getItems().stream()
        .filter(Pod::isMarkedForDeletion)
        .forEach(pod -> client.resource(pod).withGracePeriod(0).delete());
  }

  /** A Terminating PVC is removed once no pod uses it. */
  private void removeDeletedClaims() {
    for (var claim : client.persistentVolumeClaims().inNamespace(NAMESPACE).list().getItems()) {
      boolean isUsed =
          client.pods().inNamespace(NAMESPACE).list().getItems().stream()
              .anyMatch(pod -> uses(pod, claim.getMetadata().getName()));
      if (claim.isMarkedForDeletion() && !isUsed && claim.hasFinalizer(PROTECTION)) {
        claim.getMetadata().getFinalizers().remove(PROTECTION);
        client.resource(claim).update();
      }
    }
  }

  /** A deleted PV goes even while it is bound, as if an admin had removed its finalizer. */
  private void removeDeletedVolumes() {
    for (var volume : client.persistentVolumes().list().getItems()) {
      if (volume.isMarkedForDeletion()) {
        client
            .resource(volume)
            .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\": {\"finalizers\": null}}");
      }
    }
  }

  private static boolean uses(Pod pod, String claim) {
    var volume = pod.getSpec().getVolumes().get(0);
    return claim.equals(volume.getPersistentVolumeClaim().getClaimName());
  }

  /** Each unbound PVC gets a new volume. */
  private void provision() {
    for (var claim : client.persistentVolumeClaims().inNamespace(NAMESPACE).list().getItems()) {
      if (claim.getSpec().getVolumeName() != null) {
        continue;
      }
      String uid = claim.getMetadata().getUid();
      var volume =
          client
              .resource(
                  new PersistentVolumeBuilder()
                      .withNewMetadata()
                      .withName("pvc-" + uid)
                      .addToAnnotations("pv.kubernetes.io/provisioned-by", DRIVER)
                      .withFinalizers("kubernetes.io/pv-protection")
                      .endMetadata()
                      .withNewSpec()
                      .withAccessModes("ReadWriteOnce")
                      .withStorageClassName("local")
                      .withPersistentVolumeReclaimPolicy("Delete")
                      .withCapacity(Map.of("storage", new Quantity("1Gi")))
                      .withNewCsi()
                      .withDriver(driver)
                      .withVolumeHandle("disk-" + uid)
                      .endCsi()
                      .withClaimRef(
                          new ObjectReferenceBuilder()
                              .withApiVersion("v1")
                              .withKind("PersistentVolumeClaim")
                              .withNamespace(NAMESPACE)
                              .withName(claim.getMetadata().getName())
                              .withUid(uid)
                              .build())
                      .endSpec()
                      .build())
              .create();
      volume.getStatus().setPhase("Bound");
      client.resource(volume).updateStatus();
      claim.getSpec().setVolumeName("pvc-" + uid);
      claim.getMetadata().getAnnotations().putAll(PROVISIONED);
      var bound = client.resource(claim).update();
      bound.getStatus().setPhase("Bound");
      client.resource(bound).updateStatus();
    }
  }
}
