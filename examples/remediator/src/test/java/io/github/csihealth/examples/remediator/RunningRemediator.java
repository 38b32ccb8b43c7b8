package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.HealthWatcher;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.Operator;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/** The remediator with its own client, as {@code main} starts it. */
record RunningRemediator(Operator operator, HealthWatcher health) {

  static RunningRemediator start(KubernetesClient client, Duration pause, String... arguments) {
    return start(client, InstantSource.system(), pause, arguments);
  }

  /** Its clock skips the wait for Retain to last, by five seconds at each update of a PV. */
  static RunningRemediator start(InMemoryApiServer server, Duration pause, String... arguments) {
    InstantSource clock =
        () -> Instant.now().plusSeconds(5 * server.requestCount("update", "persistentvolumes", ""));
    return start(clientOf(server), clock, pause, arguments);
  }

  static RunningRemediator start(
      KubernetesClient client, InstantSource clock, Duration pause, String... arguments) {
    Flags flags = Flags.parse(arguments);
    var operator =
        new Operator(
            options -> options.withKubernetesClient(client).withConcurrentReconciliationThreads(1));
    try {
      HealthWatcher health = flags.watcher(client).clock(clock).start();
      operator.register(Remediator.of(client, health, flags, pause));
      operator.start();
      return new RunningRemediator(operator, health);
    } catch (ApiException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** A client that does not retry, so that an injected fault reaches its caller. */
  static KubernetesClient clientOf(InMemoryApiServer server) {
    Config config = Config.fromKubeconfig(server.kubeconfig());
    config.setRequestRetryBackoffLimit(0);
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  void stop() {
    health.close();
    operator.stop();
  }
}
