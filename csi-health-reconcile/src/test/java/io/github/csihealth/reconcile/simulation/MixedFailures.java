package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LONGEST_BACKOFF_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.simulation.FlakyServer.Attempt;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The part of a history in which volumes flap on a {@link FlakyServer}. It begins with healthy
 * volumes and a new controller. The volumes flap, then keep their health for a while, and then the
 * server heals. The check of one volume may stay unknown all the time.
 */
final class MixedFailures {
  /** From best to worst. */
  private static final List<VolumeHealthReport> STATES = List.of(HEALTHY, SLOW, OFFLINE, LOST);

  private static final int POLL_SECONDS = 15;

  /** The backoff, a request that is about to time out, and a minute for the lowest rate limit. */
  private static final int CATCH_UP_SECONDS = LONGEST_BACKOFF_SECONDS + 30 + 60;

  /** The attempts that the last transition before a quiet period may cause without a backoff. */
  private static final int EARLY_ATTEMPTS = 4;

  private final ControllerFixture fixture;
  private final SplittableRandom random;
  private final List<SimulatedVolume> volumes;
  private final FlakyServer server;
  private final Map<SimulatedVolume, VolumeHealthReport> current = new LinkedHashMap<>();
  private final Map<SimulatedVolume, VolumeHealthReport> worst = new HashMap<>();

  /** The volume of each Event, by the Event's name. An update of an Event has only that name. */
  private final Map<String, String> volumeByEventName = new HashMap<>();

  MixedFailures(ControllerFixture fixture, SplittableRandom random, List<SimulatedVolume> volumes) {
    this.fixture = fixture;
    this.random = random;
    this.volumes = volumes;
    server = new FlakyServer(fixture, random);
    volumes.forEach(volume -> current.put(volume, HEALTHY));
  }

  void playAndCheck(Runnable restart) {
    pollForSeconds(CATCH_UP_SECONDS);
    restart.run();
    fixture.api.events().all().forEach(this::learnName);
    int earlierWarnings = fixture.warnings().size();
    if (!volumes.isEmpty() && random.nextBoolean()) {
      current.put(volumes.get(0), UNRECOGNIZED);
    }
    List<SimulatedVolume> flapping =
        volumes.stream().filter(volume -> current.get(volume).equals(HEALTHY)).toList();

    fixture.respondWith(server::handle);
    flap(flapping);
    Instant quietSince = fixture.now();
    pollForSeconds(pick(List.of(0, 900, 1800)));
    assertBackoffSince(quietSince);

    server.heal();
    pollForSeconds(CATCH_UP_SECONDS);
    List<String> log = fixture.warnings().subList(earlierWarnings, fixture.warnings().size());
    for (SimulatedVolume volume : flapping) {
      assertStoredUnlessRejected(volume);
      List<String> events = storedEventsOf(volume);
      assertWorstIsAnnouncedOrLogged(volume, events, log);
      assertLastEventIsCurrent(volume, events);
    }
  }

  private void flap(List<SimulatedVolume> flapping) {
    for (int left = random.nextInt(1, 12); left > 0; left--) {
      for (SimulatedVolume volume : flapping) {
        VolumeHealthReport next = random.nextBoolean() ? HEALTHY : pick(STATES);
        current.put(volume, next);
        worst.merge(volume, next, (a, b) -> STATES.indexOf(a) > STATES.indexOf(b) ? a : b);
      }
      poll();
      fixture.runSeconds(pick(List.of(0, 1, 3, 10, 60, 300)));
    }
  }

  private void poll() {
    current.forEach((volume, report) -> volume.reporter().accept(report));
  }

  private void pollForSeconds(int seconds) {
    for (int second = 0; second < seconds; second += POLL_SECONDS) {
      poll();
      fixture.runSeconds(POLL_SECONDS);
    }
  }

  /** Checks each series of failures in a row, of an object's patches or of a volume's Events. */
  private void assertBackoffSince(Instant start) {
    var failuresByTarget = new HashMap<String, List<Instant>>();
    for (Attempt attempt : server.attempts()) {
      String target = attempt.isAboutAnEvent() ? volumeOfEvent(attempt) : attempt.request().path();
      if (attempt.time().isBefore(start) || isRejectedEventUpdate(attempt)) {
        continue;
      }
      if (!attempt.hasFailed()) {
        failuresByTarget.remove(target);
        continue;
      }
      List<Instant> failures = failuresByTarget.computeIfAbsent(target, key -> new ArrayList<>());
      failures.add(attempt.time());
      // Each volume in the status of a pod has a backoff of its own.
      int backoffs = target.matches(".*/pods/.*/status") ? 2 : 1;
      int allowed = attemptsWithin(Duration.between(failures.get(0), attempt.time()));
      assertThat(failures)
          .as("failures in a row of " + target)
          .hasSizeLessThanOrEqualTo(backoffs * allowed + EARLY_ATTEMPTS);
    }
  }

  /** Such an update is followed at once by the creation of another Event. */
  private static boolean isRejectedEventUpdate(Attempt attempt) {
    return attempt.request().path().contains("/events/")
        && Set.of(400, 403, 404, 422).contains(attempt.status());
  }

  /** How many attempts a backoff of 1, 2, 4 and up to 256 seconds allows in this time. */
  private static int attemptsWithin(Duration time) {
    int attempts = 0;
    for (long second = 0; second <= time.toSeconds(); attempts++) {
      second += 1L << Math.min(attempts, 8);
    }
    return attempts;
  }

  private void assertStoredUnlessRejected(SimulatedVolume volume) {
    if (!wasCurrentPatchRejected(volume)) {
      assertThat(volume.stored().get())
          .as("stored " + volume)
          .isEqualTo(current.get(volume).faults());
    }
  }

  /** Whether the last patch of a PVC had its current health, and the API server rejected it. */
  private boolean wasCurrentPatchRejected(SimulatedVolume volume) {
    String path = ".*" + ControllerFixture.PATCHES + volume.object() + "(/status)?";
    List<Attempt> patches =
        server.attempts().stream().filter(each -> each.request().path().matches(path)).toList();
    if (patches.isEmpty()) {
      return false;
    }
    Attempt last = Iterables.getLast(patches);
    var reasons = new HashSet<>(Response.parse(last.request().body()).findValuesAsText("reason"));
    current.get(volume).faults().forEach(condition -> reasons.add(condition.reason()));
    boolean hasCurrentHealth =
        reasons.size() == current.get(volume).faults().size()
            && reasons.stream().allMatch(last.request().body()::contains);
    return hasCurrentHealth && (last.status() == 400 || last.status() == 422);
  }

  private void assertWorstIsAnnouncedOrLogged(
      SimulatedVolume volume, List<String> events, List<String> log) {
    if (worst.get(volume).isHealthy()) {
      return;
    }
    String message = messageOf(volume, worst.get(volume));
    boolean isLossLogged =
        log.stream()
            .filter(line -> line.startsWith("giving up") && line.contains(message))
            .anyMatch(line -> line.contains("/" + volume.object() + " "));
    // Throttling says nothing about an Event, so it is no reason to give one up.
    if (!isLossLogged || server.onlyThrottles()) {
      assertThat(events).as("the worst transition of " + volume).contains(message);
    }
  }

  private void assertLastEventIsCurrent(SimulatedVolume volume, List<String> events) {
    String healthy = messageOf(volume, HEALTHY);
    assertThat(Iterables.getLast(events, /* defaultValue= */ healthy))
        .as("last Event of " + volume)
        .isEqualTo(messageOf(volume, current.get(volume)));
  }

  private static String messageOf(SimulatedVolume volume, VolumeHealthReport report) {
    Object health = report.isHealthy() ? "no condition" : report.faults().get(0);
    return volume.messagePrefix() + " " + health;
  }

  /** Returns the message of each creation and update that was stored, even if it has expired. */
  private List<String> storedEventsOf(SimulatedVolume volume) {
    return server.attempts().stream()
        .filter(each -> each.isAboutAnEvent() && each.isStored())
        .filter(each -> volumeOfEvent(each).equals(volume.toString()))
        .map(each -> Response.parse(each.request().body()).path("message").asText())
        .toList();
  }

  /** Call this for the attempts in order, so that an Event's creation comes before its updates. */
  private String volumeOfEvent(Attempt attempt) {
    if (attempt.request().method().equals("POST")) {
      return learnName(Response.parse(attempt.request().body()));
    }
    String name = attempt.request().path().replaceFirst(".*/", "");
    return volumeByEventName.getOrDefault(name, name);
  }

  private String learnName(JsonNode event) {
    String volume =
        event.at("/involvedObject/name").asText() + event.at("/involvedObject/fieldPath").asText();
    volumeByEventName.put(event.at("/metadata/name").asText(), volume);
    return volume;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public String toString() {
    return server.toString();
  }
}
