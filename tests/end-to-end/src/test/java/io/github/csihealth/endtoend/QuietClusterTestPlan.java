package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodSecurityContextBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import java.io.Closeable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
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

/** An ordinary cluster raises no alarm, and a fault does not vanish when its pod is replaced. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(900)
class QuietClusterTestPlan {

  /** As in docs/status.md. */
  private static final String DOCUMENTED_FLAGS =
      "--fail-on=Inaccessible --fail-on-gaps --accept-gap=not-mounted,not-csi,terminating";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private final AgentCluster cluster = new AgentCluster();
  private AgentPod agent;

  @BeforeAll
  @Timeout(900)
  void startCluster() throws Exception {
    cluster.start(folder);
    agent = cluster.chart.start("--set checkInterval=1s,annotatePods=false");
    agent.awaitReady();
  }

  /** The tests read the health of all pods, so a fault that stayed would fail the later ones. */
  @AfterEach
  void deletePods() {
    cluster.pods.deleteAll();
  }

  @Test
  @Order(1)
  @SuppressWarnings("try") // The pods must go while their driver can still unmount.
  void aFinishedJobASparePvcARotatedFileAndTheExampleDriverAreHealthy() throws Exception {
    Workloads pods = cluster.pods;
    cluster.disks.run("memory job; memory secrets; echo old > secrets/key");
    pods.bind("spare", BindDriver.NAME);
    pods.create("job");
    pods.createWithShell(
        "secrets", spec -> spec.getContainers().get(0).getVolumeMounts().get(0).setSubPath("key"));
    try (var example = new FolderDriver(folder, cluster.node.kubeletFolder());
        Closeable cleanup = pods::deleteAll) {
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
      var history = new MetricHistory(cluster.shell, this::scrapeAfterAWholeRound);
      history.record(60);
      history.assertNoAlert(folder);
    }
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

  @Test
  @Order(3)
  void podsThatComeAndGoRaiseNoAlertAndLeaveNoGap() throws Exception {
    cluster.disks.run("memory reports");
    cluster.pods.bind("reports", BindDriver.NAME);
    var history = new MetricHistory(cluster.shell, this::scrapeAfterAWholeRound);
    for (String pod : List.of("report-1", "report-2", "report-3")) {
      cluster.pods.createWithShell(pod, "reports", spec -> {});
      assertThat(cluster.status(DOCUMENTED_FLAGS)).endsWith("exit 0\n");
      history.record(10);
      cluster.pods.awaitPhase(pod, "Running");
      cluster.pods.delete(pod);
      assertThat(cluster.status(DOCUMENTED_FLAGS)).endsWith("exit 0\n");
      history.record(10);
      cluster.pods.awaitRemoval(pod);
    }
    history.assertNoAlert(folder);
  }

  @Test
  @Order(4)
  void thePodsOfACronJobOnAFullVolumeKeepOneAlertFiring() throws Exception {
    cluster.disks.run("memory backups size=1m; fill backups");
    cluster.pods.bind("backups", BindDriver.NAME);
    var history = new MetricHistory(cluster.shell, this::scrapeAfterAWholeRound);
    for (int run = 0; run < 5; run++) {
      String pod = "backup-" + run;
      cluster.pods.createWithShell(pod, "backups", spec -> {});
      cluster.pods.awaitPhase(pod, "Running");
      assertThat(reasons()).containsExactly("VolumeFull");
      history.record(1);
      cluster.pods.delete(pod);
      cluster.pods.awaitRemoval(pod);
      history.record(9);
    }
    // The current rules leave such short pods to KubeJobFailed and KubePersistentVolumeFillingUp.
    history.assertOneAlertFrom(20, MetricHistory.DEPRECATED_RULES, folder);
  }

  @Test
  @Order(5)
  void aPodThatIsRecreatedDuringAnOutageKeepsOneAlertFiring() throws Exception {
    cluster.disks.run("fuse ledger 0");
    cluster.pods.createWithShell("ledger", spec -> {});
    cluster.pods.awaitPhase("ledger", "Running");
    cluster.disks.run("kill_daemon ledger; umount -cil ledger; rmdir ledger");
    assertThat(reasons()).containsExactly("MountDisconnected");
    var history = new MetricHistory(cluster.shell, this::scrapeAfterAWholeRound);
    history.record(10);

    cluster.pods.delete("ledger");
    cluster.pods.awaitRemoval("ledger");
    history.record(1);
    cluster.pods.createWithShell("ledger-next", "ledger", spec -> {});
    awaitFailedMount("ledger-next", "pv-ledger");
    assertThat(reasons()).containsExactly("MountFailed");
    history.record(60);
    history.assertOneAlertFrom(6, folder);
    assertThat(cluster.status(DOCUMENTED_FLAGS))
        .containsPattern("ledger-next .*MountFailed +agent +\\d+[sm] +MountVolume")
        .endsWith("exit 13\n");

    cluster.disks.run("memory ledger");
    cluster.pods.awaitPhase("ledger-next", "Running");
    assertThat(reasons()).isEmpty();
  }

  @Test
  @Order(6)
  void aDeadMountIsReportedWhileFsGroupKeepsItsPodFromStarting() throws Exception {
    Consumer<PodSpec> withFsGroup =
        spec -> spec.setSecurityContext(new PodSecurityContextBuilder().withFsGroup(1000L).build());
    cluster.disks.run("fuse shared 0");
    cluster.pods.createWithShell("shared", withFsGroup);
    cluster.pods.awaitPhase("shared", "Running");
    assertThat(reasons()).isEmpty();
    cluster.disks.run("kill_daemon shared");
    assertThat(reasons()).containsExactly("MountDisconnected");
    var history = new MetricHistory(cluster.shell, this::scrapeAfterAWholeRound);
    history.record(10);

    cluster.pods.delete("shared");
    cluster.pods.awaitRemoval("shared");
    cluster.pods.createWithShell("shared-next", "shared", withFsGroup);
    awaitFailedMount("shared-next", "applyFSGroup");
    assertThat(reasons()).containsExactly("MountDisconnected");
    history.record(60);
    history.assertOneAlertFrom(6, folder);
    assertThat(cluster.status(DOCUMENTED_FLAGS))
        .containsPattern("shared-next .*MountDisconnected")
        .endsWith("exit 13\n");
  }

  @Test
  @Order(7)
  void statusNamesTheSettingForAFuseMountThatDeniesTheAgent() {
    cluster.disks.run("fuse private 0 --no-allow-other");
    cluster.pods.createWithShell("private", spec -> {});
    cluster.pods.awaitPhase("private", "Running");
    assertThat(reasons()).containsExactly("MountCheckFailed");
    assertThat(cluster.status()).contains("securityContext.runAsGroup=0");
  }

  /** The agent needs the pod's status, which the kubelet may store seconds after the Event. */
  private void awaitFailedMount(String pod, String message) {
    eventually(
        "the kubelet fails", () -> cluster.pods.events("FailedMount").toString().contains(message));
    cluster.pods.await(pod, now -> now.getStatus().getStartTime() != null);
  }

  private Stream<String> scrapeAfterAWholeRound() {
    agent.awaitRound();
    agent.awaitRound();
    return agent.samples();
  }

  private List<String> reasons() {
    IntStream.range(0, 3).forEach(round -> agent.awaitRound());
    return agent.conditions().stream().map(labels -> labels.get("reason")).toList();
  }
}
