package example;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The KEP's first story, with the driver template and a monitor that has default settings. */
@Timeout(600)
class DeletedDiskTest {
  private static final String DRIVER = "disk.example.com";

  @Test
  void aDeletedDiskIsReportedOnItsPvc(@TempDir Path folder) throws Exception {
    var disks = new ConcurrentHashMap<>(Map.of("disk-1", HEALTHY, "disk-2", HEALTHY));
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    try (var server = InMemoryApiServer.start();
        var driver = new DiskDriver(disks).start(endpoint);
        var socket = UnixChannel.dial(endpoint)) {
      server.boundClaim("shop", "deleted", DRIVER, "disk-1");
      server.boundClaim("shop", "healthy", DRIVER, "disk-2");
      disks.remove("disk-1");

      var config = Config.fromKubeconfig(server.kubeconfig());
      try (var client = new KubernetesClientBuilder().withConfig(config).build();
          var monitor =
              HealthMonitor.builder(Fabric8.api(client), DRIVER)
                  .source(CsiSource.of(socket.channel()))
                  .start()) {
        while (server.claim("shop", "deleted").health().isHealthy()) {
          Thread.sleep(50);
        }
      }

      assertThat(server.claim("shop", "deleted")).hasCondition(INACCESSIBLE, "VolumeNotFound");
      assertThat(server.claim("shop", "healthy")).isHealthy();
    }
  }
}
