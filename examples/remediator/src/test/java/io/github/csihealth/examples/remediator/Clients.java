package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;

/** Creates fabric8 clients. */
final class Clients {
  private Clients() {}

  /** An injected fault reaches the caller of this client. */
  static KubernetesClient withoutRetries(InMemoryApiServer server) {
    Config config = Config.fromKubeconfig(server.kubeconfig());
    config.setRequestRetryBackoffLimit(0);
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  static KubernetesClient of(String kubeconfig) {
    return new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(kubeconfig)).build();
  }
}
