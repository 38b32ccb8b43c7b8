package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** The state that the writers of all PVCs share: their options, and what the API server stores. */
public final class ClaimStorage {
  static final Duration BETWEEN_TRIALS = Duration.ofMinutes(5);
  static final Duration AFTER_REJECTION = Duration.ofHours(1);

  public final String driver;
  public final boolean annotates;
  public final boolean isExplicit;
  public final Timeline time;
  final FeatureGate gate;

  /** Whether the API server stores Healthy and Unknown, which need Kubernetes v1.38. */
  final FeatureGate explicitGate;

  /**
   * Writes of Healthy and Unknown wait until this time, so that they do not overtake adverse
   * conditions that wait for a trial of the feature gate.
   */
  Instant explicitWaitsUntil = Instant.MIN;

  /** Problems that concern all PVCs, and so are reported once. */
  final Set<String> reported = new HashSet<>();

  public ClaimStorage(String driver, boolean annotates, boolean isExplicit, Timeline time) {
    this.driver = driver;
    this.annotates = annotates;
    this.isExplicit = isExplicit;
    this.time = time;
    gate = new FeatureGate(time, BETWEEN_TRIALS);
    explicitGate = new FeatureGate(time, AFTER_REJECTION);
  }

  /** Returns why this driver must not write the health of the PV to the PVC; empty if it may. */
  public Optional<Reason> mismatch(Claim claim, PersistentVolume volume) {
    if (!volume.isBoundTo(claim)) {
      return Optional.of(Reason.NOT_BOUND);
    }
    return volume.driver().equals(driver) ? Optional.empty() : Optional.of(Reason.OTHER_DRIVER);
  }

  /** Whether the PVC would be marked Healthy, given a report. */
  public boolean awaitsHealthyReport(Claim claim) {
    return isExplicit
        && maintained(claim).state() == HealthState.NOT_REPORTED
        && !explicitGate.holdsBack(claim);
  }

  /** The health in the places that the writers maintain. */
  VolumeHealthStatus maintained(Claim claim) {
    return annotates ? visible(claim) : claim.healthIn(HealthPlace.STATUS);
  }

  /**
   * Returns the health that readers see: the status, or else this library's annotation, even if
   * that is no longer maintained.
   */
  static VolumeHealthStatus visible(Claim claim) {
    return claim.healthIn(hasStatus(claim) ? HealthPlace.STATUS : HealthPlace.ANNOTATION);
  }

  public static boolean hasStatus(Claim claim) {
    return !claim.healthIn(HealthPlace.STATUS).equals(VolumeHealthStatus.ABSENT);
  }
}
