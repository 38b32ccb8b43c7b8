package io.github.csihealth.examples.scaler;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;

/** The API server of a test, and what to close after the test. */
record TestServer(String kubeconfig, AutoCloseable resource) {

  static TestServer inMemory(ManualClock clock) {
    var server = InMemoryApiServer.start(clock);
    return new TestServer(server.kubeconfig(), server);
  }

  KubernetesClient client() {
    return client(kubeconfig);
  }

  static KubernetesClient client(String kubeconfig) {
    Config config = Config.fromKubeconfig(kubeconfig);
    config.setRequestRetryBackoffLimit(0); // A retry waits, and the next poll comes anyway.
    return new KubernetesClientBuilder().withConfig(config).build();
  }

  void close() throws Exception {
    resource.close();
  }
}
