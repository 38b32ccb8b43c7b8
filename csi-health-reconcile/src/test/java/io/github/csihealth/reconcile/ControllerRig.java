package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** A controller on a {@link SimulatedApi}. It runs only at the times that it asks for. */
final class ControllerRig {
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

  record Sent(ControllerRequest request, Instant time) {}

  final SimulatedApi api = new SimulatedApi();
  final List<Sent> sent = new ArrayList<>();
  final List<String> warnings = new ArrayList<>();
  final ClaimHealthController.Builder options =
      ClaimHealthController.builder(Cluster.DRIVER)
          .log(
              (level, message) -> {
                if (level == System.Logger.Level.WARNING) {
                  warnings.add(message.get());
                }
              });

  /** Returns null for a request that hangs. */
  Function<ControllerRequest, ApiAnswer> network = api::handle;

  ClaimHealthController controller = options.build();
  Instant now = T0;
  boolean isWatching = true;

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
      controller.observe(api.claim(name));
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

  void fail(String path, ApiAnswer response) {
    network = request -> request.path().contains(path) ? response : api.handle(request);
  }

  void heal() {
    network = api::handle;
  }

  void run(long seconds) {
    Instant end = now.plusSeconds(seconds);
    while (true) {
      deliver();
      Optional<ControllerRequest> request = controller.next(now);
      if (request.isPresent()) {
        send(request.get());
        continue;
      }
      Instant wakeUp = controller.nextWakeUp().orElse(Instant.MAX);
      if (!wakeUp.isAfter(now)) {
        throw new AssertionError("busy loop at " + now);
      }
      now = Comparators.min(wakeUp, end);
      if (wakeUp.isAfter(end)) {
        api.expireEvents(now);
        return;
      }
    }
  }

  private void send(ControllerRequest request) {
    sent.add(new Sent(request, now));
    ApiAnswer response = network.apply(request);
    if (response != null) {
      controller.completed(request, response, now);
    }
  }

  private void deliver() {
    while (isWatching && !api.watch.isEmpty()) {
      controller.observe(api.watch.remove());
    }
  }

  List<Sent> sent(String path) {
    return sent.stream().filter(each -> each.request.path().contains(path)).toList();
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
