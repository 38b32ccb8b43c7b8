package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;

/**
 * What the {@link ClaimWriter}s of all PVCs share: their options, and what they have learned about
 * which health the API server stores.
 */
public final class SharedWriterState {
  /** The time between two trial writes while the API server drops health. */
  static final Duration BETWEEN_TRIALS = Duration.ofMinutes(5);

  /** The time until a write is retried that the API server has rejected. */
  static final Duration AFTER_REJECTION = Duration.ofHours(1);

  private final WriteOptions options;
  private final Timeline time;
  private final FeatureGate statusGate;
  private final FeatureGate explicitGate;
  private final PatchPlanner planner;
  private final Set<String> reportedProblems = new HashSet<>();
  private Instant explicitWritesHeldUntil = Instant.MIN;

  public SharedWriterState(WriteOptions options, Timeline time) {
    this.options = options;
    this.time = time;
    statusGate = new FeatureGate(time, BETWEEN_TRIALS);
    explicitGate = new FeatureGate(time, AFTER_REJECTION);
    planner = new PatchPlanner(options, statusGate, time);
  }

  WriteOptions options() {
    return options;
  }

  public Timeline time() {
    return time;
  }

  /** Whether the API server stores adverse conditions in the status, which needs v1.37. */
  FeatureGate statusGate() {
    return statusGate;
  }

  /** Whether the API server stores Healthy and Unknown in the status, which needs v1.38. */
  FeatureGate explicitGate() {
    return explicitGate;
  }

  PatchPlanner planner() {
    return planner;
  }

  /** Whether the PVC would be marked Healthy, given a report. */
  public boolean awaitsHealthyReport(Claim claim) {
    return options.storesExplicitHealth()
        && options.maintainedHealth(claim).state() == HealthState.NOT_REPORTED
        && !explicitGate.isWaitingForTrial(claim);
  }

  /**
   * Holds back all writes of Healthy and Unknown, so that they do not overtake adverse conditions
   * that wait for a trial of the feature gate. The hold lasts twice as long as that wait, so it is
   * still in force when the adverse write is planned again.
   */
  void holdExplicitWritesBehind(Duration adverseDelay) {
    explicitWritesHeldUntil = time.after(adverseDelay.multipliedBy(2));
  }

  /** How much longer writes of Healthy and Unknown are held back. */
  Duration explicitHoldLeft() {
    return time.until(explicitWritesHeldUntil);
  }

  /** Marks a problem that concerns all PVCs as reported, and returns whether it is new. */
  boolean markReported(String problem) {
    return reportedProblems.add(problem);
  }
}
