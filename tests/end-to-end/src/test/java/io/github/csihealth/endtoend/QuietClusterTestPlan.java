package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** An ordinary cluster raises no alarm, and a fault does not vanish when its pod is deleted. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(300)
class QuietClusterTestPlan {

  /** As in docs/status.md. */
  private static final String DOCUMENTED_FLAGS =
      "--fail-on=Inaccessible --fail-on-gaps --accept-gap=not-mounted,not-csi";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private final AgentCluster cluster = new AgentCluster();
  private AgentPod agent;

  @BeforeAll
  void startCluster() throws Exception {
    cluster.start(folder);
    agent = cluster.chart.start("--set checkInterval=1s,annotatePods=false");
    agent.awaitReady();
  }

  @Test
  @Order(1)
  void aFinishedJobASparePvcARotatedFileAndTheExampleDriverAreHealthy() throws Exception {
    Workloads pods = cluster.pods;
    cluster.disks.run("memory job; memory secrets; echo old > secrets/key");
    pods.bind("spare", BindDriver.NAME);
    pods.create("job");
    pods.createWithShell(
        "secrets", spec -> spec.getContainers().get(0).getVolumeMounts().get(0).setSubPath("key"));
    try (var example = new FolderDriver(folder, cluster.node.kubeletFolder())) {
      Path data = example.create("folder");
      pods.create("folder", FolderDriver.NAME);
      List.of("job", "secrets", "folder").forEach(pod -> pods.awaitPhase(pod, "Running"));
      eventually("the pod writes to its volume", () -> Files.exists(data.resolve("hello")));
      assertThat(cluster.node.terminate(pods.containerId("job"))).isTrue();
      pods.awaitPhase("job", "Succeeded");
      cluster.disks.run("echo new > secrets/next; mv secrets/next secrets/key");

      assertThat(reasons()).containsExactly("MountSourceReplaced");
      assertThat(agent.value("volumes")).isEqualTo(2);
      assertThat(cluster.status(DOCUMENTED_FLAGS)).contains("not-mounted (2)").endsWith("exit 0\n");
      assertNoAlertWithinAnHour();

      pods.delete("folder");
      pods.delete("secrets");
      pods.awaitRemoval("folder");
      pods.awaitRemoval("secrets");
    }
  }

  /** Evaluates the chart's alerts as if the agent's metrics stayed as they are. */
  private void assertNoAlertWithinAnHour() throws Exception {
    ObjectNode file = new JsonMapper().createObjectNode();
    file.putArray("rule_files").add(Path.of("chart/alerts.yaml").toAbsolutePath().toString());
    ObjectNode test = file.putArray("tests").addObject().put("interval", "1m");
    for (String line : agent.samples().toList()) {
      int blank = line.lastIndexOf(' ');
      test.withArray("input_series")
          .addObject()
          .put("series", line.substring(0, blank))
          .put("values", line.contains("_total") ? "0+2x60" : line.substring(blank + 1) + "x60");
    }
    test.putArray("promql_expr_test")
        .addObject()
        .put("expr", "ALERTS")
        .put("eval_time", "55m")
        .putArray("exp_samples");
    Path path = Files.writeString(folder.resolve("alerts-test.yaml"), file.toString());
    assertThat(cluster.shell.run("promtool test rules " + path + " 2>&1")).contains("SUCCESS");
  }

  @Test
  @Order(2)
  @SuppressWarnings("try") // The open file keeps the driver from unmounting.
  void aFaultStaysReportedUntilItsVolumeIsUnmounted() throws Exception {
    cluster.disks.run("memory busy size=1m");
    cluster.pods.createWithShell("busy", spec -> {});
    cluster.pods.awaitPhase("busy", "Running");
    cluster.disks.run("fill busy");
    assertThat(reasons()).containsExactly("VolumeFull");

    try (var busy = Files.newInputStream(Path.of(cluster.driver.target("busy"), "filler"))) {
      cluster.pods.delete("busy");
      cluster.pods.awaitPhase("busy", "Failed");
      assertThat(reasons()).containsExactly("VolumeFull");

      agent.pod().delete();
      agent.awaitExit();
      agent = cluster.chart.start("--set checkInterval=1s,annotatePods=false");
      agent.awaitReady();
      assertThat(reasons()).as("after a restart").containsExactly("VolumeFull");
      assertThat(cluster.status()).containsPattern("busy .*VolumeFull").endsWith("exit 13\n");
    }
    cluster.pods.awaitRemoval("busy");
    assertThat(reasons()).isEmpty();
  }

  private List<String> reasons() {
    IntStream.range(0, 3).forEach(round -> agent.awaitRound());
    return agent.conditions().stream().map(labels -> labels.get("reason")).toList();
  }
}
