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

/** Databases on local volumes, and the parts of Kubernetes that look after them. */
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

  Database(KubernetesClient client) {
    this.client = client;
  }

  /**
   * Starts a database: a pod {@code db-…} with a claim {@code data-db-…}.
   *
   * @param annotations of the claim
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
                .withNewPersistentVolumeClaim("data-" + name, false)
                .endVolume()
                .endSpec()
                .build())
        .create();
  }

  /** The driver has reported for this time that the disk has failed. */
  void failDisk(String name, Duration time) {
    failDisk(name, "DiskFailure", time);
  }

  void failDisk(String name, String reason, Duration time) {
    setHealth(
        name,
        new VolumeHealthStatusBuilder()
            .addNewHealthCondition()
            .withStatus("Inaccessible")
            .withReason(reason)
            .endHealthCondition()
            .withLastTransitionTime(Instant.now().minus(time).toString())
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
        .edit(
            claim ->
                new PersistentVolumeClaimBuilder(claim)
                    .editMetadata()
                    .addToAnnotations(annotations)
                    .endMetadata()
                    .build());
  }

  PersistentVolumeClaim claim(String name) {
    return client.persistentVolumeClaims().inNamespace(NAMESPACE).withName("data-" + name).get();
  }

  PersistentVolume volume(String name) {
    return client.persistentVolumes().withName(name).get();
  }

  String volumeHandle(String name) {
    return volume(claim(name).getSpec().getVolumeName()).getSpec().getCsi().getVolumeHandle();
  }

  boolean isRunning(String name) {
    return client.pods().inNamespace(NAMESPACE).withName(name).get() != null;
  }

  /** The reasons of the Events so far, in the order of their creation. */
  List<String> events() {
    return events("");
  }

  List<String> events(String claimPrefix) {
    return client.v1().events().inNamespace(NAMESPACE).list().getItems().stream()
        .filter(event -> event.getInvolvedObject().getName().startsWith(claimPrefix))
        .sorted(
            Comparator.comparingLong(
                event -> Long.parseLong(event.getMetadata().getResourceVersion())))
        .map(event -> event.getReason())
        .toList();
  }

  boolean hasEvent(String text) {
    return client.v1().events().inNamespace(NAMESPACE).list().getItems().stream()
        .anyMatch(event -> event.getMessage().contains(text));
  }

  /**
   * Waits, while Kubernetes does its part. It gives up before five minutes, after which a fault
   * would be old enough even if the remediator ignored its stored age.
   */
  void await(BooleanSupplier condition) {
    eventually(
        "the remediator acts",
        () -> {
          if (condition.getAsBoolean()) {
            return true;
          }
          endPods();
          endClaims();
          endVolumes();
          provision();
          return false;
        });
  }

  /** The kubelet lets a pod go that was deleted. */
  private void endPods() {
    client.pods().inNamespace(NAMESPACE).list().getItems().stream()
        .filter(Pod::isMarkedForDeletion)
        .forEach(pod -> client.resource(pod).withGracePeriod(0).delete());
  }

  /** A claim that was deleted goes when no pod uses it any more. */
  private void endClaims() {
    for (var claim : client.persistentVolumeClaims().inNamespace(NAMESPACE).list().getItems()) {
      boolean isUsed =
          client.pods().inNamespace(NAMESPACE).list().getItems().stream()
              .anyMatch(pod -> uses(pod, claim.getMetadata().getName()));
      if (claim.isMarkedForDeletion()
          && !isUsed
          && claim.getMetadata().getFinalizers().remove(PROTECTION)) {
        client.resource(claim).update();
      }
    }
  }

  /** A deleted PV goes even while it is bound, as if an admin had removed its finalizer. */
  private void endVolumes() {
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

  /** A new claim gets a new volume. */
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
                      .withDriver(DRIVER)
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
