package io.github.csihealth.examples.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
@ExtendWith(CsiHealthExtension.class)
class SelfMonitoringDriverTest {

  @Test
  void itWritesHealthAndVouchesForItWhilePollsSucceed(
      InMemoryApiServer server, @TempDir Path folder) throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    server.boundClaim("shop", "healthy", "csi.vendor.com", "vol-2");
    var vendor = FakeVendor.withOfflineVolume(folder);
    Files.writeString(
        vendor.file(),
        """
        [{"id": "vol-1", "state": "offline"}, {"id": "vol-2", "state": "online"}]
        """);
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    var config = Config.fromKubeconfig(server.kubeconfig());
    try (var client = new KubernetesClientBuilder().withConfig(config).build();
        var driver = SelfMonitoringDriver.serve(endpoint, vendor.api());
        var self = UnixChannel.dial(driver.endpoint());
        var monitor =
            SelfMonitoringDriver.startMonitor(
                self.channel(), client, "storage", Duration.ofMillis(100))) {
      awaitFreshness(server, Freshness.FRESH);
      while (server.claim("shop", "data").health().isHealthy() || server.list("events").isEmpty()) {
        Thread.sleep(10);
      }

      Files.delete(vendor.file()); // From now on, each poll fails.
      awaitFreshness(server, Freshness.STALE);
      assertLastPollHasNotExpired(server); // So the failure is what made it stale.
      assertThat(server.claim("shop", "data").health().has(INACCESSIBLE)).isTrue();
      assertThat(server.list("events")).singleElement().asString().contains("Offline");
      assertThat(monitor.isLeader()).isTrue();
    }
  }

  @Test
  void aDeletedVolumeIsReported(InMemoryApiServer server, @TempDir Path folder) throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    var config = Config.fromKubeconfig(server.kubeconfig());
    try (var vendor = new FakeVendorServer();
        var client = new KubernetesClientBuilder().withConfig(config).build();
        var driver = SelfMonitoringDriver.serve(endpoint, vendor.api());
        var self = UnixChannel.dial(driver.endpoint());
        var monitor =
            SelfMonitoringDriver.startMonitor(
                self.channel(), client, "storage", Duration.ofMillis(100))) {
      vendor.states.put("vol-1", "not-found");
      while (!server.list("events").toString().contains("NotFound")) {
        Thread.sleep(10);
      }
      assertThat(monitor.isLeader()).isTrue();
    }
  }

  @Test
  void anOutageDoesNotLookLikeADeletion() throws IOException {
    try (var vendor = new FakeVendorServer()) {
      assertThatIOException()
          .as("the lookup fails")
          .isThrownBy(() -> SelfMonitoringDriver.healthOf(vendor.api(), "vol-1"));
      vendor.states.put("vol-1", "not-found");
      vendor.inventory = "[]";
      assertThatIOException()
          .isThrownBy(() -> SelfMonitoringDriver.healthOf(vendor.api(), "vol-1"))
          .withMessageContaining("outage");
    }
  }

  private static void awaitFreshness(InMemoryApiServer server, Freshness expected)
      throws InterruptedException {
    while (freshnessOfHealthyPvc(server) != expected) {
      Thread.sleep(10);
    }
  }

  /** This PVC is never patched. A patch alone makes a PVC stale until the next heartbeat. */
  private static Freshness freshnessOfHealthyPvc(InMemoryApiServer server) {
    var heartbeats =
        server.list("leases").stream()
            .flatMap(lease -> Heartbeat.parseList(lease).stream())
            .toList();
    Claim claim = server.claim("shop", "healthy");
    var volume =
        PersistentVolume.parse(
            server.get("persistentvolumes", "", claim.volumeName()).orElseThrow());
    return Freshness.of(claim, volume, heartbeats, Set.of("storage"), Instant.now());
  }

  /** Once the last poll has expired, the heartbeat has no resourceVersion in this annotation. */
  private static void assertLastPollHasNotExpired(InMemoryApiServer server) {
    assertThat(server.list("leases").toString()).containsPattern("claims-up-to\":\"\\d");
  }
}
