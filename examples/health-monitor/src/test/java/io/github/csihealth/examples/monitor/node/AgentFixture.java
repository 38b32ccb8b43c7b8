package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node for an agent without root: a link to /proc is a healthy volume, and a plain folder is a
 * lost mount.
 */
abstract class AgentFixture {

  @AutoClose final InMemoryApiServer server = InMemoryApiServer.start();
  @AutoClose final FakeDriver driver = FakeDriver.start().named("polled");

  /** Its requests never time out, so an agent that waits for a hung request stays blocked. */
  @AutoClose
  final ApiConnection connection =
      ApiConnection.open(
          new ConfigBuilder(Config.fromKubeconfig(server.kubeconfig()))
              .withRequestTimeout((int) NEVER.toMillis())
              .build());

  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  @TempDir Path kubelet;

  /** Each test class creates it. */
  NodeAgent agent;

  /** Null unless the agent should be running. */
  private Future<?> result;

  NodeAgent.Settings settings(Duration interval, boolean annotatesPods) {
    return settings(interval, annotatesPods, Map.of("polled", driver.endpoint()));
  }

  NodeAgent.Settings settings(
      Duration interval, boolean annotatesPods, Map<String, UnixEndpoint> sockets) {
    return new NodeAgent.Settings(
        "node",
        kubelet,
        interval,
        MountHealth.defaults().withTimeout(Duration.ofMinutes(1)),
        annotatesPods,
        new Exclusions(Set.of("excluded"), Set.of("health=off")),
        sockets,
        Duration.ofMinutes(5));
  }

  void start() {
    result =
        thread.submit(
            () -> {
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
  @AfterEach
  void stop() {
    thread.shutdownNow();
    if (result != null) {
      Throwable cause = awaitExit();
      if (!(cause instanceof InterruptedException)) {
        throw new AssertionError("the agent has failed", cause);
      }
    }
  }

  /** Runs a pod whose PVC and volume have its name, and returns its mount, which is lost. */
  Path publish(String name, String driverName) throws IOException {
    String volume = server.boundClaim("shop", name, driverName, name).volumeName();
    return mountIn(server.runPod("shop", name, "node", name).uid(), volume, driverName, name);
  }

  /** Creates what the kubelet keeps for a pod's volume. */
  Path mountIn(String podUid, String volume, String driverName, String handle) throws IOException {
    Path mount =
        Files.createDirectories(
            kubelet.resolve("pods/" + podUid + "/volumes/kubernetes.io~csi/" + volume + "/mount"));
    Files.writeString(
        mount.resolveSibling("vol_data.json"),
        "{\"driverName\": \"%s\", \"volumeHandle\": \"%s\"}".formatted(driverName, handle));
    return mount;
  }

  static void link(Path mount, String target) throws IOException {
    Files.delete(mount);
    Files.createSymbolicLink(mount, Path.of(target));
  }
}
