package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.examples.monitor.Launcher;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** The node agents of the jar and of the native binary continue each other's Lease. */
@Timeout(600)
@Tag("nightly")
@EnabledIfSystemProperty(named = Launcher.NATIVE_PROPERTY, matches = "true")
class NativeAgentIT {

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final InMemoryApiServer server = agent.server();
  private final FakeDriver driver = agent.driver();

  @Test
  void eachTakesOverTheLeaseAndReadsTheOthersReport() throws Exception {
    agent.runPodWithHealthyMount("healthy", "plain");
    agent.runPodWithLostMount("lost", "plain");
    var uids = new HashSet<String>();
    var reports = new ArrayList<String>();

    for (Launcher launcher : List.of(Launcher.JAR, Launcher.BINARY, Launcher.JAR)) {
      String reason = "Outage" + reports.size();
      JsonNode metadata = runUntilReported(launcher, reason).path("metadata");
      uids.add(metadata.path("uid").asText());
      String report = metadata.path("annotations").path("csihealth.github.io/node-report").asText();
      // The reason and the times differ in each run.
      reports.add(report.replace(reason, "").replaceAll("\\d{4}-[^Z]+Z", "TIME"));
    }

    assertThat(uids).hasSize(1);
    assertThat(reports).containsOnly(reports.get(0));
  }

  /** Returns the Lease, once the agent has stored a backend's fault with this reason in it. */
  private JsonNode runUntilReported(Launcher launcher, String reason) throws Exception {
    agent.setBackendHealth(StorageHealthErrorType.STORAGE_UNREACHABLE, reason, "");
    List<String> command =
        MonitorProcess.command(
            launcher,
            "node",
            "--node-name=node",
            "--kubelet-dir=" + agent.kubeletDirectory(),
            "--check-interval=100ms",
            "--lease-namespace=storage",
            "--annotate-pods",
            "--driver-socket=polled=" + driver.endpoint());
    MonitorProcess process = MonitorProcess.start(onASharedMount(command), server.kubeconfig());
    try {
      process.until(
          "the faults are reported",
          () -> lease().contains(reason) && lease().contains("MountMissing"));
      process.until(
          "the pod is annotated", () -> server.list("pods").toString().contains("MountMissing"));
      // "nodeAgent" counts the PVCs that the agent has checked.
      assertThat(status(Launcher.BINARY)).contains(reason, "MountMissing", "\"nodeAgent\":2");
      assertThat(status(Launcher.JAR)).contains(reason, "MountMissing", "\"nodeAgent\":2");
      return new JsonMapper().readTree(lease());
    } finally {
      // stop() would fail if the shutdown took longer than the agent's grace period of 5 seconds.
      process.signal("TERM");
      process.exitCode(); // Waits for the exit.
    }
  }

  /**
   * The agent insists on mount propagation, which it gets in a private namespace. This needs root.
   */
  private List<String> onASharedMount(List<String> command) {
    String script = "mount --bind --make-shared \"$0\" \"$0\" && exec \"$@\"";
    var words =
        new ArrayList<>(
            List.of("unshare", "--mount", "sh", "-c", script, agent.kubeletDirectory().toString()));
    words.addAll(command);
    return words;
  }

  private String lease() {
    return server.get("leases", "storage", "csi-health-node.node").orElse("");
  }

  private String status(Launcher launcher) throws IOException {
    Path kubeconfig =
        Files.writeString(agent.kubeletDirectory().resolve("kubeconfig"), server.kubeconfig());
    return Program.spawn(
            MonitorProcess.command(launcher, "status", "-o=json", "--kubeconfig=" + kubeconfig))
        .out();
  }
}
