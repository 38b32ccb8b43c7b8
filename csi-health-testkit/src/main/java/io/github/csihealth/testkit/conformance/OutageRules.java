package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.notEnabled;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.conformance.Sighting.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rules that poll an RPC while the driver cannot reach its storage backend, and after the
 * backend has returned. An instance serves one trial.
 */
final class OutageRules {

  /**
   * How many polls are enough for one outage. There are several, because a driver may hide a fault
   * only after several failures.
   */
  private static final int OUTAGE_POLLS = 12;

  /** Injects or repairs a fault. */
  private interface Change {
    void make() throws RuleEndedException;
  }

  private final Trial trial;
  private final HealthView view;
  private final WatchedVolumes watched;
  private final ChangeSteps steps;
  private final OutageConditions conditions;

  private OutageRules(Trial trial, HealthView view) {
    this.trial = trial;
    this.view = view;
    watched = new WatchedVolumes(trial, view);
    steps = new ChangeSteps(trial, view, watched);
    conditions = new OutageConditions(view.call());
  }

  /**
   * Returns the rules for one RPC.
   *
   * @param source the fields of CSI that carry health, which the rules cite
   */
  static List<Rule> of(HealthView view, String source) {
    return List.of(
        view.rule(
            "hides no fault during a backend outage, and works again after it",
            source + ", CSI error scheme",
            trial -> new OutageRules(trial, view).survivesOutages()),
        view.rule(
            "reports faults and repairs that happened during a backend outage",
            source,
            trial -> new OutageRules(trial, view).catchesUpAfterOutages()));
  }

  /** Plays one outage while all volumes have a fault, and one while all are healthy. */
  private void survivesOutages() throws Exception {
    addFaultyVolumes();
    playOutage();
    for (String volumeId : watched.ids()) {
      steps.repair(volumeId, "after a backend outage and a repair");
    }
    playOutage();
    steps.degrade(watched.firstId(), "after a backend outage and a new fault");
    conditions.throwAnyWarning();
  }

  /** Adds volumes with a fault; only one if the faults of different volumes affect each other. */
  private void addFaultyVolumes() throws Exception {
    steps.addFirstVolume();
    var neighbors = new ArrayList<String>();
    if (view.call() == HealthCall.LIST && !trial.faults().haveInterfered()) {
      // Use up to three volumes, because a list can lose any part of its entries.
      neighbors.add(steps.addSecondVolume());
      if (trial.volumes().canTakeAnother()) {
        neighbors.add(steps.addVolume());
      }
    }
    steps.beginWithAFault();
    for (String neighbor : neighbors) {
      steps.degrade(neighbor, "after a fault of " + neighbor);
    }
    boolean canAddNewVolume =
        !trial.volumes().areUserSupplied() && !trial.faults().haveInterfered();
    if (view.isPerVolume() && canAddNewVolume) {
      // Add a volume whose fault the driver has never reported. During the outage, the driver then
      // has no last known health to repeat for that volume, and still must not report it as
      // healthy.
      steps.addFaultyVolume();
    }
  }

  /**
   * Disconnects the backend, polls, reconnects the backend, and waits until the RPC works again.
   * For a list, the outage begins between two pages.
   */
  private void playOutage() throws RuleEndedException {
    conditions.beginOutage(watched.lastAwaitedSightings());
    HealthView.Poll interrupted = view.beginPoll(trial, watched.ids(), PageLimit.SMALLEST);
    TrialFaults.Fault outage = trial.faults().disconnectBackend();
    pollDuringOutage(interrupted);
    outage.end();
    watched.requireMatch(watched.ids(), "after the backend has returned", trial.recoveryTime(view));
    conditions.endOutage(watched.lastAwaitedSightings());
  }

  /**
   * Finishes the poll that the outage has interrupted, and polls on. Stops after {@link
   * #OUTAGE_POLLS} polls without a cached fault, or when {@link Trial#maxLag} has passed, whichever
   * is first.
   */
  private void pollDuringOutage(HealthView.Poll interrupted) throws RuleEndedException {
    var time = Stopwatch.createStarted();
    requireNoFaultHidden(List.of(interrupted.finish()));
    int countedPolls = 0;
    do {
      var polls = watched.poll();
      requireNoFaultHidden(polls);
      if (mayShowCachedFault(polls)) {
        // Do not count this poll. The driver may hide the fault only after it refreshes its cache.
        WatchedVolumes.pauseBetweenPolls();
      } else {
        countedPolls++;
      }
    } while (countedPolls < OUTAGE_POLLS
        && time.elapsed(NANOSECONDS) < trial.maxLag(view).toNanos());
  }

  /**
   * Returns whether a volume has a fault, and the driver reports known health despite the outage.
   */
  private boolean mayShowCachedFault(List<Map<String, Sighting>> polls) {
    return watched.faultCount() > 0
        && WatchedVolumes.hasAnyState(polls, state -> state != State.UNKNOWN);
  }

  /**
   * Fails the rule if a volume looks gone, looks healthy despite its fault, or has lost a
   * condition.
   */
  private void requireNoFaultHidden(List<Map<String, Sighting>> polls) throws RuleEndedException {
    Optional<String> hidden = watched.describeFirst(polls, this::hidesVolumeOrFault);
    if (hidden.isPresent()) {
      throw failed(
          "during a backend outage, %s. Fail the RPC with a code such as UNAVAILABLE, or report the last known health if there is one"
              .formatted(hidden.get()));
    }
    conditions.checkDuringOutage(polls);
  }

  private boolean hidesVolumeOrFault(String volumeId, State state) {
    return state == State.GONE || (state == State.HEALTHY && watched.hasFault(volumeId));
  }

  private void catchesUpAfterOutages() throws Exception {
    String volumeId = steps.addFirstVolume();
    steps.beginWithAFault();
    steps.repair(volumeId, "after a repair");
    changeDuringOutage("a fault", volumeId, () -> watched.injectFault(volumeId));
    changeDuringOutage("a repair", volumeId, () -> watched.endFault(volumeId));
  }

  /**
   * Changes a volume's health during an outage, and requires that the RPC shows it afterwards. If
   * the injector cannot make the change during an outage, the rule ends as "not enabled".
   */
  private void changeDuringOutage(String description, String volumeId, Change change)
      throws RuleEndedException {
    TrialFaults.Fault outage = trial.faults().disconnectBackend();
    watched.poll(); // This lets the driver notice the outage.
    try {
      change.make();
    } catch (RuleEndedException e) {
      outage.end();
      // Despite the error, the injector may have made the change.
      endUncertainFault(trial.faults().latestFaultOf(volumeId));
      throw notEnabled(
          "needs %s during a backend outage, but %s".formatted(description, e.getMessage()));
    }
    outage.end();
    Optional<String> mismatch =
        watched.awaitOrDescribeMismatch(watched.ids(), trial.recoveryTime(view));
    if (mismatch.isPresent()) {
      throw failed(
          "after %s during a backend outage, %s. Read the current health again when the backend returns"
              .formatted(description, mismatch.get()));
    }
  }

  /**
   * Tries to end a fault that may not exist. Even if the injector fails, the fault counts as over
   * once the driver reports the volume as healthy.
   */
  private void endUncertainFault(TrialFaults.Fault fault) throws RuleEndedException {
    fault.tryToEnd();
    // The wait also gives the next rule a driver that works again.
    Optional<String> mismatch =
        watched.awaitOrDescribeMismatch(watched.ids(), trial.recoveryTime(view));
    if (mismatch.isEmpty()) {
      fault.markAsOver();
    }
  }
}
