package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.reconcile.internal.write.Step;

/** Lets only the first PVC report a problem that all PVCs have, such as one of the cluster. */
public final class OneTimeWarning {
  private boolean wasGiven;

  /** Returns the step with the problem at the first call, and unchanged at later calls. */
  Step<ClaimPatch> addIfFirst(Step<ClaimPatch> step, String problem) {
    if (wasGiven) {
      return step;
    }
    wasGiven = true;
    return step.withProblem(problem);
  }
}
