package io.github.csihealth.endtoend;

import static io.github.csihealth.endtoend.AgentCluster.STATUS_OK;
import static io.github.csihealth.endtoend.MonitoredPod.EXIT_SIGTERM;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
 * The node agent as the chart installs it, with the feature gate disabled and a driver that reports
 * no health. A round takes 30 seconds, so the tests are steps of one scenario, and each says what
 * it starts from. The scenario has two pods: {@code app} with a volume of each kind, and {@code
 * hung} with one FUSE mount. The shell commands are functions of {@code
 * src/test/resources/disks.sh}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(900)
class NodeAgentTestPlan {

  /** A condition of a pod's volume. The PVC is empty for an inline volume. */
  private record Fault(String pod, String volume, String claim, String status, String reason) {
    Map<String, String> labels() {
      return Map.ofEntries(
          Map.entry("node", KubeApiServer.NODE),
          Map.entry("namespace", "default"),
          Map.entry("pod", pod),
          Map.entry("volume", volume),
          Map.entry("persistentvolumeclaim", claim),
          Map.entry("driver_name", BindDriver.NAME),
          Map.entry("status", status),
          Map.entry("reason", reason));
    }
  }

  private static final String DEFAULT_VALUES = "";
  private static final String AGENT_PROGRAM = "java";
  private static final String ABNORMAL = "VolumeHealthAbnormal";
  private static final int EXIT_KUBELET_DIRECTORY = 15;
  private static final int EXIT_MOUNT_HELD = 16;
  private static final int VOLUMES_OF_APP = 5;
  private static final Fault HUNG =
      new Fault("hung", "data", "hung", "Degraded", "MountUnresponsive");
  private static final List<Fault> FAULTS =
      List.of(
          new Fault("app", "data", "orders", "Inaccessible", "FilesystemShutDown"),
          new Fault("app", "generic", "app-generic", "Degraded", "VolumeFull"),
          new Fault("app", "inline", "", "Inaccessible", "MountDisconnected"),
          new Fault("app", "block", "raw", "Inaccessible", "BlockDeviceMissing"));

  /** The logs of a failed run stay there. */
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private AgentCluster cluster;
  private Disks disks;
  private Node node;
  private BindDriver driver;
  private Shell shell;
  private Workloads pods;
  private AgentChart chart;
  private AgentPod agent;

  @BeforeAll
  @Timeout(900)
  void startCluster() throws Exception {
    cluster = new AgentCluster();
    cluster.start(folder);
    disks = cluster.disks();
    node = cluster.node();
    driver = cluster.driver();
    shell = cluster.shell();
    pods = cluster.pods();
    chart = cluster.chart();
    disks.run(
        """
        disk orders ext4; disk app-generic ext4; fuse inline; fuse hung; device raw raw.image
        disk private ext4; chown 999:999 private; chmod 700 private
        """);
    pods.createApp();
    pods.create("hung");
    pods.awaitPhase("app", "Running");
    pods.awaitPhase("hung", "Running");
  }

  /** Starts from two running pods and no agent, and leaves them so. No step depends on it. */
  @Test
  @Order(1)
  void missingPropagationAndAWrongKubeletDirectoryAreErrors() throws Exception {
    Path wrong = Files.createDirectories(node.kubeletFolder().resolve("wrong/pods")).getParent();
    AgentPod misdirected = chart.start("--set kubeletDir=" + wrong);
    AgentPod isolated =
        chart.start(
            DEFAULT_VALUES,
            spec ->
                spec.getContainers()
                    .get(0)
                    .getVolumeMounts()
                    .forEach(mount -> mount.setMountPropagation("None")));
    try {
      assertExit(misdirected, EXIT_KUBELET_DIRECTORY, "has none of the pods");
      assertExit(isolated, EXIT_KUBELET_DIRECTORY, "mountPropagation: HostToContainer");
    } finally {
      misdirected.delete();
      isolated.delete();
    }
    assertThat(writes()).isEmpty();
  }

  /** Starts the agent that the steps up to 6 use. */
  @Test
  @Order(2)
  void everyKindOfVolumeIsFoundAndHealthy() throws Exception {
    agent = chart.start(DEFAULT_VALUES);
    agent.awaitReady();
    assertThat(agent.value("volumes"))
        .as("those of app, and one of hung")
        .isEqualTo(VOLUMES_OF_APP + 1);
    assertThat(agent.conditions()).isEmpty();
    assertThat(writes()).isEmpty();
    eventually("status gives an all-clear", () -> cluster.status().endsWith(STATUS_OK));
  }

  /** Starts from healthy volumes, and causes the {@link #FAULTS}. */
  @Test
  @Order(3)
  void faultsShowInMetricsEventsAndStatus() throws Exception {
    disks.run("shut_down orders; kill_daemon inline; resize raw raw.image 0");
    disks.run("fill app-generic");
    assertWithinTwoRounds(FAULTS);
    String status = cluster.status();
    for (Fault fault : FAULTS) {
      assertLine(
          shell.run("kubectl describe pod " + fault.pod),
          "Warning",
          ABNORMAL,
          "Volume " + fault.volume,
          fault.claim,
          fault.status + "/" + fault.reason);
      assertLine(status, fault.pod, fault.volume, fault.status, fault.reason, "annotation");
    }
  }

  /** Starts from the {@link #FAULTS}, which the agent has stored. */
  @Test
  @Order(4)
  void nothingIsWrittenInSteadyState() throws IOException {
    List<String> before = writes();
    assertThat(before).anyMatch(uri -> uri.contains("/pods/app/status"));
    agent.awaitRound();
    assertThat(writes()).isEqualTo(before);
  }

  /** Starts from the {@link #FAULTS}. Afterwards app is healthy, and the mount of hung hangs. */
  @Test
  @Order(5)
  void repairClearsTheFaultsWhileAnotherMountHangs() throws Exception {
    disks.run(
        """
        rm app-generic/filler; sync -f app-generic
        resize raw raw.image 1M
        unpublish "$1"; umount inline; fuse inline; publish inline "$1"
        # The container still holds the old superblock, so a copy of the image is repaired.
        cp orders.pool/image copy; mv copy orders.pool/image
        unpublish "$2"; repair orders; publish orders "$2"
        """,
        driver.target("inline"),
        driver.target("orders"));
    assertWithinTwoRounds(
        List.of(
            new Fault("app", "data", "orders", "Inaccessible", "PodRestartRequired"),
            new Fault("app", "inline", "", "Inaccessible", "PodRestartRequired")));
    cluster.restartContainerOf("app");
    // The mount hangs only from here, because MountUnresponsive becomes MountHung after a minute.
    disks.run("signal STOP hung");
    assertWithinTwoRounds(List.of(HUNG));
    String description = shell.run("kubectl describe pod app");
    assertThat(description).doesNotContain("csihealth.github.io/volume-health");
    String status = cluster.status();
    assertThat(status).contains(HUNG.reason);
    for (Fault fault : FAULTS) {
      assertLine(description, "VolumeHealthRecovered", "Volume " + fault.volume);
      assertThat(status).doesNotContain(fault.reason);
    }
  }

  /** Starts from the hanging mount, and leaves it without an agent. */
  @Test
  @Order(6)
  void sigtermWorksWhileAMountHangs() {
    agent.delete();
    assertThat(agent.awaitExit().getExitCode()).isEqualTo(EXIT_SIGTERM);
  }

  /** Starts from the hanging mount. Afterwards hung is gone, and a new agent has restarted once. */
  @Test
  @Order(7)
  void aRestartReleasesTheHungMountOfADeletedPod() throws Exception {
    // Instead of waiting a minute for MountHung, write it into the pod's health annotation.
    // The next agent starts from that annotation.
    shell.run(
        "kubectl get pod hung -o json | sed 's/Degraded/Inaccessible/; s/MountUnresponsive/MountHung/' | kubectl replace -f -");
    agent = chart.start("--set checkInterval=1s");
    agent.awaitReady();
    assertWithinTwoRounds(List.of(new Fault("hung", "data", "hung", "Inaccessible", "MountHung")));
    pods.delete("hung");
    assertExit(agent, EXIT_MOUNT_HELD, driver.target("hung"));
    pods.awaitRemoval("hung");
    agent.awaitRestart();
    agent.awaitReady();
    assertThat(node.mounts()).doesNotContain(driver.target("hung"));
    assertThat(agent.conditions()).isEmpty();
  }

  /**
   * Starts from app and the agent of step 7, which checks every second, so that many rounds see
   * pods that start or stop.
   */
  @Test
  @Order(8)
  void fiftyPodsRaiseNoAlarmAndLeaveNoMount() throws Exception {
    List<String> warnings = pods.events(ABNORMAL);
    List<String> before = writes();
    List<String> names = IntStream.range(0, 50).mapToObj(i -> "job-" + i).toList();
    disks.run("for name; do memory $name; done", names.toArray());
    names.forEach(pods::create);
    names.forEach(name -> pods.awaitPhase(name, "Running"));
    agent.await("volumes", volumes -> volumes == VOLUMES_OF_APP + names.size());
    assertThat(agent.conditions()).isEmpty();
    assertThat(node.mountsOf(AGENT_PROGRAM)).contains(names.stream().map(driver::target).toList());

    List<String> completing = names.subList(0, 25);
    List<String> deletedWhileRunning = names.subList(25, 50);
    deletedWhileRunning.forEach(pods::delete);
    for (String name : completing) {
      String container = pods.containerId(name);
      assertThat(node.terminate(container)).isTrue();
    }
    completing.forEach(name -> pods.awaitPhase(name, "Succeeded"));
    agent.awaitRound();
    assertThat(agent.conditions()).isEmpty();
    completing.forEach(pods::delete);
    pods.delete("app");
    names.forEach(pods::awaitRemoval);
    pods.awaitRemoval("app");
    agent.awaitRound();

    assertThat(pods.events(ABNORMAL)).isEqualTo(warnings);
    assertThat(writes()).isEqualTo(before);
    assertThat(agent.restarts()).as("only the restart of step 7").isOne();
    assertThat(agent.value("volumes")).isZero();
    assertThat((node.mounts() + node.mountsOf(AGENT_PROGRAM)).lines())
        .filteredOn(mount -> mount.contains(node.kubeletFolder().toString()))
        .isNotEmpty()
        .noneMatch(mount -> mount.contains("kubernetes.io~csi") || mount.contains("volumeDevices"));
  }

  private void assertWithinTwoRounds(List<Fault> faults) {
    Set<Map<String, String>> expected =
        faults.stream().map(Fault::labels).collect(Collectors.toSet());
    agent.awaitRound();
    if (!agent.conditions().equals(expected)) {
      agent.awaitRound();
    }
    assertThat(agent.conditions()).containsExactlyInAnyOrderElementsOf(expected);
  }

  private static void assertExit(AgentPod pod, int code, String message) {
    ContainerStateTerminated exit = pod.awaitExit();
    assertThat(exit.getExitCode()).as("%s", exit).isEqualTo(code);
    assertThat(exit.getMessage()).contains(message);
  }

  private static void assertLine(String output, String... parts) {
    assertThat(output.lines())
        .as("a line with %s", List.of(parts))
        .anyMatch(line -> Stream.of(parts).allMatch(line::contains));
  }

  /** The URIs of all writes that agents have attempted, except those of their Lease. */
  private List<String> writes() throws IOException {
    return cluster.server().audit().stream()
        .filter(request -> !Set.of("get", "list", "watch").contains(request.path("verb").asText()))
        .map(request -> request.path("requestURI").asText())
        .filter(uri -> !uri.contains("/leases"))
        .toList();
  }
}
