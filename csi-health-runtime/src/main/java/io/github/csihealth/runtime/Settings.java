package io.github.csihealth.runtime;

import io.github.csihealth.reconcile.ClaimHealthController;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The options of a {@code HealthMonitor}; see its builder.
 *
 * @param heartbeatNamespace empty for no heartbeat
 */
record Settings(
    ApiCaller api,
    String driver,
    Source source,
    Duration interval,
    Duration timeout,
    String claimSelector,
    boolean annotations,
    Optional<ElectionSettings> election,
    Optional<String> heartbeatNamespace,
    Consumer<ClaimHealthController.Builder> controllerOptions,
    Runnable onLeadershipLost,
    Supervisor supervisor) {

  Log log() {
    return supervisor.log;
  }
}
