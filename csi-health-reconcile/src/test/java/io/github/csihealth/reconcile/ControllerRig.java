package io.github.csihealth.reconcile;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A PVC controller on a {@link SimulatedApi}. */
final class ControllerRig extends Rig {
  static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");
  static final String PATCHES = "/persistentvolumeclaims/";
  static final String EVENTS = "/shop/events";
  static final String LEASES = "/leases";
  static final VolumeHealthReport SLOW = Conditions.degraded("Slow");
  static final VolumeHealthReport OFFLINE =
      VolumeHealthReport.of(
          new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "Offline", ""));
  static final VolumeHealthReport LOST =
      VolumeHealthReport.of(
          new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "Lost", ""));

  final ClaimHealthController.Builder options =
      ClaimHealthController.builder(Cluster.DRIVER).log(this::log);

  /** The PVCs that do not match the controller's selector. */
  final Set<String> deselected = new HashSet<>();

  private final Map<String, String> watchedUids = new HashMap<>();

  ClaimHealthController controller = options.build();

  ControllerRig(String... claims) {
    List.of(claims).forEach(this::create);
  }

  void create(String name) {
    api.create(name);
    controller.observe(api.volume(name));
    deliver();
  }

  void restart() {
    controller = options.build();
    api.watch.clear();
    for (String name : api.claims.keySet()) {
      observe(api.claim(name));
      controller.observe(api.volume(name));
    }
    run(0);
  }

  void report(String name, VolumeHealthReport report) {
    controller.report(name, report, now);
  }

  void reportMany(int count, VolumeHealthReport report) {
    for (int i = 0; i < count; i++) {
      create("many-" + i);
      report("many-" + i, report);
    }
  }

  void observe(Claim claim) {
    String before = watchedUids.put(claim.name(), claim.uid());
    if (deselected.contains(claim.name())) {
      // A real watch has also shown the deletion of a predecessor.
      Optional.ofNullable(before).ifPresent(controller::forgetClaim);
      controller.forgetClaim(claim.uid());
    } else {
      controller.observe(claim);
    }
  }

  @Override
  HealthController controller() {
    return controller;
  }

  @Override
  void deliver() {
    while (isWatching && !api.watch.isEmpty()) {
      observe(api.watch.remove());
    }
  }

  VolumeHealthStatus stored(String name) {
    return api.claim(name).health();
  }

  /** Such as {@code Abnormal 2}, the latest last. */
  List<String> events(String name) {
    return api.eventsOf(name).stream()
        .map(
            event ->
                event.path("reason").asText().replace("VolumeHealth", "")
                    + " "
                    + event.path("count"))
        .toList();
  }

  Freshness freshness(String name) {
    return Freshness.of(
        api.claim(name),
        api.volume(name),
        api.lease == null ? List.of() : Heartbeat.parseList(api.lease.toString()),
        Set.of("storage"),
        now);
  }
}
