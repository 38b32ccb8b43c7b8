package io.github.csihealth.examples.controller;

import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.OfficialClient;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.util.ClientBuilder;
import java.net.URI;
import java.time.Duration;

/**
 * Writes health, Events and a heartbeat through the official Kubernetes client. Otherwise it is
 * identical to {@link Fabric8Controller}.
 */
final class OfficialClientController {

  private OfficialClientController() {}

  public static void main(String[] args) throws Exception {
    var vendor = new VendorApi(URI.create(args[0]).toURL());
    try (var monitor = start(ClientBuilder.standard().build(), vendor, Duration.ofSeconds(30))) {
      monitor.awaitTermination();
    }
  }

  static HealthMonitor start(ApiClient client, VendorApi vendor, Duration interval) {
    return HealthMonitor.builder(OfficialClient.api(client), "csi.vendor.com")
        .source(vendor::health)
        .interval(interval)
        .leaderElection("storage")
        .start();
  }
}
