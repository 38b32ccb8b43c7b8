package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.Rig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** A seeded history on an API server that fails, and whose responses get lost or come late. */
abstract class Simulation<R extends Rig> {
  static final List<VolumeHealthReport> REPORTS =
      List.of(
          HEALTHY,
          HEALTHY,
          SLOW,
          OFFLINE,
          LOST,
          SLOW.plus(OFFLINE),
          degraded("Slow:other message"));

  final List<String> steps = new ArrayList<>();
  final List<Runnable> lateResponses = new ArrayList<>();
  final SplittableRandom random;
  final R rig;

  Simulation(long seed, R rig) {
    random = new SplittableRandom(seed);
    this.rig = rig;
  }

  abstract void step();

  /** Ends the faults, and checks that all is stored and announced, and that writes stop. */
  abstract void checkConvergence();

  abstract void deleteAll();

  abstract boolean isAboutAnObject(String text);

  void checkNothingIsRetained() {
    assertThat(Reachable.strings(rig.controller())).anyMatch(this::isAboutAnObject);
    deleteAll();
    rig.sent.clear();
    rig.run(60);
    assertThat(rig.sent)
        .as("requests for deleted objects")
        .allMatch(sent -> sent.request().path().contains(LEASES));
    assertThat(Reachable.strings(rig.controller())).as("retained").noneMatch(this::isAboutAnObject);
  }

  static void toggle(Set<String> set, String member) {
    if (!set.remove(member)) {
      set.add(member);
    }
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
      lateResponses.add(() -> rig.controller().completed(request, response, rig.now));
      return null;
    }
    return fault == 3 ? new ApiAnswer(0, Map.of(), "connection reset") : response;
  }

  void play() {
    for (int left = random.nextInt(5, 50); left > 0; left--) {
      step();
      rig.run(pick(List.of(0, 0, 1, 1, 3, 40, 100)));
    }
  }

  void run(String step, Runnable action) {
    steps.add(Duration.between(T0, rig.now).toSeconds() + "s " + step);
    action.run();
  }
}
