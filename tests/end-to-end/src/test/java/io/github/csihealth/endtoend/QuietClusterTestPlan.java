package io.github.csihealth.endtoend;

import static io.github.csihealth.endtoend.AgentCluster.STATUS_OK;
import static io.github.csihealth.endtoend.AgentCluster.STATUS_UNHEALTHY;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PodSecurityContextBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import java.io.Closeable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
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

/**
 * An ordinary cluster raises no alarm, and a fault does not vanish when its pod is replaced. The
 * shell commands are functions of {@code src/test/resources/disks.sh}; {@code fuse NAME 0} mounts
 * without an attribute cache.
 *
 * <p>The tests are ordered because their PVCs stay, and the first counts the unmounted ones. Each
 * test has PVCs of its own, so a new one may go anywhere after the first.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(900)
class QuietClusterTestPlan {

  private static final Consumer<PodSpec> DEFAULT_SPEC = spec -> {};

  /** As in docs/status.md. */
  private static final String DOCUMENTED_FLAGS =
      "--fail-on=Inaccessible --fail-on-gaps --accept-gap=not-mounted,not-csi,terminating";

  /** The minute, counted from 0, in which CsiVolumeInaccessible has its seven samples. */
  private static final int INACCESSIBLE_ALERT_MINUTE = 6;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private final AgentCluster cluster = new AgentCluster();
  private AgentPod agent;

  @BeforeAll
  @Timeout(900)
  void startCluster() throws Exception {
    cluster.start(folder);
    startAgent();
  }

  /** The tests read the health of all pods, so a fault that stayed would fail the later ones. */
  @AfterEach
  void deletePods() {
    cluster.pods().deleteAll();
  }

  @Test
  @Order(1)
  @SuppressWarnings("try") // The pods must go while their driver can still unmount.
  void aFinishedJobASparePvcARotatedFileAndTheExampleDriverAreHealthy() throws Exception {
    Workloads pods = cluster.pods();
    cluster.disks().run("memory job; memory secrets; echo old > secrets/key");
    pods.createBoundClaim("spare", BindDriver.NAME);
    pods.create("job");
    pods.createWithShell(
        "secrets", spec -> spec.getContainers().get(0).getVolumeMounts().get(0).setSubPath("key"));
    try (var example = new FolderDriver(folder, cluster.node().kubeletFolder());
        Closeable cleanup = pods::deleteAll) {
      Path data = example.create("folder");
      pods.create("folder", FolderDriver.NAME);
      List.of("job", "secrets", "folder").forEach(pod -> pods.awaitPhase(pod, "Running"));
      eventually("the pod writes to its volume", () -> Files.exists(data.resolve("hello")));
      assertThat(cluster.node().terminate(pods.containerId("job"))).isTrue();
      pods.awaitPhase("job", "Succeeded");
      cluster.disks().run("echo new > secrets/next; mv secrets/next secrets/key");

      // The rotated file is reported, but must fail neither status nor an alert.
      assertThat(awaitReasons()).containsExactly("MountSourceReplaced");
      assertThat(agent.value("volumes")).as("secrets and folder").isEqualTo(2);
      // The PVCs spare and job are not mounted.
      assertThat(cluster.status(DOCUMENTED_FLAGS)).contains("not-mounted (2)").endsWith(STATUS_OK);
      var history = new MetricHistory(cluster.shell(), this::scrapeAfterAWholeRound);
      history.recordMinutes(60);
      history.assertNoAlert(folder);
    }
  }

  @Test
  @Order(2)
  @SuppressWarnings("try") // The open file keeps the driver from unmounting.
  void aFaultStaysReportedUntilItsVolumeIsUnmounted() throws Exception {
    cluster.disks().run("memory busy size=1m");
    cluster.pods().createWithShell("busy", DEFAULT_SPEC);
    cluster.pods().awaitPhase("busy", "Running");
    cluster.disks().run("fill busy");
    assertThat(awaitReasons()).containsExactly("VolumeFull");

    try (var busy = Files.newInputStream(Path.of(cluster.driver().target("busy"), "filler"))) {
      cluster.pods().delete("busy");
      cluster.pods().awaitPhase("busy", "Failed");
      assertThat(awaitReasons()).containsExactly("VolumeFull");

      agent.delete();
      agent.awaitExit();
      startAgent();
      assertThat(awaitReasons()).as("after a restart").containsExactly("VolumeFull");
      assertThat(cluster.status()).containsPattern("busy .*VolumeFull").endsWith(STATUS_UNHEALTHY);
    }
    cluster.pods().awaitRemoval("busy");
    assertThat(awaitReasons()).isEmpty();
  }

  @Test
  @Order(3)
  void podsThatComeAndGoRaiseNoAlertAndLeaveNoGap() throws Exception {
    cluster.disks().run("memory reports");
    cluster.pods().createBoundClaim("reports", BindDriver.NAME);
    var history = new MetricHistory(cluster.shell(), this::scrapeAfterAWholeRound);
    for (String pod : List.of("report-1", "report-2", "report-3")) {
      cluster.pods().createWithShell(pod, "reports", DEFAULT_SPEC);
      assertThat(cluster.status(DOCUMENTED_FLAGS)).endsWith(STATUS_OK);
      history.recordMinutes(10);
      cluster.pods().awaitPhase(pod, "Running");
      cluster.pods().delete(pod);
      assertThat(cluster.status(DOCUMENTED_FLAGS)).endsWith(STATUS_OK);
      history.recordMinutes(10);
      cluster.pods().awaitRemoval(pod);
    }
    history.assertNoAlert(folder);
  }

  @Test
  @Order(4)
  void thePodsOfACronJobOnAFullVolumeAreReportedButRaiseNoAlert() throws Exception {
    cluster.disks().run("memory backups size=1m; fill backups");
    cluster.pods().createBoundClaim("backups", BindDriver.NAME);
    var history = new MetricHistory(cluster.shell(), this::scrapeAfterAWholeRound);
    for (int run = 0; run < 5; run++) { // Every ten minutes, a pod runs for one.
      String pod = "backup-" + run;
      cluster.pods().createWithShell(pod, "backups", DEFAULT_SPEC);
      cluster.pods().awaitPhase(pod, "Running");
      assertThat(awaitReasons()).containsExactly("VolumeFull");
      history.recordMinutes(1);
      cluster.pods().delete(pod);
      cluster.pods().awaitRemoval(pod);
      history.recordMinutes(9);
    }
    // The rules leave such short pods to KubeJobFailed and KubePersistentVolumeFillingUp.
    history.assertNoAlertAboutAPvc(folder);
  }

  @Test
  @Order(5)
  void aPodThatIsRecreatedDuringAnOutageKeepsOneAlertFiring() throws Exception {
    cluster.disks().run("fuse ledger 0");
    cluster.pods().createWithShell("ledger", DEFAULT_SPEC);
    cluster.pods().awaitPhase("ledger", "Running");
    cluster.disks().run("kill_daemon ledger; umount -cil ledger; rmdir ledger");
    assertThat(awaitReasons()).containsExactly("MountDisconnected");
    var history = new MetricHistory(cluster.shell(), this::scrapeAfterAWholeRound);
    history.recordMinutes(10);

    cluster.pods().delete("ledger");
    cluster.pods().awaitRemoval("ledger");
    history.recordMinutes(1);
    cluster.pods().createWithShell("ledger-next", "ledger", DEFAULT_SPEC);
    awaitFailedMount("ledger-next", "pv-ledger");
    assertThat(awaitReasons()).containsExactly("MountFailed");
    history.recordMinutes(60);
    history.assertOneAlertFrom(INACCESSIBLE_ALERT_MINUTE, folder);
    assertThat(cluster.status(DOCUMENTED_FLAGS))
        .containsPattern("ledger-next .*MountFailed +agent +\\d+[sm] +MountVolume")
        .endsWith(STATUS_UNHEALTHY);

    cluster.disks().run("memory ledger");
    cluster.pods().awaitPhase("ledger-next", "Running");
    assertThat(awaitReasons()).isEmpty();
  }

  @Test
  @Order(6)
  void aDeadMountIsReportedWhileFsGroupKeepsItsPodFromStarting() throws Exception {
    Consumer<PodSpec> withFsGroup =
        spec -> spec.setSecurityContext(new PodSecurityContextBuilder().withFsGroup(1000L).build());
    cluster.disks().run("fuse shared 0");
    cluster.pods().createWithShell("shared", withFsGroup);
    cluster.pods().awaitPhase("shared", "Running");
    assertThat(awaitReasons()).isEmpty();
    cluster.disks().run("kill_daemon shared");
    assertThat(awaitReasons()).containsExactly("MountDisconnected");
    var history = new MetricHistory(cluster.shell(), this::scrapeAfterAWholeRound);
    history.recordMinutes(10);

    cluster.pods().delete("shared");
    cluster.pods().awaitRemoval("shared");
    cluster.pods().createWithShell("shared-next", "shared", withFsGroup);
    awaitFailedMount("shared-next", "applyFSGroup");
    assertThat(awaitReasons()).containsExactly("MountDisconnected");
    history.recordMinutes(60);
    history.assertOneAlertFrom(INACCESSIBLE_ALERT_MINUTE, folder);
    assertThat(cluster.status(DOCUMENTED_FLAGS))
        .containsPattern("shared-next .*MountDisconnected")
        .endsWith(STATUS_UNHEALTHY);
  }

  @Test
  @Order(7)
  void statusNamesTheSettingForAFuseMountThatDeniesTheAgent() {
    cluster.disks().run("fuse private 0 --no-allow-other");
    cluster.pods().createWithShell("private", DEFAULT_SPEC);
    cluster.pods().awaitPhase("private", "Running");
    assertThat(awaitReasons()).containsExactly("MountCheckFailed");
    assertThat(cluster.status()).contains("securityContext.runAsGroup=0");
  }

  /** The agent needs the pod's status, which the kubelet may store seconds after the Event. */
  private void awaitFailedMount(String pod, String message) {
    eventually(
        "the kubelet fails",
        () -> cluster.pods().events("FailedMount").toString().contains(message));
    cluster.pods().await(pod, now -> now.getStatus().getStartTime() != null);
  }

  /** Waits for two rounds to end, because the first may have begun already. */
  private Stream<String> scrapeAfterAWholeRound() {
    agent.awaitRound();
    agent.awaitRound();
    return agent.samples();
  }

  /** Returns the reasons of all conditions, once the agent has seen the last change. */
  private List<String> awaitReasons() {
    agent.awaitThreeRounds();
    return agent.conditions().stream().map(labels -> labels.get("reason")).toList();
  }

  private void startAgent() throws Exception {
    agent = cluster.chart().start("--set checkInterval=1s,annotatePods=false");
    agent.awaitReady();
  }
}
