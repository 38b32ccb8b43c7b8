package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.notEnabled;

import io.github.csihealth.testkit.conformance.Sighting.State;
import java.util.List;
import java.util.Optional;

/**
 * The steps that the rules about changes, outages and the KEP's stories share. They add volumes to
 * watch, inject and repair faults, and end the rule if the RPC does not follow. A parameter {@code
 * when} is the start of the message in that case, such as "after a repair".
 */
final class ChangeSteps {
  private final Trial trial;
  private final HealthView view;
  private final WatchedVolumes watched;

  ChangeSteps(Trial trial, HealthView view, WatchedVolumes watched) {
    this.trial = trial;
    this.view = view;
    this.watched = watched;
  }

  /** Adds a healthy volume, and returns its ID. Ends the rule if there is no fault injector. */
  String addFirstVolume() throws Exception {
    String volumeId = addVolume();
    trial.faults().requireInjector();
    return volumeId;
  }

  /**
   * Adds another healthy volume, and returns its ID. If that fails, and a second volume is optional
   * in this setup, the rule ends as "not enabled", so that a setup with one volume can still pass.
   */
  String addSecondVolume() throws Exception {
    try {
      return addVolume();
    } catch (RuleEndedException e) {
      if (isSecondVolumeOptional()) {
        throw notEnabled("needs a second volume: " + e.getMessage());
      }
      throw e;
    }
  }

  private boolean isSecondVolumeOptional() throws RuleEndedException {
    if (!trial.volumes().areUserSupplied()) {
      return false; // The suite creates the volumes, so the user has left nothing out.
    }
    // The rules for a list need two volumes anyway, so a setup that lacks them is incomplete.
    return !offersListButLacksSecondVolume();
  }

  /**
   * Returns whether the driver offers a list, and the user has supplied either only one volume, or
   * a second volume that looks gone in that list.
   */
  private boolean offersListButLacksSecondVolume() throws RuleEndedException {
    HealthView list = view.listView();
    if (!list.isOffered(trial)) {
      return false;
    }
    List<String> userVolumeIds = trial.volumes().userVolumeIds();
    if (userVolumeIds.size() < 2) {
      return true;
    }
    String second = userVolumeIds.get(1);
    return watched.pollForState(State.GONE, list, List.of(second));
  }

  /** Adds a healthy volume, and returns its ID. */
  String addVolume() throws Exception {
    String volumeId = view.takeVolume(trial);
    watched.add(volumeId);
    return volumeId;
  }

  /** Adds a volume that gets its fault before the RPC is called for it, and returns its ID. */
  String addFaultyVolume() throws Exception {
    String volumeId;
    if (view.isPerVolume() && trial.volumes().areUserSupplied()) {
      // Inject first, because preparing a user's volume calls the RPC to check that it exists.
      volumeId = trial.volumes().take();
      watched.injectFault(volumeId);
      view.prepare(trial, volumeId);
    } else {
      volumeId = view.takeVolume(trial);
      watched.injectFault(volumeId);
    }
    watched.add(volumeId);
    return volumeId;
  }

  /** Waits until all volumes look healthy, as they must before the first fault. */
  void beginHealthy() throws RuleEndedException {
    Optional<String> beforeFault =
        watched.awaitOrDescribeMismatch(watched.ids(), trial.maxLag(view));
    if (beforeFault.isPresent()) {
      throw inconclusive("before any fault, " + beforeFault.get());
    }
    // The RPC has just shown the volumes as healthy. From here on, a volume that it does not find
    // is the driver's fault, and not a mistake in the user's setup.
    trial.volumes().stopCheckingUserVolumes();
  }

  /**
   * Waits until all volumes look healthy, degrades the first, and waits until the RPC shows that.
   */
  void beginWithAFault() throws Exception {
    beginHealthy();
    String first = watched.firstId();
    watched.injectFault(first);
    Optional<String> afterFault =
        watched.awaitOrDescribeMismatch(List.of(first), trial.maxLag(view));
    if (afterFault.isPresent()) {
      new MissedFault(trial, view, watched).endRuleIfRpcCannotSeeIt();
      throw failed("after healthy polls and then a fault, " + afterFault.get());
    }
    watched.awaitAllOrWarnOfInterference("after a fault of only " + first);
  }

  /**
   * Injects a fault into a volume, and waits until the RPC shows it. If the RPC misses the fault,
   * the rule fails. But if another volume has a fault already, the rule ends with only a warning,
   * because the injector may hold one fault at a time.
   */
  void degrade(String volumeId, String when) throws RuleEndedException {
    watched.injectFault(volumeId);
    boolean isOnlyFault = watched.faultCount() == 1;
    if (isOnlyFault) {
      watched.requireMatch(List.of(volumeId), when, trial.maxLag(view));
    }
    watched.awaitAllOrWarnOfInterference(when);
  }

  /** Ends the fault of a volume, and waits until the RPC shows the volume as healthy. */
  void repair(String volumeId, String when) throws RuleEndedException {
    watched.endFault(volumeId);
    watched.requireMatch(List.of(volumeId), when, trial.maxLag(view));
    watched.awaitAllOrWarnOfInterference(when);
  }
}
