package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.conformance.Sighting.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The volumes that a rule polls through one RPC, with the faults that it has injected into them. A
 * <em>mismatch</em> is a volume that does not look faulty although it has a fault, or does not look
 * healthy although it has none.
 */
final class WatchedVolumes {

  /** How many polls in a row must have no mismatch, so that a fault is not reported only once. */
  private static final int STABLE_POLLS = 3;

  private static final long PAUSE_MILLIS = 100;

  private final Trial trial;
  private final HealthView view;
  private final List<String> volumeIds = new ArrayList<>();
  private final Map<String, TrialFaults.Fault> faults = new HashMap<>();
  private final Map<String, Sighting> lastAwaitedSightings = new HashMap<>();

  WatchedVolumes(Trial trial, HealthView view) {
    this.trial = trial;
    this.view = view;
  }

  void add(String volumeId) {
    volumeIds.add(volumeId);
  }

  /** Returns the IDs of the volumes, in the order in which they were added. */
  List<String> ids() {
    return List.copyOf(volumeIds);
  }

  String firstId() {
    return volumeIds.get(0);
  }

  void injectFault(String volumeId) throws RuleEndedException {
    faults.put(volumeId, trial.faults().degrade(view.call(), volumeId));
  }

  void endFault(String volumeId) throws RuleEndedException {
    requireNonNull(faults.remove(volumeId)).end();
  }

  boolean hasFault(String volumeId) {
    return faults.containsKey(volumeId);
  }

  int faultCount() {
    return faults.size();
  }

  /** Returns how each volume looked in the last poll that waited for its health, by volume ID. */
  Map<String, Sighting> lastAwaitedSightings() {
    return Collections.unmodifiableMap(lastAwaitedSightings);
  }

  /** Polls all volumes once, without waiting for anything. */
  List<Map<String, Sighting>> poll() throws RuleEndedException {
    return view.poll(trial, ids());
  }

  /**
   * Polls the given volumes once through any RPC, and returns whether one of them has the state.
   */
  boolean pollForState(State wanted, HealthView rpc, List<String> polledIds)
      throws RuleEndedException {
    return hasAnyState(rpc.poll(trial, polledIds), state -> state == wanted);
  }

  /** Returns whether any volume in any of the polls has a state that satisfies the predicate. */
  static boolean hasAnyState(List<Map<String, Sighting>> polls, Predicate<State> predicate) {
    return polls.stream()
        .flatMap(poll -> poll.values().stream())
        .map(Sighting::state)
        .anyMatch(predicate);
  }

  /**
   * Polls until the given volumes have no mismatch, and fails the rule if time runs out.
   *
   * @param when the start of the failure message, such as "after a repair"
   */
  void requireMatch(List<String> polledIds, String when, Duration limit) throws RuleEndedException {
    Optional<String> mismatch = awaitOrDescribeMismatch(polledIds, limit);
    if (mismatch.isPresent()) {
      throw failed(when + ", " + mismatch.get());
    }
  }

  /**
   * If there are several volumes, polls until each shows its own health. Ends the rule with a
   * warning if time runs out, or fails it if another RPC shows that the injector is not the cause.
   *
   * @param when the start of the warning, such as "after a repair"
   */
  void awaitAllOrWarnOfInterference(String when) throws RuleEndedException {
    if (volumeIds.size() == 1) {
      return;
    }
    Optional<String> mismatch = pollUntilMatch(ids(), trial.maxLag(view));
    if (mismatch.isEmpty()) {
      return;
    }
    Optional<HealthView> other = view.otherControllerView();
    if (other.isPresent() && other.get().isOffered(trial) && keepsContradicting(other.get())) {
      throw failed(
          "%s, %s. The driver mixes up volumes, because %s reports each volume correctly"
              .formatted(when, mismatch.get(), other.get()));
    }
    throw trial.faults().recordInterference(when + ", " + mismatch.get());
  }

  /**
   * Returns whether the other RPC has no mismatch, while this RPC reports the opposite health of a
   * volume. That must last for {@link Trial#maxLag}, because health may change between two calls,
   * and either RPC may show the change late.
   */
  private boolean keepsContradicting(HealthView other) throws RuleEndedException {
    var time = Stopwatch.createStarted();
    int polls = 0;
    while (polls < STABLE_POLLS || time.elapsed(NANOSECONDS) < trial.maxLag(view).toNanos()) {
      boolean isOtherRight = describeFirst(other.poll(trial, ids()), this::isMismatch).isEmpty();
      if (!isOtherRight || !poll().stream().allMatch(this::hasOppositeHealth)) {
        return false;
      }
      polls++;
      pauseBetweenPolls();
    }
    return true;
  }

  /** Returns whether a faulty volume looks healthy, or a healthy volume looks faulty. */
  private boolean hasOppositeHealth(Map<String, Sighting> poll) {
    return describeFirst(
            List.of(poll), (id, state) -> state == (hasFault(id) ? State.HEALTHY : State.FAULTY))
        .isPresent();
  }

  /**
   * Polls until the given volumes have no mismatch. If time runs out, the rest of the run no longer
   * waits for this RPC.
   *
   * @return the mismatch that remains; empty on success
   */
  Optional<String> awaitOrDescribeMismatch(List<String> polledIds, Duration limit)
      throws RuleEndedException {
    Optional<String> mismatch = pollUntilMatch(polledIds, limit);
    if (mismatch.isPresent()) {
      trial.stopWaitingFor(view);
    }
    return mismatch;
  }

  /**
   * Polls the first volume until each of its sightings is as expected.
   *
   * @return the evidence of an unexpected sighting if time runs out; empty on success
   */
  Optional<String> awaitFirst(Predicate<Sighting> isExpected, Duration limit)
      throws RuleEndedException {
    return pollUntilStable(
        List.of(firstId()),
        limit,
        polls ->
            polls.stream()
                .flatMap(poll -> poll.values().stream())
                .filter(isExpected.negate())
                .findFirst()
                .map(Sighting::evidence));
  }

  /** Polls until there is no mismatch. If time runs out, returns the mismatch that remains. */
  private Optional<String> pollUntilMatch(List<String> polledIds, Duration limit)
      throws RuleEndedException {
    return pollUntilStable(polledIds, limit, polls -> describeFirst(polls, this::isMismatch));
  }

  private Optional<String> pollUntilStable(
      List<String> polledIds,
      Duration limit,
      Function<List<Map<String, Sighting>>, Optional<String>> findMismatch)
      throws RuleEndedException {
    var time = Stopwatch.createStarted();
    // Time runs out only with a poll that began after the limit. An earlier poll may be outdated,
    // because this JVM may have paused since its response.
    long pollStartNanos = 0;
    int matchingPolls = 0;
    while (matchingPolls < STABLE_POLLS) {
      var polls = view.poll(trial, polledIds);
      polls.forEach(lastAwaitedSightings::putAll);
      Optional<String> mismatch = findMismatch.apply(polls);
      if (mismatch.isEmpty()) {
        matchingPolls++;
      } else if (pollStartNanos < limit.toNanos()) {
        matchingPolls = 0;
        pauseBetweenPolls();
      } else {
        // A cache holds known health, so it does not explain an RPC that keeps failing.
        if (hasAnyState(polls, state -> state == State.HEALTHY || state == State.FAULTY)) {
          trial.suspectCache();
        }
        return mismatch;
      }
      pollStartNanos = time.elapsed(NANOSECONDS);
    }
    return Optional.empty();
  }

  private boolean isMismatch(String volumeId, State state) {
    return state != (hasFault(volumeId) ? State.FAULTY : State.HEALTHY);
  }

  /** Describes the first sighting whose volume ID and state satisfy the predicate. */
  Optional<String> describeFirst(
      List<Map<String, Sighting>> polls, BiPredicate<String, State> predicate) {
    return polls.stream()
        .flatMap(poll -> poll.entrySet().stream())
        .filter(entry -> predicate.test(entry.getKey(), entry.getValue().state()))
        .findFirst()
        .map(entry -> describe(entry.getKey(), entry.getValue()));
  }

  private String describe(String volumeId, Sighting sighting) {
    return "%s %s, but looks %s: %s"
        .formatted(
            view.call().subject(volumeId),
            hasFault(volumeId) ? "has a fault" : "has no fault",
            sighting.state().name().toLowerCase(Locale.ROOT),
            sighting.evidence());
  }

  static void pauseBetweenPolls() throws RuleEndedException {
    try {
      Thread.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw inconclusive("interrupted");
    }
  }
}
