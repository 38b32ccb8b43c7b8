package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Joiner;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A history of driver faults, failing checks, admission webhooks, selector changes, stale informers
 * and restarts.
 */
final class ClaimSimulation extends Simulation<ControllerRig> {
  private static final List<String> NAMES = List.of("a", "b", "c", "bank.d", "lab.e");
  private static final List<String> ADMISSION_SCOPES = List.of("a", "b", "shop", "bank", "lab");

  final Map<String, VolumeHealthReport> truth = new TreeMap<>();

  /** When each volume last had a report, since its PVC last left or entered the selector. */
  final Map<String, Instant> reportedAt = new TreeMap<>();

  final boolean annotates;
  final boolean lists;

  ClaimSimulation(long seed) {
    super(seed, new ControllerRig(NAMES.toArray(String[]::new)));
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

  @Override
  boolean isOfFailingHalf(ControllerRequest request) {
    return request.path().contains("/shop/");
  }

  /** The check is of Events, because admission or the feature gate may keep health from a PVC. */
  @Override
  Runnable reportAll() {
    NAMES.forEach(name -> truth.put(name, pick(REPORTS)));
    poll(volume -> true);
    return () ->
        Stream.of("bank.d", "lab.e")
            .filter(name -> !rig.deselected.contains(name))
            .forEach(this::checkLastEvent);
  }

  @Override
  void sourceIsDownForAnHour() {
    rig.deliver();
    var before = Maps.toMap(NAMES, this::reported);
    for (int minute = 0; minute < 60; minute += 5) {
      poll(volume -> false);
      rig.run(300);
    }
    for (String name : NAMES) {
      assertThat(reported(name)).as("after the outage " + name).isEqualTo(before.get(name));
      assertThat(rig.freshness(name)).as("freshness " + name).isNotEqualTo(Freshness.FRESH);
    }
  }

  @Override
  void step() {
    String name = pick(NAMES);
    String scope = pick(ADMISSION_SCOPES);
    switch (random.nextInt(22)) {
      case 0 -> run("restart", rig::restart);
      case 1 -> run("toggle the watch", () -> rig.isWatching = !rig.isWatching);
      case 2 ->
          run(
              "one watch event",
              () -> Optional.ofNullable(rig.api.watch.poll()).ifPresent(rig::observe));
      case 3 -> run("strip " + name, () -> rig.api.stripHealth(name));
      case 4 -> run("recreate " + name, () -> rig.create(name));
      case 5 -> run("delete Events", rig.api.events::clear);
      case 6 -> run("late responses", () -> lateResponses.forEach(Runnable::run));
      case 7 -> run("failed poll", () -> poll(volume -> random.nextInt(4) == 0));
      case 8 -> run("unknown " + name, () -> rig.report(name, UNRECOGNIZED));
      case 9 -> run("toggle the gate", () -> rig.api.gateEnabled = !rig.api.gateEnabled);
      case 10 -> run("toggle stripping of " + scope, () -> toggle(rig.api.stripped, scope));
      case 11 -> run("toggle rejection of " + scope, () -> toggle(rig.api.rejected, scope));
      case 12 -> run("toggle the selection of " + name, () -> select(name));
      case 13 -> run("a check of " + name + " fails", () -> failOneCheck(name));
      case 14 -> run("half of the volumes fail", () -> poll(volume -> volume.contains(".")));
      default -> {
        truth.put(name, pick(REPORTS));
        run(name + " is " + truth.get(name), () -> poll(volume -> random.nextInt(5) > 0));
      }
    }
  }

  /**
   * While a PVC is away, another monitor may remove its health. That must stand, unless the driver
   * has reported since then, and in the last 10 minutes. Its Events go too: the controller forgets
   * them, so only stored health could tell it that a Warning still needs its recovery.
   */
  void select(String name) {
    toggle(rig.deselected, name);
    rig.api.events.values().removeAll(rig.api.eventsOf(name));
    rig.api.stripHealth(name);
    rig.api.patch(name, "{'metadata': {'labels': {'step': '" + steps.size() + "'}}}");
    boolean wasWatching = rig.isWatching;
    rig.isWatching = true;
    rig.deliver();
    rig.isWatching = wasWatching;
    Instant last = reportedAt.remove(name);
    if (rig.deselected.contains(name) || last == null || !last.plusSeconds(600).isAfter(rig.now)) {
      assertThat(reported(name)).as("health of " + name + " without a report").isEmpty();
    }
  }

  void failOneCheck(String name) {
    List<VolumeHealthCondition> before = reported(name);
    boolean isMonitored = rig.controller.volumes().contains(name);
    rig.report(name, VolumeHealthReport.combine(List.of(SLOW, UNRECOGNIZED)));
    reportedAt.put(name, rig.now);
    assertThat(reported(name))
        .as("after a failed check of " + name)
        .isEqualTo(isMonitored ? SLOW.addedTo(before) : before);
  }

  List<VolumeHealthCondition> reported(String name) {
    String key = rig.api.claim(name).namespace() + "/" + name;
    return rig.controller
        .snapshot()
        .unhealthyClaims()
        .getOrDefault(key, VolumeHealthStatus.ABSENT)
        .conditions();
  }

  void poll(Predicate<String> responds) {
    List<String> checked = NAMES.stream().filter(responds).toList();
    List<String> asked = lists ? rig.controller.unhealthyVolumes() : rig.controller.volumes();
    Map<String, VolumeHealthReport> reports =
        Maps.filterKeys(
            truth,
            name ->
                checked.contains(name)
                    && (asked.contains(name) || (lists && !truth.get(name).isHealthy())));
    rig.controller.report(reports, rig.now);
    reports.keySet().forEach(name -> reportedAt.put(name, rig.now));
    rig.controller.confirm(checked::contains, rig.now);
  }

  void pollFor(int minutes) {
    for (int minute = 0; minute < minutes; minute += 5) {
      poll(volume -> true);
      rig.run(300);
    }
  }

  /** Some webhooks and the selector stay as they are, and must not hold up the other PVCs. */
  @Override
  void checkConvergence() {
    rig.heal();
    rig.isWatching = true;
    rig.api.rejected.retainAll(Set.of("lab"));
    rig.api.stripped.removeAll(Set.of("shop"));
    List<String> names =
        NAMES.stream()
            .filter(
                name ->
                    !rig.deselected.contains(name) && !SimulatedApi.selects(rig.api.rejected, name))
            .toList();
    pollFor(20);
    // Before wrong Events can expire. A deleted one returns only with the next renewal.
    names.forEach(this::checkLastEvent);
    NAMES.stream()
        .filter(name -> rig.freshness(name) == Freshness.FRESH)
        .forEach(
            name ->
                assertThat(
                        HealthChange.between(
                            rig.stored(name),
                            new VolumeHealthStatus(truth.get(name).conditions(), null)))
                    .as("fresh " + name)
                    .isIn(HealthChange.NONE, HealthChange.MESSAGES));
    pollFor(65); // A rejected write to an unchanged PVC is retried after an hour.
    names.forEach(this::check);
    ControllerSnapshot snapshot = rig.controller.snapshot();
    long unstored =
        NAMES.stream()
            .filter(name -> !rig.stored(name).conditions().equals(truth.get(name).conditions()))
            .count();
    assertThat(snapshot.pendingWrites())
        .as("pending writes")
        .isLessThanOrEqualTo(unstored + rig.api.rejected.size());
    assertThat(snapshot.failingWrites())
        .as("failing writes")
        .isLessThanOrEqualTo(unstored + rig.api.rejected.size());
    assertThat(snapshot.pendingEvents()).as("pending Events").isZero();

    String before = rig.api.claims.toString();
    rig.sent.clear();
    pollFor(10);
    assertThat(rig.api.claims).hasToString(before);
    boolean isAllAccepted =
        rig.api.gateEnabled && rig.api.stripped.isEmpty() && rig.api.rejected.isEmpty();
    assertThat(rig.sent(PATCHES))
        .as("only trials and retries, every few minutes")
        .hasSizeLessThanOrEqualTo(isAllAccepted ? 0 : 3 * NAMES.size());
  }

  @Override
  void deleteAll() {
    for (String name : NAMES) {
      rig.controller.forgetClaim(rig.api.claim(name).uid());
      rig.controller.forgetVolume(name);
    }
  }

  @Override
  boolean isAboutAnObject(String text) {
    return NAMES.contains(text) || text.matches("uid-.*|shop.*|bank.*|lab\\b.*|Slow|Offline|Lost");
  }

  void check(String name) {
    var expected = truth.get(name).conditions();
    boolean isStorable =
        (rig.api.gateEnabled && !SimulatedApi.selects(rig.api.stripped, name))
            || annotates
            || expected.isEmpty()
            || rig.api.claim(name).place() == HealthPlace.STATUS;
    assertThat(rig.stored(name).conditions())
        .as("stored " + name)
        .isEqualTo(isStorable ? expected : List.of());
    assertThat(rig.freshness(name))
        .as("freshness " + name)
        .isEqualTo(isStorable ? Freshness.FRESH : Freshness.STALE);
    assertThat(reported(name)).as("metric " + name).isEqualTo(expected);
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
