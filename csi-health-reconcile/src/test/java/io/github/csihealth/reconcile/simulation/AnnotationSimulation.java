package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.model.HealthPlace.STATUS;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static io.github.csihealth.reconcile.simulation.PatchInvariants.FORGED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.FakeWebhook;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A seeded history in which tenants forge, copy and remove health annotations, and policies deny or
 * drop the patches of some. A PVC is <em>blocked</em> if its annotation cannot be patched.
 */
final class AnnotationSimulation {
  /** The PVCs. A namespace comes before the dot. */
  private static final List<String> NAMES = List.of("a.1", "a.2", "b.1", "b.2", "c.1", "c.2");

  /** What a policy may select. No policy selects {@link #NEVER_BLOCKED}. */
  private static final List<String> SCOPES = List.of("a", "b", "a.1", "c.1");

  private static final String NEVER_BLOCKED = "c.2";

  private static final List<VolumeHealthReport> COMPLETE_REPORTS =
      List.of(HEALTHY, HEALTHY, SLOW, OFFLINE, LOST);

  /** Long enough for one probe of the status for each PVC, and for the hourly retry of Healthy. */
  private static final int CATCH_UP_SECONDS = 75 * 60;

  private final ClaimControllerFixture fixture =
      new ClaimControllerFixture(NAMES.toArray(String[]::new));
  private final FakeWebhook denyingPolicy = new FakeWebhook();
  private final FakeWebhook droppingPolicy = new FakeWebhook();
  private final List<String> steps = new ArrayList<>();
  private final SplittableRandom random;
  private final boolean storesHealthy;

  private boolean isFlaky = true;

  AnnotationSimulation(long seed) {
    random = new SplittableRandom(seed);
    storesHealthy = random.nextInt(3) == 0;
    fixture.options.explicitHealth(storesHealthy);
    fixture.api.setGateEnabled(random.nextBoolean());
    fixture.respondWith(this::handle);
    PatchInvariants.checkEachPatchOf(fixture);
    fixture.restart();
  }

  private ApiAnswer handle(ControllerRequest request) {
    if (isFlaky && random.nextInt(5) == 0) {
      if (random.nextBoolean()) {
        fixture.api.handle(request); // Only the response is lost.
      }
      return FakeApiServer.status(pick(List.of(429, 500)));
    }
    if (ClaimControllerFixture.isAnnotationPatch(request)) {
      String name = request.path().replaceFirst(".*/(.*)/status", "$1");
      if (denyingPolicy.selects(name)) {
        return FakeApiServer.status(403);
      }
      if (droppingPolicy.selects(name)) {
        return new ApiAnswer(200, Map.of(), fixture.api.claimJson(name).toString());
      }
    }
    return fixture.api.handle(request);
  }

  /** Returns what has happened so far, for the message of a failure. */
  List<String> steps() {
    return List.copyOf(steps);
  }

  void playAndCheck() {
    for (int left = random.nextInt(5, 40); left > 0; left--) {
      takeRandomStep();
      fixture.runSeconds(pick(List.of(0, 1, 3, 40, 100)));
    }
    isFlaky = false;
    fixture.resumeWatch();
    run("partly unknown reports", this::checkThatAForgeryHidesNoFault);
    run("complete reports", this::checkThatOnlyBlockedWritesFail);
    run("a new fault", this::checkThatNoDenialDelaysAnotherPvc);
    SCOPES.forEach(denyingPolicy::deselect);
    SCOPES.forEach(droppingPolicy::deselect);
    run("faults on all PVCs", this::checkThatTheStatusIsProbedEveryFiveMinutes);
    run("an unseen removal", this::checkThatAResponseWithoutHealthIsFollowedByAPatch);
  }

  private void takeRandomStep() {
    String name = pick(NAMES);
    String scope = pick(SCOPES);
    switch (random.nextInt(14)) { // The 4 values without a case change the health.
      case 0 -> run("restart", fixture::restart);
      case 1 -> run("toggle the watch", fixture::toggleWatch);
      case 2 ->
          run("toggle the gate", () -> fixture.api.setGateEnabled(!fixture.api.isGateEnabled()));
      case 3 -> run("toggle denial of " + scope, () -> denyingPolicy.toggle(scope));
      case 4 -> run("toggle dropping of " + scope, () -> droppingPolicy.toggle(scope));
      case 5 -> run("forge " + name, () -> fixture.annotateByAnotherWriter(name, FORGED));
      case 6 -> run("copy to " + name, () -> fixture.copyAnnotationOfAnotherPvc(name, FORGED));
      case 7 -> run("reset " + name, () -> fixture.annotateByAnotherWriter(name, HEALTHY));
      case 8 -> report(name, UNRECOGNIZED);
      case 9 -> report(name, withFailedCheck(SLOW));
      default -> report(name, pick(COMPLETE_REPORTS));
    }
  }

  /** The fault is visible wherever it can be stored, whatever the annotation says. */
  private void checkThatAForgeryHidesNoFault() {
    VolumeHealthReport found = degraded("Found");
    NAMES.forEach(name -> fixture.report(name, withFailedCheck(found)));
    fixture.runSeconds(CATCH_UP_SECONDS);
    for (String name : NAMES) {
      if (fixture.api.isGateEnabled() || !isBlocked(name)) {
        assertThat(fixture.stored(name).conditions()).as(name).containsAll(found.faults());
      }
    }
  }

  /** A failed removal of the annotation keeps neither a fault nor Healthy out of the status. */
  private void checkThatOnlyBlockedWritesFail() {
    Map<String, VolumeHealthReport> reports = Maps.toMap(NAMES, _ -> pick(COMPLETE_REPORTS));
    Instant reportedAt = fixture.now().truncatedTo(ChronoUnit.SECONDS);
    fixture.controller().report(reports, reportedAt);
    fixture.runSeconds(CATCH_UP_SECONDS);
    long unstored = 0;
    for (String name : NAMES) {
      VolumeHealthReport report = reports.get(name);
      boolean isStored =
          report.isHealthy()
              ? fixture.stored(name).isHealthy()
              : fixture.stored(name).equals(new VolumeHealthStatus(report.faults(), reportedAt));
      unstored += isStored ? 0 : 1;
      if (fixture.api.isGateEnabled()) {
        var inStatus = fixture.api.claim(name).healthIn(STATUS);
        assertThat(inStatus.conditions()).as(name).isEqualTo(report.faults());
        assertThat(inStatus.isReportedHealthy())
            .as("Healthy in " + name)
            .isEqualTo(storesHealthy && report.isHealthy());
      }
      if (!isBlocked(name)) {
        assertThat(isStored).as(name + " stores " + report).isTrue();
        assertThat(fixture.api.addedAnnotations(name).toString()).doesNotContain("Forged");
      }
    }
    assertThat(fixture.controller().snapshot().failingWrites()).isEqualTo(unstored);
  }

  private void checkThatNoDenialDelaysAnotherPvc() {
    fixture.api.disableGate();
    fixture.api.stripHealth(NEVER_BLOCKED);
    NAMES.stream().filter(this::isBlocked).forEach(name -> fixture.report(name, degraded("New")));
    fixture.runSeconds(pick(List.of(5, 60, 400)));

    fixture.report(NEVER_BLOCKED, degraded("New"));
    fixture.runSeconds(3);

    assertThat(fixture.stored(NEVER_BLOCKED).conditions()).isEqualTo(degraded("New").faults());
  }

  private void checkThatTheStatusIsProbedEveryFiveMinutes() {
    NAMES.forEach(fixture.api::stripHealth);
    fixture.restart();
    NAMES.forEach(name -> fixture.report(name, LOST));
    fixture.runSeconds(60);
    fixture.clearSent();

    fixture.runSeconds(30 * 60);

    assertThat(fixture.sent(PATCHES)).hasSizeBetween(5, 6);
  }

  /** The controller removes an annotation, and learns from the response that the status is gone. */
  private void checkThatAResponseWithoutHealthIsFollowedByAPatch() {
    String name = pick(NAMES);
    fixture.api.enableGate();
    fixture.restart();
    fixture.reportAndSettle(name, OFFLINE);
    fixture.annotateByAnotherWriter(name, FORGED);
    fixture.deliver();
    fixture.pauseWatch();
    fixture.api.patch(name, "{'status': {'healthStatus': null}}");

    fixture.runSeconds(3);

    assertThat(fixture.stored(name).conditions()).isEqualTo(OFFLINE.faults());
  }

  private boolean isBlocked(String name) {
    return denyingPolicy.selects(name) || droppingPolicy.selects(name);
  }

  private void report(String name, VolumeHealthReport report) {
    run(name + " is " + report, () -> fixture.report(name, report));
  }

  private void run(String step, Runnable action) {
    steps.add(step);
    action.run();
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
