package io.github.csihealth.examples.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.kubernetes.client.util.ClientBuilder;
import io.kubernetes.client.util.KubeConfig;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** These controllers only start a {@link HealthMonitor}, whose own tests run the contract. */
@Timeout(600)
class ClientControllersTest {
  private static final Duration INTERVAL = Duration.ofMillis(20);

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private VendorApi vendor;

  @BeforeEach
  void failVolume(@TempDir Path folder) throws IOException {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");

    vendor = FakeVendor.withOfflineVolume(folder).api();
  }

  @Test
  void healthIsStoredThroughFabric8() throws Exception {
    var config = Config.fromKubeconfig(server.kubeconfig());
    try (var client = new KubernetesClientBuilder().withConfig(config).build()) {
      awaitStoredFaultAndClose(Fabric8Controller.start(client, vendor, INTERVAL));
    }
  }

  @Test
  void healthIsStoredThroughTheOfficialClient() throws Exception {
    var config = KubeConfig.loadKubeConfig(new StringReader(server.kubeconfig()));
    awaitStoredFaultAndClose(
        OfficialClientController.start(ClientBuilder.kubeconfig(config).build(), vendor, INTERVAL));
  }

  private void awaitStoredFaultAndClose(HealthMonitor monitor) throws InterruptedException {
    try (monitor) {
      assertThat(server).eventually().hasEvent("shop", "data", "VolumeHealthAbnormal");
      while (server.claim("shop", "data").health().isHealthy()) {
        Thread.sleep(10);
      }
      assertThat(server.claim("shop", "data").health()).hasCondition(INACCESSIBLE, "Offline");
    }
  }
}
