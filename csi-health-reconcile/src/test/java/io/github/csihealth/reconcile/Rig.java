package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** A controller on a {@link SimulatedApi}. It runs only at the times that it asks for. */
abstract class Rig {
  /** More in one run mean that the controller never comes to rest. */
  private static final int MAX_STEPS = 20_000;

  record Sent(ControllerRequest request, Instant time) {}

  final SimulatedApi api = new SimulatedApi();
  final List<Sent> sent = new ArrayList<>();
  final List<String> warnings = new ArrayList<>();

  /** Returns null for a request that hangs. */
  Function<ControllerRequest, ApiAnswer> network = api::handle;

  Instant now = ControllerRig.T0;
  boolean isWatching = true;

  abstract HealthController controller();

  /** Passes the pending watch events to the controller. */
  abstract void deliver();

  void log(System.Logger.Level level, Supplier<String> message) {
    if (level == System.Logger.Level.WARNING) {
      warnings.add(message.get());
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
    for (int step = 0; step < MAX_STEPS; step++) {
      deliver();
      Optional<ControllerRequest> request = controller().next(now);
      if (request.isPresent()) {
        send(request.get());
        continue;
      }
      Instant wakeUp = controller().nextWakeUp().orElse(Instant.MAX);
      if (!wakeUp.isAfter(now)) {
        throw new AssertionError("busy loop at " + now);
      }
      now = Comparators.min(wakeUp, end);
      if (wakeUp.isAfter(end)) {
        api.expireEvents(now);
        return;
      }
    }
    throw new AssertionError("no rest until " + now);
  }

  private void send(ControllerRequest request) {
    sent.add(new Sent(request, now));
    ApiAnswer response = network.apply(request);
    if (response != null) {
      controller().completed(request, response, now);
    }
  }

  List<Sent> sent(String path) {
    return sent.stream().filter(each -> each.request.path().contains(path)).toList();
  }
}
