package io.github.csihealth.examples.controller;

import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import java.net.URI;
import java.time.Duration;

/** Writes health, Events and a heartbeat through fabric8. Run it with any number of replicas. */
final class Fabric8Controller {

  private Fabric8Controller() {}

  public static void main(String[] args) throws Exception {
    var vendor = new VendorApi(URI.create(args[0]).toURL());
    // With HTTP/2, the JDK's client would keep using a dead connection.
    var config = new ConfigBuilder().withHttp2Disable(true).build();
    try (var client = new KubernetesClientBuilder().withConfig(config).build();
        var monitor = start(client, vendor, Duration.ofSeconds(30))) {
      monitor.awaitTermination();
    }
  }

  static HealthMonitor start(KubernetesClient client, VendorApi vendor, Duration interval) {
    return HealthMonitor.builder(Fabric8.api(client), "csi.vendor.com")
        .source(vendor::health)
        .interval(interval)
        .leaderElection("storage")
        .start();
  }
}
