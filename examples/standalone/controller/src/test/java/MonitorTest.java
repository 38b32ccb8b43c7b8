import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import io.prometheus.metrics.exporter.httpserver.HTTPServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
@ExtendWith(CsiHealthExtension.class)
class MonitorTest {
  private static final String DRIVER = "csi.vendor.com";

  @Test
  void anOfflineVolumeMakesItsPvcInaccessible(InMemoryApiServer server, @TempDir Path folder) throws Exception {
    server.boundClaim("shop", "data", DRIVER, "vol-1");
    Path volumes = Files.writeString(folder.resolve("volumes.json"), "{\"vol-1\": \"offline\"}");

    try (var client = clientOf(server);
        var monitor = MyController.startMonitor(client, DRIVER, volumes.toUri().toString());
        var endpoints = Endpoints.serve(monitor, "127.0.0.1", 0)) {
      Instant deadline = Instant.now().plusSeconds(240);
      while (server.claim("shop", "data").health().isHealthy() || statusOf(endpoints, "/readyz") != 200) {
        assertTrue(Instant.now().isBefore(deadline), () -> "Expected an unhealthy PVC and a ready monitor. The PVC has "
            + server.claim("shop", "data").health().conditions() + ", and the monitor says: " + monitor.readiness().message());
        Thread.sleep(10);
      }
      assertEquals("[Inaccessible/Offline]", server.claim("shop", "data").health().conditions().toString());
      assertEquals(200, statusOf(endpoints, "/metrics"));
      assertEquals(404, statusOf(endpoints, "/other"));
    }
  }

  @Test
  void withoutTheApiServerItIsAliveButNotReady(InMemoryApiServer server) throws Exception {
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "ServiceUnavailable"));

    try (var client = clientOf(server);
        var monitor = MyController.startMonitor(client, DRIVER, "file:unused.json");
        var endpoints = Endpoints.serve(monitor, "127.0.0.1", 0)) {
      assertEquals(200, statusOf(endpoints, "/healthz"));
      assertEquals(503, statusOf(endpoints, "/readyz"));
    }
    server.clearFaults();
  }

  private static KubernetesClient clientOf(InMemoryApiServer server) {
    return new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(server.kubeconfig())).build();
  }

  private static int statusOf(HTTPServer endpoints, String path) throws IOException {
    var url = URI.create("http://127.0.0.1:" + endpoints.getPort() + path).toURL();
    return ((HttpURLConnection) url.openConnection()).getResponseCode();
  }
}
