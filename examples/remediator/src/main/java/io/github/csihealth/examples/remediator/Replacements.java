package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.Remediator.AWAITING_READY;
import static io.github.csihealth.examples.remediator.Remediator.CLAIM;
import static io.github.csihealth.examples.remediator.Remediator.SINCE;

import com.google.common.collect.Maps;
import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.HealthAnnotation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Records the progress of replacements in annotations of the old PVs, where it survives a crash.
 */
record Replacements(KubernetesClient client) {

  /** A replacement that takes longer no longer blocks other namespaces. */
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  /** Prefixes of PVC annotations that describe the old volume. */
  private static final List<String> ABOUT_VOLUME =
      List.of(
          "pv.kubernetes.io/bind-completed",
          "pv.kubernetes.io/bound-by-controller",
          "volume.kubernetes.io/selected-node",
          HealthAnnotation.HEALTH,
          "volumehealth.storage.kubernetes.io/",
          "csiaddons.openshift.io/volumehealth.");

  static boolean isInProgress(PersistentVolume volume) {
    return volume.getMetadata().getAnnotations().containsKey(CLAIM);
  }

  static boolean isAwaitingReady(PersistentVolume volume) {
    return volume.getMetadata().getAnnotations().containsKey(AWAITING_READY);
  }

  /** Describes the unfinished replacement that this PVC has to wait for, if there is one. */
  Optional<String> blocking(PersistentVolumeClaim claim, ClaimPods pods) {
    String recently = Instant.now().minus(PATIENCE).toString();
    for (PersistentVolume other : client.persistentVolumes().list().getItems()) {
      ObjectReference bound = other.getSpec().getClaimRef();
      if (bound == null || claim.getMetadata().getUid().equals(bound.getUid())) {
        continue;
      }
      // The replicas of one database can have different owners, but share a namespace.
      boolean isNeighbor = claim.getMetadata().getNamespace().equals(bound.getNamespace());
      String name = other.getMetadata().getName();
      String since = other.getMetadata().getAnnotations().getOrDefault(SINCE, "");
      if (isInProgress(other) && (isNeighbor || since.compareTo(recently) > 0)) {
        return Optional.of("PV " + name + " is being replaced");
      }
      if (isAwaitingReady(other)
          && isNeighbor
          && !pods.isSameReplica(bound.getName())
          && !pods.hasReadyPod(bound.getName())) {
        return Optional.of(
            "PVC %s was replaced and has no Ready pod yet. To proceed anyway, remove the annotation %s from PV %s"
                .formatted(bound.getName(), AWAITING_READY, name));
      }
    }
    return Optional.empty();
  }

  /** Retains the PV, and stores the PVC to recreate. */
  void begin(PersistentVolume volume, PersistentVolumeClaim claim) {
    var anew =
        new PersistentVolumeClaimBuilder()
            .withNewMetadata()
            .withNamespace(claim.getMetadata().getNamespace())
            .withName(claim.getMetadata().getName())
            .withLabels(claim.getMetadata().getLabels())
            .withAnnotations(
                Maps.filterKeys(
                    claim.getMetadata().getAnnotations(),
                    name -> ABOUT_VOLUME.stream().noneMatch(name::startsWith)))
            .withOwnerReferences(claim.getMetadata().getOwnerReferences())
            .endMetadata()
            .withSpec(claim.getSpec())
            .editSpec()
            .withVolumeName(null)
            .endSpec()
            .build();
    update(
        new PersistentVolumeBuilder(volume)
            .editMetadata()
            .addToAnnotations(CLAIM, client.getKubernetesSerialization().asJson(anew))
            .addToAnnotations(SINCE, Instant.now().toString())
            .endMetadata()
            .editSpec()
            .withPersistentVolumeReclaimPolicy("Retain")
            .endSpec()
            .build());
  }

  void awaitReady(PersistentVolume volume) {
    update(
        unmarked(volume)
            .editMetadata()
            .addToAnnotations(AWAITING_READY, "true")
            .endMetadata()
            .build());
  }

  void end(PersistentVolume volume) {
    update(unmarked(volume).build());
  }

  private static PersistentVolumeBuilder unmarked(PersistentVolume volume) {
    return new PersistentVolumeBuilder(volume)
        .editMetadata()
        .removeFromAnnotations(CLAIM)
        .removeFromAnnotations(SINCE)
        .removeFromAnnotations(AWAITING_READY)
        .endMetadata();
  }

  private void update(PersistentVolume volume) {
    client.resource(volume).lockResourceVersion().update();
  }
}
