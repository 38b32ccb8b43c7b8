package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.reconcile.internal.queue.Timeline;

/**
 * What the {@link ClaimWriter}s of all PVCs share: their options, and what they have learned about
 * which health the API server stores.
 */
public final class SharedWriterState {
  private final WriteOptions options;
  private final Timeline time;
  private final GatedPatches gates;
  private final PatchPlanner planner;
  private boolean hasReportedClientProblem;

  public SharedWriterState(WriteOptions options, Timeline time) {
    this.options = options;
    this.time = time;
    gates = new GatedPatches(options, time);
    planner = new PatchPlanner(options, gates.statusGate(), time);
  }

  WriteOptions options() {
    return options;
  }

  public Timeline time() {
    return time;
  }

  GatedPatches gates() {
    return gates;
  }

  /** Whether the API server stores adverse conditions in the status, which needs v1.37. */
  FeatureGate statusGate() {
    return gates.statusGate();
  }

  PatchPlanner planner() {
    return planner;
  }

  /** Whether the PVC would be marked Healthy, given a report. */
  public boolean awaitsHealthyReport(Claim claim) {
    return options.storesExplicitHealth()
        && options.storedHealth(claim).state() == HealthState.NOT_REPORTED
        && !gates.explicitGate().isWaitingForTrial(claim);
  }

  /**
   * Whether the cluster can store adverse conditions in this PVC. It cannot if the feature gate
   * would drop them, and there is no annotation to fall back on.
   */
  boolean canStoreHealthIn(Claim claim) {
    return options.annotates()
        || !statusGate().hasDroppedEveryWrite()
        || StoredHealth.isInStatus(claim);
  }

  /**
   * Records that a writer reports a Kubernetes client that drops health, and returns whether it is
   * the first to do so. All PVCs come from the same client, so one report is enough.
   */
  boolean markClientProblemReported() {
    boolean isFirst = !hasReportedClientProblem;
    hasReportedClientProblem = true;
    return isFirst;
  }
}
