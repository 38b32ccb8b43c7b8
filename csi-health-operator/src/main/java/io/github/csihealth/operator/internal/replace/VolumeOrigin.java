package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.objects.StorageClassFields.NO_CLASS;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.Optional;

/** Infers where a PV came from: a provisioner, a pool of free PVs, or a user who picked it. */
final class VolumeOrigin {
  private VolumeOrigin() {}

  static boolean namesItsProvisioner(OldVolume volume) {
    return ObjectFields.annotations(volume.json()).has("pv.kubernetes.io/provisioned-by");
  }

  /**
   * Whether a provisioner created the PV. Provisioners name a PV {@code pvc-<UID>}. That is the UID
   * of an earlier PVC if a user has bound the PV again.
   */
  static boolean wasProvisioned(OldVolume volume) {
    return namesItsProvisioner(volume)
        || volume.name().equals("pvc-" + volume.claimUid())
        || volume.name().matches("pvc-[-0-9a-f]{36}");
  }

  /** Whether a user paired the PV with the PVC, and no provisioner or pool supplied it. */
  static boolean wasHandPicked(OldVolume volume, JsonNode claim) {
    if (wasProvisioned(volume) || !showsHowItWasBound(claim)) {
      return false;
    }
    // Kubernetes sets bound-by-controller on each object whose reference it has filled in itself.
    boolean claimNamedVolume = ClaimFields.wasPreBound(claim);
    boolean volumeNamedClaim =
        !ObjectFields.annotations(volume.json()).has(ClaimFields.BOUND_BY_CONTROLLER);
    return claimNamedVolume || volumeNamedClaim;
  }

  /**
   * Whether Kubernetes has bound the PVC, or the PVC explicitly has no StorageClass. Otherwise a
   * missing {@code bound-by-controller} proves nothing, because a simulated cluster never sets it.
   */
  private static boolean showsHowItWasBound(JsonNode claim) {
    return ObjectFields.annotations(claim).has(ClaimCopy.BIND_COMPLETED)
        || ClaimFields.storageClass(claim).equals(Optional.of(NO_CLASS));
  }
}
