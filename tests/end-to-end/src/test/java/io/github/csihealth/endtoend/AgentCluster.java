package io.github.csihealth.endtoend;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * One node with the {@link BindDriver} and the feature gate disabled, on which agents can start.
 */
final class AgentCluster implements AutoCloseable {

  // The last line of status(), by the exit code's meaning.
  static final String STATUS_OK = "exit 0\n";
  static final String STATUS_UNHEALTHY = "exit 13\n";
  static final String STATUS_UNKNOWN = "exit 14\n";

  private final Closer closer = Closer.create();
  private KubeApiServer server;
  private Disks disks;
  private Node node;
  private BindDriver driver;
  private Shell shell;
  private Workloads pods;
  private AgentChart chart;

  /** Starts the cluster. Call {@link #close} even if this fails. */
  void start(Path folder) throws Exception {
    disks = new Disks(folder.resolve("disks"));
    closer.register(disks::close);
    // The driver's mounts propagate from here to the node.
    Path kubelet = folder.resolve("kubelet");
    disks.run("memory \"$1\"; mount --make-shared \"$1\"", kubelet);
    closer.register(() -> disks.run("umount --lazy \"$1\"", kubelet));
    server = new KubeApiServer();
    closer.register(server::close);
    server.start(/* volumeHealth= */ false);
    KubernetesClient client = closer.register(Cluster.client(server.kubeconfig()));
    shell = new Shell(Files.createDirectory(folder.resolve("admin")), server.kubeconfig());
    shell.run("kubectl apply -f " + Resources.path("agent/cluster.yaml"));
    node = new Node(folder, server, /* volumeHealth= */ false);
    closer.register(node::close);
    driver = new BindDriver(folder, kubelet, disks);
    closer.register(driver::close);
    chart = new AgentChart(folder, server, client, shell, node);
    pods = new Workloads(client);
  }

  KubeApiServer server() {
    return server;
  }

  Disks disks() {
    return disks;
  }

  Node node() {
    return node;
  }

  BindDriver driver() {
    return driver;
  }

  Shell shell() {
    return shell;
  }

  Workloads pods() {
    return pods;
  }

  AgentChart chart() {
    return chart;
  }

  /** The output of {@code status}, and a last line with its exit code. */
  String status() {
    return status("--fail-on=Degraded --fail-on-gaps");
  }

  String status(String flags) {
    try {
      return shell.run(
          "java @jvm.options -jar target/health-monitor.jar status "
              + flags
              + " && echo exit 0 || echo exit $?");
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  void restartContainerOf(String pod) {
    String before = pods.containerId(pod);
    assertThat(node.kill(before)).isTrue();
    pods.await(
        pod,
        now ->
            now.getStatus().getContainerStatuses().stream()
                .allMatch(status ->
                    status.getState().getRunning() != null
                        && !status.getContainerID().equals(before)));
  }

  @Override
  public void close() throws IOException {
    closer.close();
  }
}
