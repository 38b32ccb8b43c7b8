package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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

/** Compares the agent's verdict with a write from inside the container, around each fault. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class ContainerViewTestPlan {

  private static final String WRITE = "echo hello > /data/file-$$";
  private static final String HEALTHY = "";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private final AgentCluster cluster = new AgentCluster();
  private AgentPod agent;
  private boolean hasHostPid = true;
  private int pods;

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
    pod = "pod-" + ++pods;
  }

  @AfterEach
  void deletePod() {
    cluster.pods.delete(pod);
  }

  @ParameterizedTest(name = "hostPID: {0}")
  @ValueSource(booleans = {true, false})
  void aDeadFuseMountStaysAFaultUntilTheContainerRestarts(boolean hostPid) throws Exception {
    useHostPid(hostPid);
    run("fuse $1");
    startPod(spec -> {});
    run("kill_daemon $1");
    assertVerdict(false, "Inaccessible/MountDisconnected");
    run("unpublish $2; umount $1; fuse $1; publish $1 $2");
    assertVerdict(false, "Inaccessible/PodRestartRequired");
    stopAgent();
    startAgent();
    assertVerdict(false, "Inaccessible/PodRestartRequired");
    assertThat(recoveries()).isEmpty();
    cluster.restartContainerOf(pod);
    assertVerdict(true, HEALTHY);
    assertThat(recoveries()).hasSize(1);
  }

  @Test
  void aMountThatIsReplacedWhileTheAgentIsDownIsFound() throws Exception {
    useHostPid(true);
    run("fuse $1");
    startPod(spec -> {});
    stopAgent();
    assertThat(cluster.status()).contains("default/" + pod, "no longer renews", "exit 14");
    run("kill_daemon $1; unpublish $2; umount $1; fuse $1; publish $1 $2");
    startAgent();
    assertVerdict(false, "Inaccessible/PodRestartRequired");
    assertThat(cluster.status()).contains("next step for PodRestartRequired", "exit 13");
    cluster.restartContainerOf(pod);
    assertVerdict(true, HEALTHY);
  }

  @ParameterizedTest(name = "hostPID: {0}")
  @ValueSource(booleans = {true, false})
  void aMountOnTopReachesAContainerWithPropagation(boolean hostPid) throws Exception {
    useHostPid(hostPid);
    run("fuse $1");
    startPod(spec -> mountOf(spec).setMountPropagation("HostToContainer"));
    run("kill_daemon $1");
    assertVerdict(false, "Inaccessible/MountDisconnected");
    run("fuse $1.next; mount -c --bind $1.next $2");
    assertVerdict(true, HEALTHY);
    run("umount -ci $2");
  }

  @ParameterizedTest(name = "hostPID: {0}")
  @ValueSource(booleans = {true, false})
  void aMountThatOnlyTheHostHasLostPutsTheNextStartAtRisk(boolean hostPid) throws Exception {
    useHostPid(hostPid);
    run("memory $1");
    startPod(spec -> {});
    run("umount $2");
    assertVerdict(true, "Degraded/HostMountMissing");
    run("mount --bind $1 $2");
    assertVerdict(true, HEALTHY);

    run("umount $2; rm $1/*");
    cluster.restartContainerOf(pod);
    assertVerdict(true, "Inaccessible/MountMissing");
    assertThat(cluster.disks.path(pod)).as("the write went to the node's disk").isEmptyDirectory();
    run("rm $2/*; mount --bind $1 $2");
    assertVerdict(true, "Inaccessible/PodRestartRequired");
    assertThat(cluster.disks.path(pod)).isEmptyDirectory();
    cluster.restartContainerOf(pod);
    assertVerdict(true, HEALTHY);
    assertThat(cluster.disks.path(pod)).isNotEmptyDirectory();
  }

  @Test
  void aDeletedSubPathIsAFaultUntilTheContainerRestarts() throws Exception {
    useHostPid(true);
    run("memory $1");
    startPod(spec -> mountOf(spec).setSubPath("tables"));
    run("rm -r $1/tables; mkdir $1/tables");
    assertVerdict(false, "Inaccessible/MountSourceDeleted");
    cluster.restartContainerOf(pod);
    assertVerdict(true, HEALTHY);
  }

  @Test
  void aWritableVolumeThatIsReadOnlyFromTheStartIsAFault() throws Exception {
    useHostPid(true);
    run("memory $1; mount -o remount,ro $1");
    cluster.pods.createWithShell(pod, spec -> {});
    cluster.pods.awaitPhase(pod, "Running");
    assertVerdict(false, "Degraded/FilesystemReadOnly");
    run("mount -o remount,rw $1; mount -o remount,bind,rw $2");
    cluster.restartContainerOf(pod);
    assertVerdict(true, HEALTHY);
  }

  @Test
  void anInitContainerThatFailsOnAFullVolumeIsReported() throws Exception {
    useHostPid(true);
    run("memory $1 size=1m; fill $1");
    cluster.pods.createWithShell(
        pod,
        spec ->
            spec.setInitContainers(
                List.of(
                    new ContainerBuilder(spec.getContainers().get(0))
                        .withName("init")
                        .withArgs("-c", WRITE)
                        .build())));
    cluster.pods.await(
        pod,
        now ->
            now.getStatus().getInitContainerStatuses().stream()
                .anyMatch(init -> init.getRestartCount() > 0));
    assertVerdict("Degraded/VolumeFull");
    assertThat(cluster.pods.get(pod).getStatus().getPhase()).isEqualTo("Pending");
    run("rm $1/filler");
    cluster.pods.awaitPhase(pod, "Running");
    assertVerdict(true, HEALTHY);
  }

  @Test
  void aRepairWhileTheAgentIsDownIsAnnounced() throws Exception {
    useHostPid(true);
    run("memory $1 size=1m");
    startPod(spec -> {});
    run("fill $1");
    assertVerdict(false, "Degraded/VolumeFull");
    stopAgent();
    run("rm $1/filler");
    startAgent();
    assertVerdict(true, HEALTHY);
    assertThat(recoveries()).hasSize(1);
  }

  @Test
  void aPodThatCannotMountIsNamedByStatus() throws Exception {
    useHostPid(true);
    cluster.pods.createWithShell(pod, spec -> {}); // The driver finds no disk.
    eventually(
        "the kubelet gives up",
        () -> cluster.pods.events("FailedMount").toString().contains("pv-" + pod));
    assertThat(cluster.status())
        .contains("Pod default/" + pod + " waits", "MountVolume.SetUp failed", "exit 14");
    assertVerdict(HEALTHY);
    run("memory $1");
    cluster.pods.awaitPhase(pod, "Running");
    assertVerdict(true, HEALTHY);
    assertThat(cluster.status()).doesNotContain("default/" + pod + " ");
  }

  private void startAgent() throws Exception {
    agent = cluster.chart.start("--set checkInterval=1s,annotatePods=false,hostPID=" + hasHostPid);
    agent.awaitReady();
  }

  private void stopAgent() {
    agent.pod().delete();
    agent.awaitExit();
  }

  private void useHostPid(boolean hostPid) throws Exception {
    if (hostPid != hasHostPid) {
      hasHostPid = hostPid;
      stopAgent();
      startAgent();
    }
  }

  private void startPod(Consumer<PodSpec> change) {
    cluster.pods.createWithShell(pod, change);
    cluster.pods.awaitPhase(pod, "Running");
    assertVerdict(true, HEALTHY);
  }

  private static VolumeMount mountOf(PodSpec spec) {
    return spec.getContainers().get(0).getVolumeMounts().get(0);
  }

  /** $1 is the disk, and $2 where it is published. */
  private void run(String commands) {
    cluster.disks.run(commands, pod, String.valueOf(cluster.driver.target(pod)));
  }

  private void assertVerdict(boolean canWrite, String verdict) {
    assertThat(cluster.node.exec(cluster.pods.containerId(pod), WRITE))
        .as("a write in the container")
        .isEqualTo(canWrite);
    assertVerdict(verdict);
  }

  /** The second round has begun after the change, and the third after the agent saw the pod. */
  private void assertVerdict(String verdict) {
    IntStream.range(0, 3).forEach(round -> agent.awaitRound());
    assertThat(
            agent.conditions().stream()
                .filter(labels -> labels.get("pod").equals(pod))
                .map(labels -> labels.get("status") + "/" + labels.get("reason"))
                .collect(Collectors.joining(", ")))
        .isEqualTo(verdict);
  }

  private List<String> recoveries() {
    return cluster.pods.events("VolumeHealthRecovered").stream()
        .filter(message -> message.contains("PVC " + pod + ")"))
        .toList();
  }
}
