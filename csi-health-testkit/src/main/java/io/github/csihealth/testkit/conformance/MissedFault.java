package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.seenByNoRpc;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenOnlyBy;

import io.github.csihealth.testkit.conformance.Sighting.State;
import java.util.List;

/**
 * Finds out whether an RPC has an excuse for missing the fault of the first watched volume. CSI
 * lets the controller and the node see different faults, so the RPC may be unable to see this kind.
 */
final class MissedFault {
  private final Trial trial;
  private final HealthView view;
  private final WatchedVolumes watched;

  MissedFault(Trial trial, HealthView view, WatchedVolumes watched) {
    this.trial = trial;
    this.view = view;
    this.watched = watched;
  }

  /**
   * Ends the rule as not checked if the RPC has an excuse. Returns if the driver is to blame, and
   * the caller then fails the rule.
   */
  void endRuleIfRpcCannotSeeIt() throws Exception {
    if (!view.mayMissFaults()) {
      return;
    }
    // An RPC that cannot see the fault reports healthy volumes. Any other response has no excuse.
    if (WatchedVolumes.hasAnyState(watched.poll(), state -> state != State.HEALTHY)) {
      return;
    }
    if (injectAndCheckAnotherFault()) {
      return; // The RPC can see this kind of fault.
    }
    endRuleIfOtherServiceSeesIt();
    // No RPC reports the fault. The verdict is FAIL for a controller RPC, but only INCONCLUSIVE for
    // the node's RPC, because the node need not see every fault.
    if (view.call() == HealthCall.NODE) {
      throw seenByNoRpc();
    }
  }

  /**
   * Injects a fault into a volume that the RPC has not been called for, and returns whether the RPC
   * then reports a fault. Returns false if there is no further volume.
   */
  private boolean injectAndCheckAnotherFault() throws Exception {
    String volumeId;
    try {
      volumeId = takeUnpolledVolume();
    } catch (RuleEndedException noVolume) {
      return false;
    }
    watched.injectFault(volumeId);
    watched.add(volumeId);
    return watched.pollForState(State.FAULTY, view, watched.ids());
  }

  private String takeUnpolledVolume() throws Exception {
    if (trial.volumes().isUserSupplied(watched.firstId())) {
      // Bypass the view, which would call the RPC to check that the user's volume exists.
      return trial.volumes().take();
    }
    return view.takeVolume(trial);
  }

  /** Ends the rule with a warning if an RPC of the other service reports the fault. */
  private void endRuleIfOtherServiceSeesIt() throws Exception {
    String volumeId = watched.firstId();
    for (HealthView other : view.otherServiceViews()) {
      if (!other.isOffered(trial)) {
        continue;
      }
      if (other.call() == HealthCall.NODE) {
        trial.volumes().publish(volumeId);
      }
      if (watched.pollForState(State.FAULTY, other, List.of(volumeId))) {
        throw seenOnlyBy(other);
      }
    }
  }
}
