package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.kubernetes.ApiClient;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.examples.monitor.kubernetes.Leadership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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
    try (var balancer = new LoadBalancer(URI.create(config.getMasterUrl()).getPort())) {
      config.setMasterUrl("https://127.0.0.1:" + balancer.listener.getLocalPort() + "/");
      try (var client = Cluster.client(config);
          var leadership =
              new Leadership(client, "default", "dead-connection", times, () -> isLost.set(true))) {
        var api = new ApiClient(client);
        eventually("a first response", () -> responds(api));
        leadership.await(() -> true);

        balancer.dropConnections();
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

  private static final class LoadBalancer implements AutoCloseable {
    final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> dropped = ConcurrentHashMap.newKeySet();

    LoadBalancer(int port) throws IOException {
      var unused =
          threads.submit(
              () -> {
                while (true) {
                  Socket client = listener.accept();
                  var server = new Socket(InetAddress.getLoopbackAddress(), port);
                  forward(client, server);
                  forward(server, client);
                }
              });
    }

    private void forward(Socket from, Socket to) {
      sockets.add(from);
      var unused =
          threads.submit(
              () -> {
                byte[] buffer = new byte[8192];
                for (int n; (n = from.getInputStream().read(buffer)) > 0; ) {
                  if (!dropped.contains(from)) {
                    to.getOutputStream().write(buffer, 0, n);
                  }
                }
                return null;
              });
    }

    void dropConnections() {
      dropped.addAll(sockets);
    }

    @Override
    public void close() throws IOException {
      listener.close();
      for (Socket socket : sockets) {
        socket.close();
      }
      threads.shutdownNow();
    }
  }
}
