package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import java.util.Optional;

/**
 * Which PVCs get their health written, and in which form.
 *
 * @param driver the CSI driver whose PVCs are written
 * @param storesExplicitHealth whether to store Healthy and Unknown, besides adverse conditions
 */
public record WriteOptions(
    String driver, AnnotationMode annotations, boolean storesExplicitHealth) {

  /** Returns options that store only adverse conditions, and only in the status. */
  public static WriteOptions forDriver(String driver) {
    return new WriteOptions(driver, AnnotationMode.DISABLED, /* storesExplicitHealth= */ false);
  }

  public WriteOptions withAnnotations() {
    return new WriteOptions(driver, AnnotationMode.REQUIRED, storesExplicitHealth);
  }

  public WriteOptions withExplicitHealth() {
    return new WriteOptions(driver, annotations, /* storesExplicitHealth= */ true);
  }

  /** Whether to fall back to an annotation while the API server drops the status. */
  boolean annotates() {
    return annotations != AnnotationMode.DISABLED;
  }

  /** Returns why this driver must not write the health of the PV to the PVC; empty if it may. */
  public Optional<Reason> mismatch(Claim claim, PersistentVolume volume) {
    if (!volume.isBoundTo(claim)) {
      return Optional.of(Reason.NOT_BOUND);
    }
    return isOfDriver(volume) ? Optional.empty() : Optional.of(Reason.OTHER_DRIVER);
  }

  boolean isOfDriver(PersistentVolume volume) {
    return volume.driver().equals(driver);
  }

  /** The PVC's health in the places that are written with these options. */
  VolumeHealthStatus storedHealth(Claim claim) {
    return annotates()
        ? StoredHealth.inStatusOrAnnotation(claim)
        : claim.healthIn(HealthPlace.STATUS);
  }

  /** Whether two copies of a PVC have the same {@link #storedHealth}. */
  boolean haveSameHealth(Claim one, Claim other) {
    return storedHealth(one).equals(storedHealth(other));
  }
}
