package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.Rig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * A seeded history on an API server that fails, and whose responses get lost or come late. It also
 * has outages: from the start, for an hour, and for half of the objects.
 */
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

  /** How a peer behaves in an outage. */
  enum Trouble {
    REFUSING,
    SILENT
  }

  final List<String> steps = new ArrayList<>();
  final List<Runnable> lateResponses = new ArrayList<>();
  final SplittableRandom random;
  final R rig;

  Simulation(long seed, R rig) {
    random = new SplittableRandom(seed);
    this.rig = rig;
  }

  abstract void step();

  /** Whether a request is about the half of the objects that a partial outage affects. */
  abstract boolean isOfFailingHalf(ControllerRequest request);

  /** Reports new health for all objects, and returns the check of those in the working half. */
  abstract Runnable reportAll();

  /** Lets the source of health fail for an hour, and checks that nothing is cleared. */
  abstract void sourceIsDownForAnHour();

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
    if (random.nextInt(4) == 0) {
      outage(); // The controller has not had a report or sent a write yet.
    }
    for (int left = random.nextInt(5, 50); left > 0; left--) {
      if (random.nextInt(30) == 0) {
        outage();
      }
      step();
      rig.run(pick(List.of(0, 0, 1, 1, 3, 40, 100)));
    }
  }

  private void outage() {
    Trouble trouble = pick(List.of(Trouble.values()));
    switch (random.nextInt(3)) {
      case 0 -> run("the source is down for an hour", this::sourceIsDownForAnHour);
      case 1 -> run("the API server is " + trouble + " for an hour", () -> apiIsDown(trouble));
      default -> run("the API server is " + trouble + " for half", () -> halfIsDown(trouble));
    }
    rig.network = this::unreliably;
  }

  private void failRequests(Trouble trouble, Predicate<ControllerRequest> isAffected) {
    rig.network =
        request -> {
          if (!isAffected.test(request)) {
            return rig.api.handle(request);
          }
          return trouble == Trouble.SILENT ? null : SimulatedApi.status(503);
        };
  }

  /** Each request is retried with backoff, and the log has a few lines for each kind of request. */
  private void apiIsDown(Trouble trouble) {
    failRequests(trouble, request -> true);
    reportAll();
    int requests = rig.sent.size();
    int warnings = rig.warnings.size();
    rig.run(3600);
    Map<String, Long> attempts =
        rig.sent.stream()
            .skip(requests)
            .filter(sent -> !sent.request().path().contains(LEASES))
            .collect(
                groupingBy(sent -> sent.request().path() + subjectOf(sent.request()), counting()));
    assertThat(attempts.values()).as("attempts " + attempts).allMatch(count -> count <= 50);
    assertThat(rig.warnings.size() - warnings).as("warnings in an hour").isLessThanOrEqualTo(30);
  }

  private void halfIsDown(Trouble trouble) {
    failRequests(trouble, this::isOfFailingHalf);
    rig.isWatching = true;
    rig.deliver();
    Runnable checkWorkingHalf = reportAll();
    rig.run(1200);
    checkWorkingHalf.run();
  }

  /** Returns the name of the object that a request creates an Event for; empty for any other. */
  static String subjectOf(ControllerRequest request) {
    return Response.parse(request.body()).at("/involvedObject/name").asText();
  }

  void run(String step, Runnable action) {
    steps.add(Duration.between(T0, rig.now).toSeconds() + "s " + step);
    action.run();
  }
}
