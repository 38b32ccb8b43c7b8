package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.PAUSES_AFTER_A_WRITE;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_UNKNOWN;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.csi.v1.VolumeHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A controller written from the KEP on gRPC, HTTP and Jackson alone. It is correct unless it is
 * given bugs. Each step of a poll has a class, which also contains the bugs of that step.
 */
final class PlainController implements AutoCloseable {

  private final ContractEnvironment env;
  private final Set<ControllerBug> bugs;
  private final PlainSource source;
  private final PlainBindings bindings;
  private final PlainReconciler reconciler;
  private final PlainPatcher patcher;

  private PlainController(
      ContractEnvironment env, Set<ControllerBug> bugs, PlainCache claims, PlainCache volumes) {
    this.env = env;
    this.bugs = bugs;
    source = new PlainSource(env, bugs);
    bindings = new PlainBindings(env.driverName(), bugs, claims, volumes);
    reconciler = new PlainReconciler(bugs);
    patcher = new PlainPatcher(env, bugs);
  }

  /** Returns a controller that lists the PVCs and PVs in each poll. */
  static PlainController listing(ContractEnvironment env, ControllerBug... given) {
    Set<ControllerBug> bugs = Set.of(given);
    return new PlainController(
        env,
        bugs,
        PlainCache.listing(env, TestClaim.PVC_RESOURCE, bugs),
        PlainCache.listing(env, TestClaim.PV_RESOURCE, bugs));
  }

  /** Returns a controller with informers, of which the one for PVCs lags by the given time. */
  static PlainController watching(ContractEnvironment env, Duration lag, ControllerBug... given) {
    Set<ControllerBug> bugs = Set.of(given);
    return new PlainController(
        env,
        bugs,
        PlainCache.watching(env, TestClaim.PVC_RESOURCE, bugs, lag),
        PlainCache.watching(env, TestClaim.PV_RESOURCE, bugs, Duration.ZERO));
  }

  /** Lets the contract call {@link #poll} for each step. */
  ControllerUnderTest stepped() {
    return ControllerUnderTest.stepped(this::poll, this);
  }

  void poll() throws Exception {
    Instant now = env.clock().instant();
    patcher.sendDueRetries(now);
    source.beginPoll();
    List<JsonNode> claims = bindings.readClaims();
    if (bugs.contains(PAUSES_AFTER_A_WRITE)
        && patcher.hasWrittenAfter(now.minus(Duration.ofMinutes(10)))) {
      return;
    }
    for (JsonNode volume : bindings.readVolumes()) {
      for (JsonNode claim : bindings.selectClaims(volume, claims)) {
        if (patcher.hasAbandoned(claim)) {
          continue;
        }
        Optional<VolumeHealth> health = source.determineHealth(bindings.handleOf(volume));
        if (health.isEmpty() || patcher.isPausedAt(now)) {
          continue;
        }
        if (bugs.contains(STOPS_AT_UNKNOWN)
            && PlainReconciler.hasOnlyUnknownStatuses(health.get())) {
          return;
        }
        Optional<PlainReconciler.Update> update = reconciler.reconcile(claim, health.get());
        if (update.isPresent()) {
          patcher.write(claim, update.get());
        }
      }
    }
  }

  @Override
  public void close() {
    bindings.close();
  }
}
