package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.Operator;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/** The remediator with its own client, as {@code main} starts it. */
record RunningRemediator(Operator operator, HealthWatcher health) {

  /**
   * Starts it on a clock that jumps by five seconds at each update of a PV. That skips the wait
   * after the replacer has set Retain, which is {@code RetainHold.SHORTEST} without a settle time.
   */
  static RunningRemediator start(InMemoryApiServer server, Duration resync, String... arguments) {
    InstantSource clock =
        () -> Instant.now().plusSeconds(5 * server.requestCount("update", "persistentvolumes", ""));
    return start(Clients.withoutRetries(server), clock, resync, arguments);
  }

  static RunningRemediator start(
      KubernetesClient client, InstantSource clock, Duration resync, String... arguments) {
    Flags flags = Flags.parse(arguments);
    var operator =
        new Operator(
            options -> options.withKubernetesClient(client).withConcurrentReconciliationThreads(1));
    try {
      HealthWatcher health = flags.watcher(client).clock(clock).start();
      operator.register(Remediator.of(client, health, flags, resync));
      operator.start();
      return new RunningRemediator(operator, health);
    } catch (ApiException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  void stop() {
    health.close();
    operator.stop();
  }
}
