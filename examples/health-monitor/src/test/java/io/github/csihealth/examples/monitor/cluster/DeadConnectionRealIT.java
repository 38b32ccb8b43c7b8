package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.kubernetes.ApiClient;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.examples.monitor.kubernetes.Leadership;
import io.github.csihealth.examples.monitor.kubernetes.Relay;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A load balancer may drop connections without closing them. */
@OnRealCluster
class DeadConnectionRealIT {

  @Test
  void theLeaderSurvivesAndTheSharedConnectionIsReplaced() throws Exception {
    Config config = Config.fromKubeconfig(RealCluster.shared().server.kubeconfig());
    var times =
        new Leadership.Times(Duration.ofSeconds(15), Duration.ofSeconds(10), Duration.ofSeconds(5));
    var isLost = new AtomicBoolean();
    try (var relay = new Relay(config.getMasterUrl())) {
      config.setMasterUrl(relay.url() + "/");
      try (var client = Cluster.client(config);
          var leadership =
              new Leadership(client, "default", "dead-connection", times, () -> isLost.set(true))) {
        var api = new ApiClient(client);
        eventually("a first response", () -> responds(api));
        leadership.await(() -> true);

        relay.dropConnections();
        assertThat(responds(api)).isFalse();
        eventually("a new connection", () -> responds(api));
        assertThat(isLost).isFalse();
        assertThat(leadership.isHeld()).isTrue();
      }
    }
  }

  private static boolean responds(ApiClient api) {
    try {
      return api.send("POST", "/version", "application/json", "{}").status() > 0;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
