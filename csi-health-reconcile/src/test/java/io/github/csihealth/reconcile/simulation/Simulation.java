package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A seeded history on an API server that fails, and whose responses get lost or come late. It also
 * has outages: from the start, for an hour, and for half of the objects. Each history ends with
 * {@link MixedFailures}.
 */
abstract class Simulation<R extends ControllerFixture> {
  static final List<VolumeHealthReport> REPORTS =
      List.of(
          HEALTHY,
          HEALTHY,
          SLOW,
          OFFLINE,
          LOST,
          SLOW.plus(OFFLINE),
          degraded("Slow:other message"));

  /**
   * A loose limit. The backoff allows about 20 attempts in an hour, but the attempts to create
   * different Events of one volume are counted together.
   */
  private static final int MAX_ATTEMPTS_IN_AN_HOUR = 50;

  /** A loose limit: a throttled kind of problem gets six lines in an hour. */
  private static final int MAX_WARNINGS_IN_AN_HOUR = 30;

  private static final int NO_RESPONSE = 0;

  /** How the API server behaves in an outage: it responds with 503, or not at all. */
  enum Trouble {
    REFUSING,
    SILENT
  }

  private enum Fate {
    ERROR,
    LATE_RESPONSE,
    LOST_RESPONSE,
    SUCCESS
  }

  /** Four of ten requests fail. */
  private static final List<Fate> FATES =
      Stream.concat(
              Stream.of(Fate.ERROR, Fate.ERROR, Fate.LATE_RESPONSE, Fate.LOST_RESPONSE),
              Collections.nCopies(6, Fate.SUCCESS).stream())
          .toList();

  private final List<String> steps = new ArrayList<>();

  /** Each delivers a response that was held back. */
  private final List<Runnable> lateResponses = new ArrayList<>();

  final SplittableRandom random;
  final R fixture;

  Simulation(long seed, R fixture) {
    random = new SplittableRandom(seed);
    this.fixture = fixture;
  }

  abstract void takeRandomStep();

  /** Whether a request is about the half of the objects that a partial outage affects. */
  abstract boolean isOfFailingHalf(ControllerRequest request);

  /**
   * Reports new health for all objects. Returns assertions about those outside the failing half, to
   * be run once the controller has had time.
   */
  abstract Runnable reportAll();

  /** Lets the source of health fail for an hour, and checks that nothing is cleared. */
  abstract void sourceIsDownForAnHour();

  /** Ends the faults, and checks that all is stored and announced, and that writes stop. */
  abstract void checkConvergence();

  /** Removes whatever else keeps health from being stored, and returns the monitored volumes. */
  abstract List<SimulatedVolume> unblockAllVolumes();

  abstract void restart();

  abstract void deleteAll();

  /** Whether a string in the controller's memory belongs to an object, as its name or UID does. */
  abstract boolean isAboutAnObject(String text);

  void checkMixedFailures() {
    var mixed = new MixedFailures(fixture, random, unblockAllVolumes());
    logAndRun("mixed failures: " + mixed, () -> mixed.playAndCheck(this::restart));
  }

  void checkNothingIsRetained() {
    assertThat(Reachable.strings(fixture.controller()))
        .as("the search finds the objects before their deletion")
        .anyMatch(this::isAboutAnObject);
    deleteAll();
    fixture.clearSent();
    fixture.runSeconds(60);
    assertThat(fixture.sent())
        .as("requests for deleted objects")
        .allMatch(sent -> sent.request().path().contains(LEASES));
    assertThat(Reachable.strings(fixture.controller()))
        .as("retained")
        .noneMatch(this::isAboutAnObject);
  }

  /** Returns what has happened so far, for the message of a failure. */
  List<String> steps() {
    return List.copyOf(steps);
  }

  /** Adds the randomly chosen settings to the {@link #steps()}. */
  void logSettings(String settings) {
    steps.add(settings);
  }

  /** Delivers each response that was ever held back, even if it has been delivered before. */
  void deliverLateResponses() {
    lateResponses.forEach(Runnable::run);
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /**
   * Handles a request with a random fate. Returns null if the response comes late. The subclass
   * installs this as the network at the start, and each outage ends by restoring it.
   */
  ApiAnswer unreliably(ControllerRequest request) {
    return switch (pick(FATES)) {
      case ERROR -> FakeApiServer.status(pick(errorsFor(request)));
      case LATE_RESPONSE -> {
        ApiAnswer response = fixture.api.handle(request);
        lateResponses.add(() -> fixture.controller().completed(request, response, fixture.now()));
        yield null;
      }
      case LOST_RESPONSE -> {
        fixture.api.handle(request);
        yield new ApiAnswer(NO_RESPONSE, Map.of(), "connection reset");
      }
      case SUCCESS -> fixture.api.handle(request);
    };
  }

  /** The 200 is an error too, because its body is not the object. */
  private static List<Integer> errorsFor(ControllerRequest request) {
    // A GET is never rejected. Without the list of Events, a restarted controller could not know
    // that a Warning still needs its recovery.
    return request.method().equals("GET")
        ? List.of(429, 500)
        : List.of(200, 401, 403, 404, 409, 422, 429, 500);
  }

  /** Takes random steps. One history in 4 begins with an outage, and so does one step in 30. */
  void play() {
    if (random.nextInt(4) == 0) {
      outage(); // The controller has not had a report or sent a write yet.
    }
    for (int left = random.nextInt(5, 50); left > 0; left--) {
      if (random.nextInt(30) == 0) {
        outage();
      }
      takeRandomStep();
      fixture.runSeconds(pick(List.of(0, 0, 1, 1, 3, 40, 100)));
    }
  }

  private void outage() {
    Trouble trouble = pick(List.of(Trouble.values()));
    switch (random.nextInt(3)) {
      case 0 -> logAndRun("the source is down for an hour", this::sourceIsDownForAnHour);
      case 1 ->
          logAndRun(
              "the API server is " + trouble + " for an hour", () -> checkOutageOfAnHour(trouble));
      default ->
          logAndRun("the API server is " + trouble + " for half", () -> checkOutageOfHalf(trouble));
    }
    fixture.respondWith(this::unreliably);
  }

  private void failRequests(Trouble trouble, Predicate<ControllerRequest> isAffected) {
    fixture.respondWith(request -> {
      if (!isAffected.test(request)) {
        return fixture.api.handle(request);
      }
      return trouble == Trouble.SILENT ? null : FakeApiServer.status(503);
    });
  }

  /** Each request is retried with backoff, and the log has a few lines for each kind of request. */
  private void checkOutageOfAnHour(Trouble trouble) {
    failRequests(trouble, request -> true);
    reportAll();
    int requestsBefore = fixture.sent().size();
    int warningsBefore = fixture.warnings().size();
    fixture.runSeconds(3600);
    Map<String, Long> attempts =
        fixture.sent().stream()
            .skip(requestsBefore)
            .filter(sent -> !sent.request().path().contains(LEASES))
            .collect(groupingBy(sent -> targetOf(sent.request()), counting()));
    assertThat(attempts.values())
        .as("attempts " + attempts)
        .allMatch(count -> count <= MAX_ATTEMPTS_IN_AN_HOUR);
    assertThat(fixture.warnings().size() - warningsBefore)
        .as("warnings in an hour")
        .isLessThanOrEqualTo(MAX_WARNINGS_IN_AN_HOUR);
  }

  private void checkOutageOfHalf(Trouble trouble) {
    failRequests(trouble, this::isOfFailingHalf);
    fixture.resumeWatch();
    fixture.deliver();
    Runnable checkWorkingHalf = reportAll();
    fixture.runSeconds(20 * 60);
    checkWorkingHalf.run();
  }

  /**
   * Returns a key under which attempts are counted. The Events of each volume have their own key,
   * because each volume has its own backoff.
   */
  private static String targetOf(ControllerRequest request) {
    String volume = Response.parse(request.body()).at("/involvedObject/fieldPath").asText();
    return request.path() + subjectOf(request) + volume;
  }

  /** Returns the name of the object that a request creates an Event for; empty for any other. */
  static String subjectOf(ControllerRequest request) {
    return Response.parse(request.body()).at("/involvedObject/name").asText();
  }

  void logAndRun(String step, Runnable action) {
    steps.add(Duration.between(T0, fixture.now()).toSeconds() + "s " + step);
    action.run();
  }
}
