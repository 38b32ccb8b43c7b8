package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A history of driver faults, failing checks, admission webhooks, selector changes, stale informers
 * and restarts.
 */
final class ClaimSimulation extends Simulation<ClaimControllerFixture> {
  /** The PVCs. A namespace comes before the dot; the others are in shop. */
  private static final List<String> NAMES = List.of("a", "b", "c", "bank.d", "lab.e");

  private static final List<String> OUTSIDE_SHOP = List.of("bank.d", "lab.e");

  /** The PVCs and namespaces that a webhook may select. */
  private static final List<String> ADMISSION_SCOPES = List.of("a", "b", "shop", "bank", "lab");

  /** What the driver reports, by PVC name. */
  private final Map<String, VolumeHealthReport> truth = new TreeMap<>();

  /** When each volume last had a report, since its PVC last left or entered the selector. */
  private final Map<String, Instant> reportedAt = new TreeMap<>();

  /** Whether the driver lists its unhealthy volumes. Otherwise each volume is polled. */
  private final boolean listsUnhealthy;

  private final ClaimInvariants invariants;

  private Instant eventsDeletedAt = Instant.EPOCH;

  private boolean hasPolledSinceRestart;

  ClaimSimulation(long seed) {
    super(seed, new ClaimControllerFixture(NAMES.toArray(String[]::new)));
    boolean annotates = random.nextBoolean();
    invariants = new ClaimInvariants(fixture, truth, annotates);
    listsUnhealthy = random.nextBoolean();
    fixture.api.setGateEnabled(random.nextBoolean());
    fixture
        .options
        .annotations(annotates)
        .explicitHealth(random.nextInt(4) == 0)
        .rateLimit(/* qps= */ pick(List.of(0.2, 5.0)), /* burst= */ 1)
        .heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    logSettings(
        "annotations "
            + annotates
            + ", lists "
            + listsUnhealthy
            + ", gate "
            + fixture.api.isGateEnabled());
    NAMES.forEach(name -> truth.put(name, HEALTHY));
    fixture.respondWith(this::unreliably);
    PatchInvariants.checkEachPatchOf(fixture);
    fixture.restart();
  }

  @Override
  boolean isOfFailingHalf(ControllerRequest request) {
    return request.path().contains("/shop/");
  }

  /**
   * The failing half is shop, so this returns a check of the other PVCs. It looks only at their
   * Events, because a webhook or the feature gate may keep their health from being stored.
   */
  @Override
  Runnable reportAll() {
    NAMES.forEach(name -> truth.put(name, pick(REPORTS)));
    // A deleted Event returns only with the next renewal, which may be 25 minutes later.
    boolean mayLackEvents = eventsDeletedAt.plus(Duration.ofMinutes(25)).isAfter(fixture.now());
    poll(/* responds= */ volume -> true);
    return () -> {
      for (String name : OUTSIDE_SHOP) {
        if (!fixture.isSelected(name)) {
          continue;
        }
        invariants.assertLastEventIsCurrent(name);
        if (!mayLackEvents) {
          invariants.assertHasAnEventIfUnhealthy(name);
        }
      }
    };
  }

  @Override
  void sourceIsDownForAnHour() {
    fixture.deliver();
    showAnnotationsInSnapshot();
    var before = Maps.toMap(NAMES, fixture::healthInSnapshot);
    for (int minute = 0; minute < 60; minute += 5) {
      poll(/* responds= */ volume -> false);
      fixture.runSeconds(300);
    }
    for (String name : NAMES) {
      assertThat(fixture.healthInSnapshot(name))
          .as("after the outage " + name)
          .isEqualTo(before.get(name));
      assertThat(fixture.freshness(name)).as("freshness " + name).isNotEqualTo(Freshness.FRESH);
    }
  }

  /** After a restart, the snapshot has the health of annotations only once a poll has ended. */
  private void showAnnotationsInSnapshot() {
    if (!hasPolledSinceRestart) {
      fixture.controller().confirm(volume -> false, fixture.now(), fixture.now());
    }
  }

  @Override
  void takeRandomStep() {
    String name = pick(NAMES);
    String scope = pick(ADMISSION_SCOPES);
    switch (random.nextInt(22)) { // The 7 values without a case change the health.
      case 0 -> logAndRun("restart", this::restart);
      case 1 -> logAndRun("toggle the watch", fixture::toggleWatch);
      case 2 -> logAndRun("one watch event", fixture::deliverOne);
      case 3 -> logAndRun("strip " + name, () -> fixture.api.stripHealth(name));
      case 4 -> logAndRun("recreate " + name, () -> fixture.create(name));
      case 5 -> logAndRun("delete Events", this::deleteEvents);
      case 6 -> logAndRun("late responses", this::deliverLateResponses);
      case 7 ->
          logAndRun("failed poll", () -> poll(/* responds= */ volume -> random.nextInt(4) == 0));
      case 8 -> logAndRun("unknown " + name, () -> fixture.report(name, UNRECOGNIZED));
      case 9 ->
          logAndRun(
              "toggle the gate", () -> fixture.api.setGateEnabled(!fixture.api.isGateEnabled()));
      case 10 ->
          logAndRun(
              "toggle stripping of " + scope, () -> fixture.api.strippingWebhook().toggle(scope));
      case 11 ->
          logAndRun(
              "toggle rejection of " + scope, () -> fixture.api.rejectingWebhook().toggle(scope));
      case 12 -> logAndRun("toggle the selection of " + name, () -> toggleSelectionAndCheck(name));
      case 13 -> logAndRun("a check of " + name + " fails", () -> failOneCheck(name));
      case 14 ->
          logAndRun("the volumes in shop fail", () -> poll(/* responds= */ OUTSIDE_SHOP::contains));
      default -> {
        truth.put(name, pick(REPORTS));
        logAndRun(
            name + " is " + truth.get(name),
            () -> poll(/* responds= */ volume -> random.nextInt(5) > 0));
      }
    }
  }

  private void deleteEvents() {
    fixture.api.events().deleteAll();
    eventsDeletedAt = fixture.now();
  }

  /**
   * Moves the PVC out of the selector, or back in, and removes its health as another monitor may.
   */
  private void toggleSelectionAndCheck(String name) {
    fixture.toggleSelection(name);
    // The controller forgets the Events of a deselected PVC. Without stored health, it could not
    // know that an old Warning still needs its recovery, so delete the Events too.
    fixture.api.eventsOf(name).forEach(fixture.api.events()::delete);
    fixture.api.stripHealth(name);
    // A new label makes the watch deliver the PVC, even if it had no health to remove.
    fixture.api.patch(name, "{'metadata': {'labels': {'step': '" + steps().size() + "'}}}");
    fixture.deliverEvenIfPaused();
    assertNoHealthWithoutARecentReport(name);
    reportedAt.remove(name); // The next toggle considers only the reports from now on.
  }

  /**
   * The controller may hold health only for a PVC that is selected and has a recent report. A
   * report is recent if it came after the previous toggle, and within the last ten minutes.
   */
  private void assertNoHealthWithoutARecentReport(String name) {
    Instant last = reportedAt.get(name);
    boolean hasRecentReport = last != null && last.plusSeconds(600).isAfter(fixture.now());
    if (!fixture.isSelected(name) || !hasRecentReport) {
      assertThat(fixture.healthInSnapshot(name))
          .as("health of " + name + " without a report")
          .isEmpty();
    }
  }

  /** One check finds Slow and another fails, so Slow is added and nothing is cleared. */
  private void failOneCheck(String name) {
    showAnnotationsInSnapshot();
    List<VolumeHealthCondition> before = fixture.healthInSnapshot(name);
    boolean isMonitored = fixture.controller().volumes().contains(name);
    fixture.report(name, VolumeHealthReport.combine(List.of(SLOW, UNRECOGNIZED)));
    reportedAt.put(name, fixture.now());
    assertThat(fixture.healthInSnapshot(name))
        .as("after a failed check of " + name)
        .isEqualTo(isMonitored ? SLOW.addedTo(before) : before);
  }

  /**
   * Polls the driver. A volume that responds is reported if the controller asks for it, or if the
   * driver lists it as unhealthy.
   */
  private void poll(Predicate<String> responds) {
    List<String> responding = NAMES.stream().filter(responds).toList();
    List<String> asked =
        listsUnhealthy ? fixture.controller().unhealthyVolumes() : fixture.controller().volumes();
    Predicate<String> isListed = name -> listsUnhealthy && !truth.get(name).isHealthy();
    Map<String, VolumeHealthReport> reports =
        Maps.filterKeys(
            truth,
            name -> responding.contains(name) && (asked.contains(name) || isListed.test(name)));
    fixture.controller().report(reports, fixture.now());
    reports.keySet().forEach(name -> reportedAt.put(name, fixture.now()));
    fixture.controller().confirm(responding::contains, fixture.now(), fixture.now());
    hasPolledSinceRestart = true;
  }

  private void pollForMinutes(int minutes) {
    for (int minute = 0; minute < minutes; minute += 5) {
      poll(/* responds= */ volume -> true);
      fixture.runSeconds(300);
    }
  }

  /**
   * Deselected PVCs stay deselected, and webhooks may go on blocking some PVCs. The other PVCs must
   * get their health all the same.
   */
  @Override
  void checkConvergence() {
    fixture.healNetwork();
    fixture.resumeWatch();
    // From now on, writes may be rejected only for lab.e.
    fixture.api.rejectingWebhook().deselectAllBut("lab");
    // The PVC c is no scope of its own, so this leaves at least one PVC that no webhook selects.
    fixture.api.strippingWebhook().deselect("shop");
    List<String> writable =
        NAMES.stream()
            .filter(
                name -> fixture.isSelected(name) && !fixture.api.rejectingWebhook().selects(name))
            .toList();
    // Events expire after an hour. Check them before that, so that expiry hides no wrong Event.
    pollForMinutes(20);
    writable.forEach(invariants::assertLastEventIsCurrent);
    NAMES.forEach(invariants::assertFreshHealthDiffersAtMostInMessages);

    pollForMinutes(65); // A rejected write to an unchanged PVC is retried after an hour.
    for (String name : writable) {
      invariants.assertStoredAndFreshIfStorable(name);
      invariants.assertMetricIsCurrent(name);
      invariants.assertHasAnEventIfUnhealthy(name);
      invariants.assertLastEventIsCurrent(name);
    }
    invariants.assertOnlyBlockedWritesArePending();
    invariants.assertSteadyDuring(() -> pollForMinutes(10));
  }

  @Override
  List<SimulatedVolume> unblockAllVolumes() {
    fixture.api.enableGate();
    ADMISSION_SCOPES.forEach(fixture.api.strippingWebhook()::deselect);
    ADMISSION_SCOPES.forEach(fixture.api.rejectingWebhook()::deselect);
    return NAMES.stream().filter(fixture::isSelected).map(this::volumeOf).toList();
  }

  private SimulatedVolume volumeOf(String name) {
    return new SimulatedVolume(
        name,
        /* fieldPath= */ "",
        /* messagePrefix= */ "The driver reports",
        report -> fixture.report(name, report),
        () -> fixture.stored(name).conditions());
  }

  @Override
  void restart() {
    fixture.restart();
    hasPolledSinceRestart = false;
  }

  @Override
  void deleteAll() {
    for (String name : NAMES) {
      fixture.controller().forgetClaim(fixture.api.claim(name).uid());
      fixture.controller().forgetVolume(name);
    }
  }

  @Override
  boolean isAboutAnObject(String text) {
    // A name, a UID, a namespace with or without a name, or a reason.
    return NAMES.contains(text) || text.matches("uid-.*|shop.*|bank.*|lab\\b.*|Slow|Offline|Lost");
  }
}
