package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static io.github.csihealth.testkit.conformance.RuleEndedException.notEnabled;
import static io.github.csihealth.testkit.conformance.RuleEndedException.seenOnlyBy;
import static io.github.csihealth.testkit.conformance.RuleEndedException.unseen;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.conformance.HealthView.Sighting;
import io.github.csihealth.testkit.conformance.HealthView.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Polls an RPC as a cluster does, while faults and outages come and go. After each change, every
 * watched volume has to look as it is. An instance serves one trial.
 */
final class ChangeRules {

  private static final String SOURCE = "VolumeHealth.health_statuses, backend_health";

  /** How many polls in a row have to be right, so that a fault is not reported only once. */
  private static final int STABLE_POLLS = 3;

  /** How many polls an outage lasts, since a driver may give up only after several failures. */
  private static final int OUTAGE_POLLS = 12;

  private static final long PAUSE_MILLIS = 100;

  /** Injects or repairs a fault. */
  private interface Change {
    void make() throws RuleEndedException;
  }

  private final Trial trial;
  private final HealthView view;
  private final OutageWarnings outageWarnings;
  private final List<String> volumeIds = new ArrayList<>();
  private final Map<String, TrialFaults.Fault> faults = new HashMap<>();

  private ChangeRules(Trial trial, HealthView view) {
    this.trial = trial;
    this.view = view;
    outageWarnings = new OutageWarnings(view.call());
  }

  /** These rules must come before any other rule calls the RPCs. */
  static List<Rule> ofFirstPolls(List<HealthView> views) {
    return views.stream()
        .map(
            view ->
                view.rule(
                    "reports a fault that precedes its first poll",
                    SOURCE,
                    trial -> new ChangeRules(trial, view).reportsAnEarlierFault()))
        .toList();
  }

  /** The rules about outages come last, because a driver may not recover from one. */
  static List<Rule> of(List<HealthView> views) {
    var rules = new ArrayList<Rule>();
    for (HealthView view : views) {
      rules.add(
          view.rule(
              "follows repeated faults and repairs",
              SOURCE,
              trial -> new ChangeRules(trial, view).followsRepeatedFaults()));
      if (view.call() != HealthCall.STORAGE) {
        rules.add(
            view.rule(
                "keeps the health of two volumes apart",
                SOURCE,
                trial -> new ChangeRules(trial, view).keepsVolumesApart()));
      }
    }
    for (HealthView view : views) {
      rules.add(
          view.rule(
              "hides no fault during a backend outage, and works again after it",
              SOURCE + ", CSI error scheme",
              trial -> new ChangeRules(trial, view).survivesOutages()));
      rules.add(
          view.rule(
              "reports faults and repairs that happened during a backend outage",
              SOURCE,
              trial -> new ChangeRules(trial, view).catchesUpAfterOutages()));
    }
    return rules;
  }

  // The rules

  private void reportsAnEarlierFault() throws Exception {
    String volumeId = addFaultyVolume();
    Optional<String> wrong = await(volumeIds, trial.lag(view));
    if (wrong.isEmpty()) {
      return;
    }
    endFault(volumeId);
    beginWithAFault(); // This ends the rule if the RPC does not see a later fault either.
    throw failed(
        "after a fault that preceded the first poll, %s. The RPC does report a later fault, so do not take the first poll as a healthy baseline"
            .formatted(wrong.get()));
  }

  private void followsRepeatedFaults() throws Exception {
    String volumeId = requireVolume();
    beginWithAFault();
    repair(volumeId, "after a repair");
    degrade(volumeId, "after a second fault");
    repair(volumeId, "after a second repair");
  }

  private void keepsVolumesApart() throws Exception {
    String first = requireVolume();
    String second = requireNeighbor();
    beginWithAFault();
    degrade(second, "after a fault of both volumes");
    endFault(first);
    expectNoInterference("after the repair of only " + first);
    degrade(first, "after a fault of both volumes");
    endFault(second);
    expectNoInterference("after the repair of only " + second);
  }

  private void survivesOutages() throws Exception {
    requireVolume();
    if (view.call() == HealthCall.LIST && !trial.faults().interfere()) {
      // A list can lose any part of its volumes, so as many as possible get a fault.
      requireNeighbor();
      if (trial.givenVolumes().size() != 2) {
        volumeIds.add(view.volume(trial));
      }
    }
    beginWithAFault();
    for (String neighbor : volumeIds.subList(1, volumeIds.size())) {
      degrade(neighbor, "after a fault of " + neighbor);
    }
    if (view.isPerVolume() && trial.givenVolumes().isEmpty() && !trial.faults().interfere()) {
      // Only a new volume is certain to have no last known health that the driver may repeat.
      addFaultyVolume();
    }
    outage();
    for (String volumeId : volumeIds) {
      repair(volumeId, "after a backend outage and a repair");
    }
    outage();
    degrade(volumeIds.get(0), "after a backend outage and a new fault");
    outageWarnings.throwIfAny();
  }

  private void catchesUpAfterOutages() throws Exception {
    String volumeId = requireVolume();
    beginWithAFault();
    repair(volumeId, "after a repair");
    duringOutage("a fault", () -> inject(volumeId));
    duringOutage("a repair", () -> endFault(volumeId));
  }

  // The steps

  private String requireVolume() throws Exception {
    volumeIds.add(view.volume(trial));
    trial.faults().requireInjector();
    return volumeIds.get(0);
  }

  /** Adds a volume that gets its fault before the RPC is called for it. */
  private String addFaultyVolume() throws Exception {
    String volumeId;
    if (view.isPerVolume() && !trial.givenVolumes().isEmpty()) {
      // Preparing an existing volume calls the RPC, to check that the volume is there.
      volumeId = trial.volume();
      inject(volumeId);
      view.prepare(trial, volumeId);
    } else {
      volumeId = view.volume(trial);
      inject(volumeId);
    }
    volumeIds.add(volumeId);
    return volumeId;
  }

  /** Adds a second volume. A setup that passes the other rules without one stays complete. */
  private String requireNeighbor() throws Exception {
    try {
      volumeIds.add(view.volume(trial));
      return volumeIds.get(1);
    } catch (RuleEndedException e) {
      if (trial.givenVolumes().isEmpty() || listRulesLackAVolume()) {
        throw e;
      }
      throw notEnabled("needs a second volume: " + e.getMessage());
    }
  }

  private boolean listRulesLackAVolume() throws RuleEndedException {
    HealthView list = view.list();
    if (!list.isOffered(trial)) {
      return false;
    }
    List<String> given = trial.givenVolumes();
    return given.size() < 2 || looks(State.GONE, list, given.subList(1, 2));
  }

  /** Polls the healthy volumes, and then injects a fault into the first. */
  private void beginWithAFault() throws Exception {
    Optional<String> wrong = await(volumeIds, trial.lag(view));
    if (wrong.isPresent()) {
      throw inconclusive("before any fault, " + wrong.get());
    }
    trial.trustGivenVolumes();
    String first = volumeIds.get(0);
    inject(first);
    wrong = await(List.of(first), trial.lag(view));
    if (wrong.isEmpty()) {
      expectNoInterference("after a fault of only " + first);
      return;
    }
    if (view.mayMissFaults() && looksHealthy() && !seesFaultOfAnotherVolume()) {
      warnIfOtherServiceSeesIt();
      if (view.call() == HealthCall.NODE) { // The node need not see every fault.
        throw unseen();
      }
    }
    throw failed("after healthy polls and then a fault, " + wrong.get());
  }

  private void inject(String volumeId) throws RuleEndedException {
    faults.put(volumeId, trial.faults().degrade(view.call(), volumeId));
  }

  private void endFault(String volumeId) throws RuleEndedException {
    requireNonNull(faults.remove(volumeId)).end();
  }

  private void degrade(String volumeId, String when) throws Exception {
    inject(volumeId);
    if (faults.size() == 1) { // An injector may be unable to hold a second fault.
      expect(List.of(volumeId), when, trial.lag(view));
    }
    expectNoInterference(when);
  }

  private void repair(String volumeId, String when) throws Exception {
    endFault(volumeId);
    expect(List.of(volumeId), when, trial.lag(view));
    expectNoInterference(when);
  }

  /** Disconnects the backend, for a list between two pages, and later reconnects it. */
  private void outage() throws Exception {
    outageWarnings.beginOutage();
    HealthView.Poll interrupted = view.begin(trial, volumeIds, PageSize.SMALLEST);
    TrialFaults.Fault outage = trial.faults().disconnectBackend();
    var time = Stopwatch.createStarted();
    requireHonest(List.of(interrupted.finish()));
    int polls = 0;
    do {
      var sightings = view.poll(trial, volumeIds);
      requireHonest(sightings);
      if (!faults.isEmpty() && find(sightings, (id, state) -> state != State.UNKNOWN).isPresent()) {
        // The response may come from a snapshot, and the lie only with its next refresh.
        pause();
      } else {
        polls++;
      }
    } while (polls < OUTAGE_POLLS && time.elapsed(NANOSECONDS) < trial.lag(view).toNanos());
    outage.end();
    expect(volumeIds, "after the backend has returned", trial.recoveryTime(view));
    outageWarnings.endOutage();
  }

  /** Changes the first volume's health while the backend is unreachable. */
  private void duringOutage(String description, Change change) throws RuleEndedException {
    String volumeId = volumeIds.get(0);
    TrialFaults.Fault earlier = faults.get(volumeId);
    TrialFaults.Fault outage = trial.faults().disconnectBackend();
    view.poll(trial, volumeIds); // This lets the driver notice the outage.
    try {
      change.make();
    } catch (RuleEndedException e) {
      outage.end();
      endUncertainFault(earlier != null ? earlier : trial.faults().track(view.call(), volumeId));
      throw notEnabled(
          "needs %s during a backend outage, but %s".formatted(description, e.getMessage()));
    }
    outage.end();
    Optional<String> wrong = await(volumeIds, trial.recoveryTime(view));
    if (wrong.isPresent()) {
      throw failed(
          "after %s during a backend outage, %s. Read the current health again when the backend returns"
              .formatted(description, wrong.get()));
    }
  }

  /** After a failed change, only the driver can tell whether the fault exists. */
  private void endUncertainFault(TrialFaults.Fault fault) throws RuleEndedException {
    fault.tryToEnd();
    // The wait also gives the next rule a driver that works again.
    if (await(volumeIds, trial.recoveryTime(view)).isEmpty()) {
      fault.markAsOver();
    }
  }

  // The checks

  private void requireHonest(List<Map<String, Sighting>> polls) throws RuleEndedException {
    outageWarnings.recordDuringOutage(polls);
    Optional<String> lie =
        find(
            polls,
            (id, state) ->
                state == State.GONE || (state == State.HEALTHY && faults.containsKey(id)));
    if (lie.isPresent()) {
      throw failed(
          "during a backend outage, %s. Fail the RPC with a code such as UNAVAILABLE, or report the last known health if there is one"
              .formatted(lie.get()));
    }
  }

  private void expect(List<String> polled, String when, Duration limit) throws RuleEndedException {
    Optional<String> wrong = await(polled, limit);
    if (wrong.isPresent()) {
      throw failed(when + ", " + wrong.get());
    }
  }

  /** Ends the rule with a warning unless each of several volumes has its own health. */
  private void expectNoInterference(String when) throws RuleEndedException {
    if (volumeIds.size() == 1) {
      return;
    }
    Optional<String> wrong = pollUntilRight(volumeIds, trial.lag(view));
    if (wrong.isPresent()) {
      throw trial.faults().recordInterference(when + ", " + wrong.get());
    }
  }

  /** Waits for a change that the RPC must show. If it does not, later rules no longer wait. */
  private Optional<String> await(List<String> polled, Duration limit) throws RuleEndedException {
    Optional<String> wrong = pollUntilRight(polled, limit);
    if (wrong.isPresent()) {
      trial.stopWaitingFor(view);
    }
    return wrong;
  }

  /** Polls until the volumes look as they are. If time runs out, it returns what is still wrong. */
  private Optional<String> pollUntilRight(List<String> polled, Duration limit)
      throws RuleEndedException {
    var time = Stopwatch.createStarted();
    // A poll that began in time is not the last, because this JVM may have paused since its
    // response.
    long pollStartNanos = 0;
    int rightPolls = 0;
    while (rightPolls < STABLE_POLLS) {
      var sightings = view.poll(trial, polled);
      outageWarnings.recordWhileConnected(sightings);
      Optional<String> wrong = find(sightings, (id, state) -> state != actual(id));
      if (wrong.isEmpty()) {
        rightPolls++;
      } else if (pollStartNanos < limit.toNanos()) {
        rightPolls = 0;
        pause();
      } else {
        return wrong;
      }
      pollStartNanos = time.elapsed(NANOSECONDS);
    }
    return Optional.empty();
  }

  private State actual(String volumeId) {
    return faults.containsKey(volumeId) ? State.FAULTY : State.HEALTHY;
  }

  /** Describes the first sighting whose volume ID and state match. */
  private Optional<String> find(
      List<Map<String, Sighting>> polls, BiPredicate<String, State> matches) {
    return polls.stream()
        .flatMap(poll -> poll.entrySet().stream())
        .filter(entry -> matches.test(entry.getKey(), entry.getValue().state()))
        .findFirst()
        .map(entry -> describe(entry.getKey(), entry.getValue()));
  }

  private String describe(String volumeId, Sighting sighting) {
    return "%s %s, but looks %s: %s"
        .formatted(
            view.call().subject(volumeId),
            faults.containsKey(volumeId) ? "has a fault" : "has no fault",
            sighting.state().name().toLowerCase(Locale.ROOT),
            sighting.evidence());
  }

  private static void pause() throws RuleEndedException {
    try {
      Thread.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw inconclusive("interrupted");
    }
  }

  // An RPC that does not report the fault

  private boolean looksHealthy() throws RuleEndedException {
    return find(view.poll(trial, volumeIds), (id, state) -> state != State.HEALTHY).isEmpty();
  }

  /**
   * Returns whether the RPC reacts to the fault of a volume that it has not been polled for. If it
   * does, it can see this kind of fault, and has no excuse for missing the first one.
   */
  private boolean seesFaultOfAnotherVolume() throws Exception {
    String volumeId;
    try {
      // For an existing volume, the view would call the RPC to check that the volume is there.
      volumeId = trial.isGiven(volumeIds.get(0)) ? trial.volume() : view.volume(trial);
    } catch (RuleEndedException noVolume) {
      return false;
    }
    inject(volumeId);
    volumeIds.add(volumeId);
    return looks(State.FAULTY, view, volumeIds);
  }

  /** Ends the rule with a warning if the other service reports the fault. */
  private void warnIfOtherServiceSeesIt() throws Exception {
    String volumeId = volumeIds.get(0);
    for (HealthView other : view.ofOtherService()) {
      if (!other.isOffered(trial)) {
        continue;
      }
      if (other.call() == HealthCall.NODE) {
        trial.publish(volumeId);
      }
      if (looks(State.FAULTY, other, List.of(volumeId))) {
        throw seenOnlyBy(other);
      }
    }
  }

  private boolean looks(State wanted, HealthView rpc, List<String> polled)
      throws RuleEndedException {
    return find(rpc.poll(trial, polled), (id, state) -> state == wanted).isPresent();
  }
}
