package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.Conditions.UNKNOWN;
import static io.github.csihealth.reconcile.Conditions.degraded;
import static io.github.csihealth.reconcile.ControllerRig.LOST;
import static io.github.csihealth.reconcile.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.ControllerRig.T0;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Joiner;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * Seeded histories of driver faults, API errors, lost and late responses, stale informers and
 * restarts.
 */
class ControllerSimulationTest {
  private static final List<String> NAMES = List.of("a", "b", "c");
  private static final List<VolumeHealthReport> REPORTS =
      List.of(
          HEALTHY,
          HEALTHY,
          SLOW,
          OFFLINE,
          LOST,
          SLOW.plus(OFFLINE),
          degraded("Slow:other message"));

  @Test
  void onceFaultsStopEverythingEqualsTheDriversTruthAndWritesStop() {
    long first = Long.getLong("csihealth.seed", 0);
    for (long seed = first; seed < first + Long.getLong("csihealth.histories", 100); seed++) {
      var history = new History(seed);
      try {
        history.play();
        history.checkConvergence();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "-Dcsihealth.seed=" + seed + " " + history.steps + e.getMessage(), e);
      }
    }
  }

  @Test
  void theSameInputGivesTheSameRequests() {
    for (int seed = 0; seed < 20; seed++) {
      assertThat(requests(seed)).isNotEmpty().isEqualTo(requests(seed));
    }
  }

  private static List<String> requests(int seed) {
    var history = new History(seed);
    history.play();
    return history.rig.sent.stream().map(sent -> sent + sent.request().body()).toList();
  }

  private static final class History {
    final List<String> steps = new ArrayList<>();
    final ControllerRig rig = new ControllerRig(NAMES.toArray(String[]::new));
    final Map<String, VolumeHealthReport> truth = new TreeMap<>();
    final List<Runnable> lateResponses = new ArrayList<>();
    final SplittableRandom random;
    final boolean annotates;
    final boolean lists;

    History(long seed) {
      random = new SplittableRandom(seed);
      annotates = random.nextBoolean();
      lists = random.nextBoolean();
      rig.api.gateEnabled = random.nextBoolean();
      rig.options
          .annotations(annotates)
          .explicitHealth(random.nextInt(4) == 0)
          .rateLimit(pick(List.of(0.2, 5.0)), 1)
          .heartbeat("storage", Duration.ofMinutes(5));
      steps.add("annotations " + annotates + ", lists " + lists + ", gate " + rig.api.gateEnabled);
      NAMES.forEach(name -> truth.put(name, HEALTHY));
      rig.network = this::unreliably;
      rig.restart();
    }

    <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    ApiAnswer unreliably(ControllerRequest request) {
      int fault = random.nextInt(10);
      if (fault < 2) {
        // Listing Events stays permitted: without it, a recovery during a restart cannot be known.
        return SimulatedApi.status(
            pick(
                request.method().equals("GET")
                    ? List.of(429, 500)
                    : List.of(200, 401, 403, 404, 409, 422, 429, 500)));
      }
      ApiAnswer response = rig.api.handle(request);
      if (fault == 2) {
        lateResponses.add(() -> rig.controller.completed(request, response, rig.now));
        return null;
      }
      return fault == 3 ? ApiAnswer.none("connection reset") : response;
    }

    void play() {
      for (int left = random.nextInt(5, 50); left > 0; left--) {
        step(pick(NAMES));
        rig.run(pick(List.of(0, 0, 1, 1, 3, 40, 100)));
      }
    }

    void step(String name) {
      switch (random.nextInt(16)) {
        case 0 -> run("restart", rig::restart);
        case 1 -> run("toggle the watch", () -> rig.isWatching = !rig.isWatching);
        case 2 ->
            run(
                "one watch event",
                () -> Optional.ofNullable(rig.api.watch.poll()).ifPresent(rig.controller::observe));
        case 3 -> run("strip " + name, () -> rig.api.stripHealth(name));
        case 4 -> run("recreate " + name, () -> rig.create(name));
        case 5 -> run("delete Events", rig.api.events::clear);
        case 6 -> run("late responses", () -> lateResponses.forEach(Runnable::run));
        case 7 -> run("failed poll", () -> poll(volume -> random.nextInt(4) == 0));
        case 8 -> run("unknown " + name, () -> rig.report(name, UNKNOWN));
        case 9 -> run("toggle the gate", () -> rig.api.gateEnabled = !rig.api.gateEnabled);
        default -> {
          truth.put(name, pick(REPORTS));
          run(name + " is " + truth.get(name), () -> poll(volume -> random.nextInt(5) > 0));
        }
      }
    }

    void run(String step, Runnable action) {
      steps.add(Duration.between(T0, rig.now).toSeconds() + "s " + step);
      action.run();
    }

    void poll(Predicate<String> responds) {
      List<String> checked = NAMES.stream().filter(responds).toList();
      List<String> asked = lists ? rig.controller.unhealthyVolumes() : rig.controller.volumes();
      rig.controller.report(
          Maps.filterKeys(
              truth,
              name ->
                  checked.contains(name)
                      && (asked.contains(name) || (lists && !truth.get(name).isHealthy()))),
          rig.now);
      rig.controller.confirm(checked::contains, rig.now);
    }

    void pollFor(int minutes) {
      for (int minute = 0; minute < minutes; minute += 5) {
        poll(volume -> true);
        rig.run(300);
      }
    }

    void checkConvergence() {
      rig.heal();
      rig.isWatching = true;
      pollFor(20);
      // Before wrong Events can expire. A deleted one returns only with the next renewal.
      NAMES.forEach(this::checkLastEvent);
      NAMES.stream()
          .filter(name -> rig.freshness(name) == Freshness.FRESH)
          .forEach(
              name ->
                  assertThat(
                          HealthChange.between(
                              rig.stored(name).conditions(), truth.get(name).conditions()))
                      .as("fresh " + name)
                      .isIn(HealthChange.NONE, HealthChange.MESSAGES));
      pollFor(65); // A rejected write to an unchanged PVC is retried after an hour.
      NAMES.forEach(this::check);
      ControllerSnapshot snapshot = rig.controller.snapshot();
      assertThat(
              List.of(snapshot.pendingWrites(), snapshot.failingWrites(), snapshot.pendingEvents()))
          .as("backlog")
          .containsOnly(0L);

      String before = rig.api.claims.toString();
      rig.sent.clear();
      pollFor(10);
      assertThat(rig.api.claims).hasToString(before);
      assertThat(rig.sent(PATCHES))
          .as("only probes of a disabled feature gate")
          .hasSizeLessThanOrEqualTo(rig.api.gateEnabled ? 0 : 3);
    }

    void check(String name) {
      var expected = truth.get(name).conditions();
      boolean isStorable =
          rig.api.gateEnabled
              || annotates
              || expected.isEmpty()
              || rig.api.claim(name).place() == HealthPlace.STATUS;
      assertThat(rig.stored(name).conditions())
          .as("stored " + name)
          .isEqualTo(isStorable ? expected : List.of());
      assertThat(rig.freshness(name))
          .as("freshness " + name)
          .isEqualTo(isStorable ? Freshness.FRESH : Freshness.STALE);
      assertThat(
              rig.controller
                  .snapshot()
                  .unhealthyClaims()
                  .getOrDefault("shop/" + name, VolumeHealthStatus.ABSENT)
                  .conditions())
          .as("metric " + name)
          .isEqualTo(expected);
      assertThat(expected.isEmpty() || !rig.events(name).isEmpty())
          .as("an Event of " + name)
          .isTrue();
      checkLastEvent(name);
    }

    void checkLastEvent(String name) {
      var expected = truth.get(name).conditions();
      Streams.findLast(rig.api.eventsOf(name).stream())
          .ifPresent(
              last ->
                  assertThat(last.path("message").asText())
                      .as("last Event " + name)
                      .isEqualTo(
                          "The driver reports "
                              + (expected.isEmpty()
                                  ? "no condition"
                                  : Joiner.on(", ").join(expected))));
    }
  }
}
