package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * A node agent on the node "node", with its API server and {@link FakeMounts}. It polls the driver
 * "polled", has no socket of the driver "plain", and excludes the driver "excluded" and the label
 * {@code health=off}.
 */
final class AgentFixture implements AutoCloseable {
  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start().named("polled");
  private final Map<String, UnixEndpoint> sockets =
      new HashMap<>(Map.of("polled", driver.endpoint()));
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final Path kubelet;

  /** Its requests never time out, so an agent that waits for a hung request stays blocked. */
  private final ApiConnection connection;

  private NodeAgent agent;

  /** Null unless the agent should be running. */
  private Future<?> result;

  AgentFixture() {
    try {
      kubelet = Files.createTempDirectory("kubelet");
      connection =
          ApiConnection.open(
              new ConfigBuilder(Config.fromKubeconfig(server.kubeconfig()))
                  .withRequestTimeout((int) NEVER.toMillis())
                  .build());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  InMemoryApiServer server() {
    return server;
  }

  FakeDriver driver() {
    return driver;
  }

  KubernetesApi api() {
    return connection.api();
  }

  Path kubeletDirectory() {
    return kubelet;
  }

  // ---- Volumes

  /** Runs a pod whose PVC and volume have its name, and returns the path of its mount. */
  Path runPodWithLostMount(String name, String driverName) throws IOException {
    String volume = server.boundClaim("shop", name, driverName, name).volumeName();
    String uid = server.runPod("shop", name, "node", name).uid();
    return FakeMounts.createLost(kubelet, uid, volume, driverName, name);
  }

  Path runPodWithHealthyMount(String name, String driverName) throws IOException {
    return FakeMounts.makeHealthy(runPodWithLostMount(name, driverName));
  }

  /** Makes the driver "polled" report one condition of its backend. */
  void setBackendHealth(StorageHealthErrorType status, String reason, String message) {
    driver.setStorageHealth(
        NodeGetStorageHealthResponse.StorageBackendHealth.newBuilder()
            .setStatus(status)
            .setReason(reason)
            .setMessage(message)
            .build());
  }

  // ---- Start and stop

  /** Lets the agent poll another driver. Call this before the start. */
  void addSocketOf(FakeDriver other) {
    sockets.put(other.name(), other.endpoint());
  }

  /** Starts an agent that annotates pods, and has no Lease. */
  void startAnnotating() {
    start(
        /* interval= */ Duration.ofMillis(50),
        /* annotates= */ true,
        /* lease= */ Optional.empty());
  }

  /** Starts an agent that runs in this pod, and publishes its results in a Lease. */
  void startWithLease(String podName, String podUid, Duration interval) {
    var place = new ReportPublisher.Place("storage", podName, podUid);
    start(interval, /* annotates= */ false, Optional.of(place));
  }

  void startWithLease() {
    startWithLease("agent", /* podUid= */ "1", Duration.ofMillis(100));
  }

  /** Returns once the first round is published. */
  void startAndAwaitLease() {
    startAndAwaitLease(Duration.ofMillis(100));
  }

  void startAndAwaitLease(Duration interval) {
    startWithLease("agent", /* podUid= */ "1", interval);
    eventually("it is published", () -> !server.list("leases").isEmpty());
  }

  private void start(Duration interval, boolean annotates, Optional<ReportPublisher.Place> lease) {
    var settings =
        new NodeAgent.Settings(
            "node",
            kubelet,
            interval,
            MountHealth.defaults().withTimeout(Duration.ofMinutes(1)),
            annotates,
            new Exclusions(Set.of("excluded"), Set.of("health=off")),
            sockets,
            /* timeout= */ Duration.ofMinutes(5));
    agent = new NodeAgent(connection, settings, lease);
    result =
        thread.submit(() -> {
          try (NodeAgent running = agent) {
            running.run();
          }
          return true;
        });
  }

  /** Waits until the agent exits by itself, and returns the cause. */
  Throwable awaitExit() {
    eventually("the agent exits", result::isDone);
    Throwable cause = catchThrowable(result::get).getCause();
    result = null;
    return cause;
  }

  /** Stops the agent, and fails if it had already exited. */
  void stop() {
    thread.shutdownNow();
    if (result != null) {
      Throwable cause = awaitExit();
      if (!(cause instanceof InterruptedException)) {
        throw new AssertionError("the agent has failed", cause);
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (server;
        driver;
        connection) {
      stop();
    } finally {
      MoreFiles.deleteRecursively(kubelet, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }

  // ---- What the agent reports

  ProbeResult readiness() {
    return agent.readiness();
  }

  Program status(String... flags) {
    return Program.status(server.kubeconfig(), flags);
  }

  String metrics() {
    return PrometheusTextFormatWriter.create().toDebugString(agent.registry().scrape());
  }

  /** Returns the pod, status, reason and driver of each condition in the metrics. */
  List<String> conditions() {
    return points("csi_health_node_volume_status")
        .map(DataPointSnapshot::getLabels)
        .map(labels ->
            String.join(
                " ",
                labels.get("pod"),
                labels.get("status"),
                labels.get("reason"),
                labels.get("driver_name")))
        .toList();
  }

  /** Waits for two whole rounds after the one that is under way. */
  void awaitRounds() {
    double before = rounds();
    eventually("two rounds", () -> rounds() > before + 2);
  }

  private double rounds() {
    return points("csi_health_node_rounds")
        .mapToDouble(point -> ((CounterDataPointSnapshot) point).getValue())
        .sum();
  }

  private Stream<DataPointSnapshot> points(String name) {
    return agent.registry().scrape().stream()
        .filter(metric -> metric.getMetadata().getName().startsWith(name))
        .flatMap(metric -> metric.getDataPoints().stream());
  }
}
