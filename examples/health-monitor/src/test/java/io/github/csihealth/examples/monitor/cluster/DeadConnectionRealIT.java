package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.testkit.support.Relay;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A load balancer may drop connections without closing them. */
@OnRealCluster
class DeadConnectionRealIT {

  @Test
  void theLeaderSurvivesAndTheSharedConnectionIsReplaced() throws Exception {
    Config config = Config.fromKubeconfig(RealCluster.shared().server.kubeconfig());
    var isLost = new AtomicBoolean();
    try (var relay = new Relay(config.getMasterUrl())) {
      config.setMasterUrl(relay.url() + "/");
      try (var connection = ApiConnection.open(config);
          var monitor =
              HealthMonitor.builder(connection.api(), "dead-connection.example.com")
                  .source(() -> Map.of())
                  .leaderElection("default")
                  .onLeadershipLost(() -> isLost.set(true))
                  .start()) {
        KubernetesApi api = connection.api();
        eventually("it leads", () -> monitor.isLeader() && monitor.readiness().isOk());
        // Only the HTTP/2 pings of a connection reveal that it is dead while a watch is silent.
        var response = api.stream("/api/v1/namespaces");
        response.body().close();
        assertThat(response.isPinged()).isTrue();

        relay.dropConnections();
        assertThat(responds(api)).isFalse();
        eventually("a new connection", () -> responds(api));
        assertThat(isLost).isFalse();
        assertThat(monitor.isLeader()).isTrue();
      }
    }
  }

  /** Any status counts. It sends a POST, because the client may retry a GET. */
  private static boolean responds(KubernetesApi api) {
    try {
      return api.send("POST", "/version", "application/json", "{}").status() > 0;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
