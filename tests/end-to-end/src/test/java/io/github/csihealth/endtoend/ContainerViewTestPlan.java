package io.github.csihealth.endtoend;

import static io.github.csihealth.endtoend.AgentCluster.STATUS_UNHEALTHY;
import static io.github.csihealth.endtoend.AgentCluster.STATUS_UNKNOWN;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the agent's verdict with a write from inside the container, around each fault. The shell
 * commands are functions of {@code src/test/resources/disks.sh}, on the pod's $disk and the $target
 * at which the driver has published it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class ContainerViewTestPlan {

  private static final String WRITE = "echo hello > /data/file-$$";
  private static final String NO_CONDITION = "";
  private static final Consumer<PodSpec> DEFAULT_SPEC = spec -> {};

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private final AgentCluster cluster = new AgentCluster();
  private AgentPod agent;
  private boolean hasHostPid = true;
  private int podCount;

  /** Also the name of its PVC and of its disk. */
  private String pod;

  @BeforeAll
  @Timeout(900)
  void startCluster() throws Exception {
    cluster.start(folder);
    startAgent();
  }

  @BeforeEach
  void namePod() {
    pod = "pod-" + ++podCount;
  }

  @AfterEach
  void deletePod() {
    cluster.pods().delete(pod);
  }

  @ParameterizedTest(name = "hostPID: {0}")
  @ValueSource(booleans = {true, false})
  void aDeadFuseMountStaysAFaultUntilTheContainerRestarts(boolean hostPid) throws Exception {
    useHostPid(hostPid);
    runOnHost("fuse $disk");
    startHealthyPod(DEFAULT_SPEC);
    runOnHost("kill_daemon $disk");
    assertCannotWriteAndAgentReports("Inaccessible/MountDisconnected");
    runOnHost("unpublish $target; umount $disk; fuse $disk; publish $disk $target");
    assertCannotWriteAndAgentReports("Inaccessible/PodRestartRequired");
    stopAgent();
    startAgent();
    assertCannotWriteAndAgentReports("Inaccessible/PodRestartRequired");
    assertThat(recoveries()).isEmpty();
    cluster.restartContainerOf(pod);
    assertWritesAndAgentReports(NO_CONDITION);
    assertThat(recoveries()).hasSize(1);
  }

  @Test
  void aMountThatIsReplacedWhileTheAgentIsDownIsFound() throws Exception {
    useHostPid(/* hostPid= */ true);
    runOnHost("fuse $disk");
    startHealthyPod(DEFAULT_SPEC);
    stopAgent();
    assertThat(cluster.status()).contains("default/" + pod, "no longer renews", STATUS_UNKNOWN);
    runOnHost(
        "kill_daemon $disk; unpublish $target; umount $disk; fuse $disk; publish $disk $target");
    startAgent();
    assertCannotWriteAndAgentReports("Inaccessible/PodRestartRequired");
    assertThat(cluster.status()).contains("next step for PodRestartRequired", STATUS_UNHEALTHY);
    cluster.restartContainerOf(pod);
    assertWritesAndAgentReports(NO_CONDITION);
  }

  @ParameterizedTest(name = "hostPID: {0}")
  @ValueSource(booleans = {true, false})
  void aMountOnTopReachesAContainerWithPropagation(boolean hostPid) throws Exception {
    useHostPid(hostPid);
    runOnHost("fuse $disk");
    startHealthyPod(spec -> mountOf(spec).setMountPropagation("HostToContainer"));
    runOnHost("kill_daemon $disk");
    assertCannotWriteAndAgentReports("Inaccessible/MountDisconnected");
    runOnHost("fuse $disk.next; mount -c --bind $disk.next $target");
    assertWritesAndAgentReports(NO_CONDITION);
    runOnHost("umount -ci $target");
  }

  @ParameterizedTest(name = "hostPID: {0}")
  @ValueSource(booleans = {true, false})
  void aMountThatOnlyTheHostHasLostPutsTheNextStartAtRisk(boolean hostPid) throws Exception {
    useHostPid(hostPid);
    runOnHost("memory $disk");
    startHealthyPod(DEFAULT_SPEC);
    runOnHost("umount $target");
    assertWritesAndAgentReports("Degraded/HostMountMissing");
    runOnHost("mount --bind $disk $target");
    assertWritesAndAgentReports(NO_CONDITION);

    runOnHost("umount $target; rm $disk/*");
    cluster.restartContainerOf(pod);
    assertWritesAndAgentReports("Inaccessible/MountMissing");
    assertThat(cluster.disks().path(pod))
        .as("the write went to the node's disk")
        .isEmptyDirectory();
    runOnHost("rm $target/*; mount --bind $disk $target");
    assertWritesAndAgentReports("Inaccessible/PodRestartRequired");
    assertThat(cluster.disks().path(pod)).isEmptyDirectory();
    cluster.restartContainerOf(pod);
    assertWritesAndAgentReports(NO_CONDITION);
    assertThat(cluster.disks().path(pod)).isNotEmptyDirectory();
  }

  @Test
  void aDeletedSubPathIsAFaultUntilTheContainerRestarts() throws Exception {
    useHostPid(/* hostPid= */ true);
    runOnHost("memory $disk");
    startHealthyPod(spec -> mountOf(spec).setSubPath("tables"));
    runOnHost("rm -r $disk/tables; mkdir $disk/tables");
    assertCannotWriteAndAgentReports("Inaccessible/MountSourceDeleted");
    cluster.restartContainerOf(pod);
    assertWritesAndAgentReports(NO_CONDITION);
  }

  @Test
  void aWritableVolumeThatIsReadOnlyFromTheStartIsAFault() throws Exception {
    useHostPid(/* hostPid= */ true);
    runOnHost("memory $disk; mount -o remount,ro $disk");
    cluster.pods().createWithShell(pod, DEFAULT_SPEC);
    cluster.pods().awaitPhase(pod, "Running");
    assertCannotWriteAndAgentReports("Degraded/FilesystemReadOnly");
    runOnHost("mount -o remount,rw $disk; mount -o remount,bind,rw $target");
    cluster.restartContainerOf(pod);
    assertWritesAndAgentReports(NO_CONDITION);
  }

  @Test
  void anInitContainerThatFailsOnAFullVolumeIsReported() throws Exception {
    useHostPid(/* hostPid= */ true);
    runOnHost("memory $disk size=1m; fill $disk");
    cluster
        .pods()
        .createWithShell(
            pod,
            spec ->
                spec.setInitContainers(
                    List.of(
                        new ContainerBuilder(spec.getContainers().get(0))
                            .withName("init")
                            .withArgs("-c", WRITE)
                            .build())));
    cluster
        .pods()
        .await(
            pod,
            now ->
                now.getStatus().getInitContainerStatuses().stream()
                    .anyMatch(init -> init.getRestartCount() > 0));
    assertAgentReports("Degraded/VolumeFull");
    assertThat(cluster.pods().get(pod).getStatus().getPhase()).isEqualTo("Pending");
    runOnHost("rm $disk/filler");
    cluster.pods().awaitPhase(pod, "Running");
    assertWritesAndAgentReports(NO_CONDITION);
  }

  @Test
  void aRepairWhileTheAgentIsDownIsAnnounced() throws Exception {
    useHostPid(/* hostPid= */ true);
    runOnHost("memory $disk size=1m");
    startHealthyPod(DEFAULT_SPEC);
    runOnHost("fill $disk");
    assertCannotWriteAndAgentReports("Degraded/VolumeFull");
    stopAgent();
    runOnHost("rm $disk/filler");
    startAgent();
    assertWritesAndAgentReports(NO_CONDITION);
    assertThat(recoveries()).hasSize(1);
  }

  @Test
  void aPodThatCannotMountIsNamedByStatus() throws Exception {
    useHostPid(/* hostPid= */ true);
    cluster.pods().createWithShell(pod, DEFAULT_SPEC); // The driver finds no disk.
    eventually(
        "the kubelet gives up",
        () -> cluster.pods().events("FailedMount").toString().contains("pv-" + pod));
    assertThat(cluster.status())
        .contains("Pod default/" + pod + " waits", "MountVolume.SetUp failed", STATUS_UNKNOWN);
    assertAgentReports(NO_CONDITION); // It reports MountFailed only after three minutes.
    runOnHost("memory $disk");
    cluster.pods().awaitPhase(pod, "Running");
    assertWritesAndAgentReports(NO_CONDITION);
    assertThat(cluster.status()).doesNotContain("default/" + pod + " ");
  }

  private void startAgent() throws Exception {
    agent =
        cluster.chart().start("--set checkInterval=1s,annotatePods=false,hostPID=" + hasHostPid);
    agent.awaitReady();
  }

  private void stopAgent() {
    agent.delete();
    agent.awaitExit();
  }

  /** Restarts the agent if it runs with the other value of the chart's hostPID. */
  private void useHostPid(boolean hostPid) throws Exception {
    if (hostPid != hasHostPid) {
      hasHostPid = hostPid;
      stopAgent();
      startAgent();
    }
  }

  private void startHealthyPod(Consumer<PodSpec> change) {
    cluster.pods().createWithShell(pod, change);
    cluster.pods().awaitPhase(pod, "Running");
    assertWritesAndAgentReports(NO_CONDITION);
  }

  private static VolumeMount mountOf(PodSpec spec) {
    return spec.getContainers().get(0).getVolumeMounts().get(0);
  }

  /** Runs functions of {@code disks.sh}. $disk is the pod's disk, published at $target. */
  private void runOnHost(String commands) {
    String target = String.valueOf(cluster.driver().target(pod)); // Unused until it is published.
    cluster.disks().run("disk=$1 target=$2; " + commands, pod, target);
  }

  private void assertWritesAndAgentReports(String verdict) {
    assertThat(writeInContainer()).as("a write in the container").isTrue();
    assertAgentReports(verdict);
  }

  private void assertCannotWriteAndAgentReports(String verdict) {
    assertThat(writeInContainer()).as("a write in the container").isFalse();
    assertAgentReports(verdict);
  }

  private boolean writeInContainer() {
    return cluster.node().exec(cluster.pods().containerId(pod), WRITE);
  }

  /** The verdict is each condition of the pod, as "status/reason". */
  private void assertAgentReports(String verdict) {
    agent.awaitThreeRounds();
    assertThat(
            agent.conditions().stream()
                .filter(labels -> labels.get("pod").equals(pod))
                .map(labels -> labels.get("status") + "/" + labels.get("reason"))
                .collect(Collectors.joining(", ")))
        .isEqualTo(verdict);
  }

  private List<String> recoveries() {
    return cluster.pods().events("VolumeHealthRecovered").stream()
        .filter(message -> message.contains("PVC " + pod + ")"))
        .toList();
  }
}
