package io.github.csihealth.examples.monitor.node.containers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.node.discovery.KubeletDirectory;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With written mount tables. A mount is its device, directory and type, as in "0:1 / tmpfs". */
@EnabledOnOs(OS.LINUX)
class HeldMountsTest {

  private static final String DISK = "8:16 / ext4";
  private static final String OTHER_DISK = "8:32 / ext4";
  private static final String FUSE = "0:50 / fuse.juicefs";
  private static final String NEW_FUSE = "0:51 / fuse.juicefs";
  private static final String RESTART = "Inaccessible/PodRestartRequired";

  @TempDir private Path proc;
  @TempDir private Path kubelet;
  private Path target;
  private HeldMounts held;
  private boolean isVisible = true;
  private int container;
  private String options = "";
  private String runtimeClass = "";
  private String flagOfHost = "rw";
  private String subPath = "";
  private String sidecarStatus = "{\"name\": \"sidecar\", \"restartCount\": 1}";
  private VolumeHealthReport ofHost = VolumeHealthReport.HEALTHY;
  private VolumeHealthReport ofSubPath = VolumeHealthReport.HEALTHY;
  private VolumeHealthStatus known = VolumeHealthStatus.ABSENT;

  @BeforeEach
  void create() throws IOException {
    kubelet = kubelet.toRealPath();
    target = kubelet.resolve("pods/1/volumes/kubernetes.io~csi/pv/mount");
    restartAgent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReplacedMountNeedsARestart(boolean isVisible) throws IOException {
    this.isVisible = isVisible;
    start(FUSE);
    assertThat(verdict(FUSE)).isEmpty();
    assertThat(verdict(NEW_FUSE)).isEqualTo(RESTART);
    restartAgent();
    assertThat(verdict(NEW_FUSE)).isEqualTo(RESTART);
    start(NEW_FUSE);
    assertThat(verdict(NEW_FUSE)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMountThatIsReplacedWhileTheAgentIsDownDoesNotRecover(boolean isVisible) throws IOException {
    this.isVisible = isVisible;
    start(FUSE);
    ofHost = MountFault.DISCONNECTED.report("");
    assertThat(verdict(FUSE)).isEqualTo("Inaccessible/MountDisconnected");
    restartAgent();
    ofHost = VolumeHealthReport.HEALTHY;
    assertThat(verdict(NEW_FUSE)).isEqualTo(RESTART);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDiskThatTheHostHasLostStillWorks(boolean isVisible) throws IOException {
    this.isVisible = isVisible;
    start(DISK);
    assertThat(verdict(DISK)).isEmpty();
    assertThat(verdict()).isEqualTo("Degraded/HostMountMissing");
    assertThat(verdict(DISK)).isEmpty();
    verdict();
    restartAgent();
    assertThat(verdict()).isEqualTo("Degraded/HostMountMissing");
    assertThat(verdict(OTHER_DISK)).isEqualTo("Degraded/PodRestartRequired");

    start("8:1 " + target + " xfs");
    assertThat(verdict()).isEqualTo("Inaccessible/MountMissing");
    assertThat(known.toString()).contains("writes to the node's disk");
    assertThat(verdict(DISK)).isEqualTo(RESTART);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFuseMountThatTheHostHasLostIsPresumedDead(boolean isVisible) throws IOException {
    this.isVisible = isVisible;
    start(FUSE);
    verdict(FUSE);
    assertThat(verdict()).isEqualTo("Inaccessible/MountMissing");
  }

  @Test
  void aNewContainerDoesNotInheritAFaultThatWasFoundBeforeItsPodShowedIt() throws IOException {
    isVisible = false;
    start(DISK);
    verdict(DISK);
    assertThat(verdict()).isEqualTo("Degraded/HostMountMissing");

    start("8:1 " + target + " xfs");
    known = known.since(Instant.ofEpochSecond(10 * container + 1));
    assertThat(verdict()).isEqualTo("Inaccessible/MountMissing");
  }

  @Test
  void propagationPassesOnOnlyAMountOnTop() throws IOException {
    isVisible = false;
    options = ", \"mountPropagation\": \"HostToContainer\"";
    start(FUSE);
    verdict(FUSE);
    assertThat(verdict(FUSE, NEW_FUSE)).isEmpty();
    assertThat(verdict("0:52 / fuse.juicefs")).isEqualTo(RESTART);
  }

  @ParameterizedTest
  @CsvSource({
    "true, ro, ''",
    "true, rw, Degraded/FilesystemReadOnly",
    "false, ro, Degraded/FilesystemReadOnly"
  })
  void aReadOnlyFlagThatTheContainerLacksIsNoFault(boolean isVisible, String flag, String verdict)
      throws IOException {
    this.isVisible = isVisible;
    flagOfHost = flag;
    start(DISK);
    ofHost = MountFault.READ_ONLY.report("");
    assertThat(verdict(DISK)).isEqualTo(verdict);
  }

  @Test
  void aRecreatedSourceDirectoryNeedsARestart() throws IOException {
    isVisible = false;
    start("");
    verdict("8:16 /volume ext4");
    assertThat(verdict("8:16 /renamed ext4")).isEmpty();
    verdict("8:16 /renamed//deleted ext4");
    assertThat(verdict("8:16 /renamed ext4")).isEqualTo(RESTART);
  }

  @Test
  void aSubPathHasItsOwnFaultsAndOutlivesItsVolume() throws IOException {
    options = ", \"subPathExpr\": \"$(POD)\"";
    subPath = "8:16 /tables ext4";
    start(subPath);
    assertThat(verdict(DISK)).isEmpty();
    assertThat(verdict(OTHER_DISK)).isEqualTo("Degraded/PodRestartRequired");
    ofSubPath = MountFault.SOURCE_DELETED.report("deleted");
    assertThat(verdict(DISK)).isEqualTo("Inaccessible/MountSourceDeleted");
    assertThat(known.toString()).contains("subPath at /data in container app: deleted");
  }

  @ParameterizedTest
  @CsvSource({
    "kata-qemu, false, Unknown/MountedInGuest",
    "kata-qemu, true, Inaccessible/MountMissing",
    "kata-qemu-nvidia-gpu, false, Unknown/MountedInGuest",
    "nvidia, false, Inaccessible/MountMissing"
  })
  void onlyASandboxMountsInAGuest(String runtimeClass, boolean isVisible, String verdict)
      throws IOException {
    this.runtimeClass = runtimeClass;
    this.isVisible = isVisible;
    start("8:1 " + target + " xfs");
    assertThat(verdict()).isEqualTo(verdict);
  }

  @Test
  void aFuseMountThatNeverRespondedIsUnknownWhileAnotherContainerStarts() throws IOException {
    String hung = "Inaccessible/MountHung";
    isVisible = false;
    ofHost = MountFault.HUNG.report("");
    assertThat(verdict(FUSE)).as("all have run").isEqualTo(hung);
    String running = "{\"name\": \"sidecar\", \"state\": {\"running\": {\"startedAt\": \"%s\"}}}";
    sidecarStatus = running.formatted(Instant.EPOCH.plusSeconds(1));
    assertThat(verdict(FUSE)).isEqualTo(hung);
    sidecarStatus = running.formatted(Instant.now().plusSeconds(600));
    assertThat(verdict(FUSE)).isEqualTo("Unknown/MountStarting");
    sidecarStatus = "{\"name\": \"sidecar\", \"state\": {\"waiting\": {}}}";
    assertThat(verdict(FUSE)).isEqualTo("Unknown/MountStarting");

    ofHost = VolumeHealthReport.HEALTHY;
    assertThat(verdict(FUSE)).isEmpty();
    ofHost = MountFault.HUNG.report("");
    assertThat(verdict(FUSE)).as("it has been served").isEqualTo(hung);
    restartAgent();
    assertThat(verdict(DISK)).as("no container serves a disk").isEqualTo(hung);
  }

  @ParameterizedTest
  @CsvSource({"nvidia, true, true", "nvidia, false, false", "'', true, false"})
  void containersThatTheHostDoesNotShowAreInAGuestWhateverTheirClass(
      String runtimeClass, boolean isHidden, boolean expected) throws IOException {
    String pod = "{\"spec\": {\"runtimeClassName\": \"" + runtimeClass + "\"}}";
    assertThat(PodMounts.of(new JsonMapper().readTree(pod)).mayRunInAGuest(isHidden))
        .isEqualTo(expected);
  }

  @Test
  void anotherPodCannotPassForTheContainer() throws IOException {
    write(
        "1",
        List.of(
            "8:1 "
                + kubelet
                + "/pods/2/volumes/x/pods/1/containers/app/log xfs /dev/termination-log"));
    start(DISK);
    assertThat(verdict(DISK)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void eachVolumeOfOnePvcHasTheFaultsOfItsOwnSubPath(int broken) throws IOException {
    Path subPaths = kubelet.resolve("pods/1/volume-subpaths/pv");
    write(
        "self",
        List.of(
            "8:1 / xfs /",
            DISK + " " + target,
            "8:16 /data ext4 " + subPaths.resolve("app/0"),
            "8:16 /logs ext4 " + subPaths.resolve("app/1")));
    String json =
        """
        {"metadata": {"uid": "1"}, "spec": {
          "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}},
            {"name": "logs", "persistentVolumeClaim": {"claimName": "orders"}}],
          "containers": [{"name": "app", "volumeMounts": [
            {"name": "data", "mountPath": "/data", "subPath": "data"},
            {"name": "logs", "mountPath": "/logs", "subPath": "logs"}]}]},
         "status": {"containerStatuses": [{"name": "app", "containerID": "1", "state": {"running": {}}}]}}
        """;
    Pod pod = Pod.parse(json);
    PodMounts mounts = PodMounts.of(new JsonMapper().readTree(json));
    var location =
        new KubeletDirectory.Location(
            "disk", new NodeHealthPoller.Volume("v", target.toString(), ""), subPaths);
    List<NodeVolume> volumes =
        pod.volumes().stream()
            .map(spec -> new NodeVolume(pod, spec, mounts, location, VolumeAccess.READ_WRITE))
            .toList();
    Map<Path, VolumeHealthReport> checks =
        Map.of(
            target,
            VolumeHealthReport.HEALTHY,
            subPaths.resolve("app/" + broken),
            MountFault.SOURCE_DELETED.report("deleted"),
            subPaths.resolve("app/" + (1 - broken)),
            VolumeHealthReport.HEALTHY);

    var reports = held.checkContainers(volumes, checks, unused -> known);

    assertThat(reports.get(volumes.get(broken))).matches(MountFault.SOURCE_DELETED::isIn);
    assertThat(reports.get(volumes.get(1 - broken))).isEqualTo(VolumeHealthReport.HEALTHY);
  }

  private void restartAgent() {
    held = new HeldMounts(proc, kubelet);
  }

  /** Starts a new instance of the container, which holds this mount. */
  private void start(String mount) throws IOException {
    Files.deleteIfExists(proc.resolve(100 + container++ + "/mountinfo"));
    if (isVisible) {
      write(
          String.valueOf(100 + container),
          List.of(
              "8:1 " + kubelet + "/pods/1/containers/app/log xfs /dev/termination-log",
              mount + " /data"));
    }
  }

  private void write(String process, List<String> mounts) throws IOException {
    var lines = new ArrayList<String>();
    for (String mount : mounts) {
      String[] parts = mount.split(" ", -1);
      lines.add(
          "%s%s 1 %s %s %s %s - %s none rw"
              .formatted(
                  process,
                  lines.size(),
                  parts[0],
                  parts[1],
                  parts[3],
                  process.equals("self") ? flagOfHost : "rw",
                  parts[2]));
    }
    Files.write(Files.createDirectories(proc.resolve(process)).resolve("mountinfo"), lines);
  }

  /** One round, in which the host has these mounts on the volume's path. */
  private String verdict(String... stack) throws IOException {
    var mounts = new ArrayList<>(List.of("8:1 / xfs /"));
    Stream.of(stack).forEach(mount -> mounts.add(mount + " " + target));
    Path subPaths = kubelet.resolve("pods/1/volume-subpaths/pv");
    if (!subPath.isEmpty()) {
      mounts.add(subPath + " " + subPaths.resolve("app/0"));
    }
    write("self", mounts);
    String json =
        """
        {"metadata": {"uid": "1"}, "spec": {"runtimeClassName": "%s",
          "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}],
          "initContainers": [{"name": "sidecar"}],
          "containers": [{"name": "app", "volumeMounts": [{"name": "data", "mountPath": "/data"%s}]}]},
         "status": {"containerStatuses": [{"name": "app", "containerID": "%s", "state": {"running": {"startedAt": "%s"}}}],
           "initContainerStatuses": [%s]}}
        """
            .formatted(
                runtimeClass,
                options,
                container,
                Instant.ofEpochSecond(10 * container),
                sidecarStatus);
    Pod pod = Pod.parse(json);
    var volume =
        new NodeVolume(
            pod,
            pod.volumes().get(0),
            PodMounts.of(new JsonMapper().readTree(json)),
            new KubeletDirectory.Location(
                "disk", new NodeHealthPoller.Volume("v", target.toString(), ""), subPaths),
            VolumeAccess.READ_WRITE);
    VolumeHealthReport ofTarget = stack.length == 0 ? MountFault.MISSING.report("") : ofHost;
    VolumeHealthReport report =
        held.checkContainers(
                List.of(volume),
                Maps.toMap(
                    volume.paths().keySet(), path -> path.equals(target) ? ofTarget : ofSubPath),
                unused -> known)
            .get(volume);
    known = new VolumeHealthStatus(report.conditions(), Instant.ofEpochSecond(10 * container + 5));
    return Stream.concat(report.conditions().stream(), report.unknownConditions().stream())
        .map(condition -> condition.statusText() + "/" + condition.reason())
        .collect(Collectors.joining(", "));
  }
}
