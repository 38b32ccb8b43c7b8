package io.github.csihealth.examples.monitor.node.containers;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.containers.HeldMountsFixture.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whether the mount that a container holds is still that of the host. The agent may or may not see
 * the processes of containers.
 */
@EnabledOnOs(OS.LINUX)
class HeldMountsTest {

  private static final Mount DISK = new Mount("8:16", "/", "ext4");
  private static final Mount OTHER_DISK = new Mount("8:32", "/", "ext4");
  private static final Mount FUSE = new Mount("0:50", "/", "fuse.juicefs");
  private static final Mount NEW_FUSE = new Mount("0:51", "/", "fuse.juicefs");
  private static final Mount THIRD_FUSE = new Mount("0:52", "/", "fuse.juicefs");
  private static final String VOLUME_MOUNT = "/spec/containers/0/volumeMounts/0";
  private static final String NEEDS_RESTART = "Inaccessible/PodRestartRequired";

  private HeldMountsFixture node;

  @BeforeEach
  void createNode(@TempDir Path proc, @TempDir Path kubelet) throws IOException {
    node = new HeldMountsFixture(proc, kubelet);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReplacedMountNeedsARestart(boolean showsProcesses) throws IOException {
    node.showProcesses(showsProcesses);
    node.startContainer(FUSE);
    assertThat(runRoundWithHostMount(FUSE)).isEmpty();
    assertThat(runRoundWithHostMount(NEW_FUSE)).isEqualTo(NEEDS_RESTART);
    node.restartAgent();
    assertThat(runRoundWithHostMount(NEW_FUSE)).isEqualTo(NEEDS_RESTART);
    node.startContainer(NEW_FUSE);
    assertThat(runRoundWithHostMount(NEW_FUSE)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMountThatIsReplacedWhileTheAgentIsDownDoesNotRecover(boolean showsProcesses)
      throws IOException {
    node.showProcesses(showsProcesses);
    node.startContainer(FUSE);
    node.setCheckOfVolume(MountFault.DISCONNECTED.report(""));
    assertThat(runRoundWithHostMount(FUSE)).isEqualTo("Inaccessible/MountDisconnected");
    node.restartAgent();
    node.setCheckOfVolume(VolumeHealthReport.HEALTHY);
    assertThat(runRoundWithHostMount(NEW_FUSE)).isEqualTo(NEEDS_RESTART);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDiskThatTheHostHasLostStillWorks(boolean showsProcesses) throws IOException {
    node.showProcesses(showsProcesses);
    node.startContainer(DISK);
    assertThat(runRoundWithHostMount(DISK)).isEmpty();
    assertThat(runRoundWithoutHostMount()).isEqualTo("Degraded/HostMountMissing");
    assertThat(runRoundWithHostMount(DISK)).isEmpty();

    // A restarted agent still knows that the container holds the lost disk.
    runRoundWithoutHostMount();
    node.restartAgent();
    assertThat(runRoundWithoutHostMount()).isEqualTo("Degraded/HostMountMissing");
    assertThat(runRoundWithHostMount(OTHER_DISK)).isEqualTo("Degraded/PodRestartRequired");

    // A container that starts while the host has no mount gets only the bare directory.
    node.startContainerOnNodeDisk();
    assertThat(runRoundWithoutHostMount()).isEqualTo("Inaccessible/MountMissing");
    assertThat(node.storedHealth()).contains("writes to the node's disk");
    assertThat(runRoundWithHostMount(DISK)).isEqualTo(NEEDS_RESTART);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFuseMountThatTheHostHasLostIsPresumedDead(boolean showsProcesses) throws IOException {
    node.showProcesses(showsProcesses);
    node.startContainer(FUSE);
    runRoundWithHostMount(FUSE);
    assertThat(runRoundWithoutHostMount()).isEqualTo("Inaccessible/MountMissing");
  }

  @Test
  void aNewContainerDoesNotInheritAFaultThatWasFoundBeforeItsPodShowedIt() throws IOException {
    node.showProcesses(false);
    node.startContainer(DISK);
    runRoundWithHostMount(DISK);
    assertThat(runRoundWithoutHostMount()).isEqualTo("Degraded/HostMountMissing");

    // As if a round ran after the container had started, but before the pod's status showed it.
    node.startContainerOnNodeDisk();
    node.dateStoredHealthAfterContainerStart();
    assertThat(runRoundWithoutHostMount()).isEqualTo("Inaccessible/MountMissing");
  }

  @Test
  void propagationPassesOnOnlyAMountOnTop() throws IOException {
    node.showProcesses(false);
    node.setInPod(VOLUME_MOUNT, "mountPropagation", "HostToContainer");
    node.startContainer(FUSE);
    runRoundWithHostMount(FUSE);
    assertThat(runRoundWithHostMount(FUSE, NEW_FUSE)).as("stacked on top").isEmpty();
    assertThat(runRoundWithHostMount(THIRD_FUSE)).as("both replaced").isEqualTo(NEEDS_RESTART);
  }

  /** The container's mount is writable, which the agent knows only if it sees processes. */
  @ParameterizedTest
  @CsvSource({
    // shows processes, option on the host, conditions
    "true,              ro,                 ''",
    "true,              rw,                 Degraded/FilesystemReadOnly",
    "false,             ro,                 Degraded/FilesystemReadOnly"
  })
  void aReadOnlyFlagThatTheContainerLacksIsNoFault(
      boolean showsProcesses, String optionOnHost, String conditions) throws IOException {
    node.showProcesses(showsProcesses);
    node.startContainer(DISK);
    node.setCheckOfVolume(MountFault.READ_ONLY.report(""));
    node.mountOnHostWith(optionOnHost, DISK);
    assertThat(node.runRound()).isEqualTo(conditions);
  }

  @Test
  void aRecreatedSourceDirectoryNeedsARestart() throws IOException {
    node.showProcesses(false);
    node.startContainer(onDisk("/volume"));
    runRoundWithHostMount(onDisk("/volume"));
    assertThat(runRoundWithHostMount(onDisk("/renamed"))).isEmpty();
    // This is how the kernel shows a mount whose source directory was deleted.
    runRoundWithHostMount(onDisk("/renamed//deleted"));
    assertThat(runRoundWithHostMount(onDisk("/renamed"))).isEqualTo(NEEDS_RESTART);
  }

  @Test
  void aSubPathHasItsOwnFaultsAndOutlivesItsVolume() throws IOException {
    node.setInPod(VOLUME_MOUNT, "subPathExpr", "$(POD)");
    node.mountSubPathOnHost(/* index= */ 0, onDisk("/tables"));
    node.startContainer(onDisk("/tables"));
    assertThat(runRoundWithHostMount(DISK)).isEmpty();
    assertThat(runRoundWithHostMount(OTHER_DISK)).isEqualTo("Degraded/PodRestartRequired");
    node.setCheckOfSubPath(/* index= */ 0, MountFault.SOURCE_DELETED.report("deleted"));
    assertThat(runRoundWithHostMount(DISK)).isEqualTo("Inaccessible/MountSourceDeleted");
    assertThat(node.storedHealth()).contains("subPath at /data in container app: deleted");
  }

  /** Kata runs a pod in a VM, the guest. A container that the agent sees on the host is in none. */
  @ParameterizedTest
  @CsvSource({
    // RuntimeClass,       shows processes, conditions
    "kata-qemu,            false,           Unknown/MountedInGuest",
    "kata-qemu,            true,            Inaccessible/MountMissing",
    "kata-qemu-nvidia-gpu, false,           Unknown/MountedInGuest",
    "nvidia,               false,           Inaccessible/MountMissing"
  })
  void onlyASandboxMountsInAGuest(String runtimeClass, boolean showsProcesses, String conditions)
      throws IOException {
    node.setInPod("/spec", "runtimeClassName", runtimeClass);
    node.showProcesses(showsProcesses);
    node.startContainerOnNodeDisk();
    assertThat(runRoundWithoutHostMount()).isEqualTo(conditions);
  }

  /**
   * The daemon that serves a FUSE mount may be another container of the pod, here the init
   * container "sidecar". Until a minute after its first start, a mount that has always hung counts
   * as starting, not as a fault.
   */
  @Test
  void aFuseMountThatNeverRespondedIsUnknownWhileAnotherContainerStarts() throws IOException {
    String hung = "Inaccessible/MountHung";
    Instant longAgo = Instant.EPOCH.plusSeconds(1);
    // A start counts as recent for a minute. This one is in the future, so a slow test stays in it.
    Instant justNow = Instant.now().plusSeconds(600);
    node.showProcesses(false);
    node.setCheckOfVolume(MountFault.HUNG.report(""));
    // In the fixture's pod, the container "sidecar" has a restartCount of 1.
    assertThat(runRoundWithHostMount(FUSE)).as("the sidecar has run before").isEqualTo(hung);

    setStateOfSidecar(runningSince(longAgo));
    assertThat(runRoundWithHostMount(FUSE)).isEqualTo(hung);
    setStateOfSidecar(runningSince(justNow));
    assertThat(runRoundWithHostMount(FUSE)).isEqualTo("Unknown/MountStarting");
    setStateOfSidecar("{waiting: {}}");
    assertThat(runRoundWithHostMount(FUSE)).isEqualTo("Unknown/MountStarting");

    node.setCheckOfVolume(VolumeHealthReport.HEALTHY);
    assertThat(runRoundWithHostMount(FUSE)).isEmpty();
    node.setCheckOfVolume(MountFault.HUNG.report(""));
    assertThat(runRoundWithHostMount(FUSE)).as("the mount has responded before").isEqualTo(hung);
    node.restartAgent();
    assertThat(runRoundWithHostMount(DISK)).as("only FUSE has a daemon").isEqualTo(hung);
  }

  @Test
  void anotherPodCannotPassForTheContainer() throws IOException {
    // The fixture's pod has the UID 1. Pod 2 mounts a path that ends like its termination log.
    node.startOtherProcess("pods/2/volumes/x/pods/1/containers/app/log");
    node.startContainer(DISK);
    assertThat(runRoundWithHostMount(DISK)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // index of the broken volume, of the healthy one
    "0, 1",
    "1, 0"
  })
  void eachVolumeOfOnePvcHasTheFaultsOfItsOwnSubPath(int broken, int healthy) throws IOException {
    node.setInPod(
        "/spec",
        "volumes",
        "[{name: data, persistentVolumeClaim: {claimName: orders}}, {name: logs, persistentVolumeClaim: {claimName: orders}}]");
    node.setInPod(
        "/spec/containers/0",
        "volumeMounts",
        "[{name: data, mountPath: /data, subPath: data}, {name: logs, mountPath: /logs, subPath: logs}]");
    node.mountOnHost(DISK);
    node.mountSubPathOnHost(/* index= */ 0, onDisk("/data"));
    node.mountSubPathOnHost(/* index= */ 1, onDisk("/logs"));
    node.setCheckOfSubPath(broken, MountFault.SOURCE_DELETED.report("deleted"));

    List<VolumeHealthReport> reports = node.checkVolumes();

    assertThat(reports.get(broken)).matches(MountFault.SOURCE_DELETED::isIn);
    assertThat(reports.get(healthy)).isEqualTo(VolumeHealthReport.HEALTHY);
  }

  /** Returns the conditions of the volume as status/reason, or nothing if it is healthy. */
  private String runRoundWithHostMount(Mount... stack) throws IOException {
    node.mountOnHost(stack);
    return node.runRound();
  }

  private String runRoundWithoutHostMount() throws IOException {
    node.unmountOnHost();
    return node.runRound();
  }

  private void setStateOfSidecar(String state) {
    node.setInPod("/status", "initContainerStatuses", "[{name: sidecar, state: " + state + "}]");
  }

  private static String runningSince(Instant start) {
    return "{running: {startedAt: '" + start + "'}}";
  }

  private static Mount onDisk(String directory) {
    return new Mount(DISK.device(), directory, DISK.type());
  }
}
