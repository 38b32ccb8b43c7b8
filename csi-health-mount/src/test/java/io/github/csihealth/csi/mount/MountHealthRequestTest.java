package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.reasons;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which mounts {@link MountHealth} checks for the publish path and the staging path of a request.
 */
@EnabledOnOs(OS.LINUX)
class MountHealthRequestTest {
  private static final String VOLUME = "pod/volume";

  private final FakeClock clock = new FakeClock();
  private RecordedNode node;
  private Path volume;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder, clock);
    volume = Files.createDirectories(node.root.resolve(VOLUME));
    mounts = node.checks();
    node.write("sys/dev/block/8:1/size", "8"); // The device that the tests mount.
  }

  /**
   * A new, empty publish path may still await its mount, so its health is only unknown. The reason
   * for unknown health is MountCheckFailed.
   */
  @Test
  void aVolumeIsMissingOnlyOnceItShouldBePublished() throws IOException {
    assertThat(checkRequest(/* publishPath= */ "", /* stagingPath= */ "")).isEqualTo("Healthy");
    assertThat(checkRequest(node.root.resolve("later").toString(), volume.toString()))
        .as("the publish path does not exist yet")
        .isEqualTo("MountCheckFailed");
    assertThat(checkPublishedAt(volume)).as("awaits its mount").isEqualTo("MountCheckFailed");
    node.mount(VOLUME, "8:1 / @ rw - xfs /dev/sda1 rw");
    assertThat(checkPublishedAt(volume))
        .as("mounted after the table was read")
        .isEqualTo("Healthy");
    node.unmount(volume);
    clock.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkPublishedAt(volume)).isEqualTo("MountMissing");
    Files.delete(volume);
    assertThat(checkPublishedAt(volume)).as("unpublished").isEqualTo("MountCheckFailed");
  }

  @Test
  void aVolumeThatIsAtNeitherPathIsUnknown() {
    var request = new HealthRequest("id", "/no/such/target", volume.toString(), Map.of());
    VolumeHealthReport report = mounts.get(request).orElseThrow();
    assertThat(report.state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(report.toString()).contains("not mounted at its publish or staging path");
  }

  @Test
  void aVolumeThatIsOnlyStagedHasTheHealthOfItsStagingMount() throws IOException {
    node.mount(VOLUME, "8:1 / @ rw - xfs /dev/sda1 rw");
    assertThat(checkRequest("/no/such/target", volume.toString())).isEqualTo("Healthy");
  }

  @Test
  void anEmptyTargetMayAwaitItsMountForTwoMinutes() throws IOException {
    Files.setLastModifiedTime(volume, FileTime.from(clock.wallClock()));
    clock.advance(Duration.ofMillis(119_999));
    assertThat(checkPublishedAt(volume)).isEqualTo("MountCheckFailed");
    clock.advance(Duration.ofMillis(1));
    assertThat(checkPublishedAt(volume)).isEqualTo("MountMissing");
  }

  @Test
  void aMountThatWasLostBeforeTheDriverStartedIsMissing() throws IOException {
    Files.setLastModifiedTime(volume, FileTime.fromMillis(0));
    assertThat(checkPublishedAt(volume)).as("empty but old").isEqualTo("MountMissing");
    Path newButNotEmpty = node.write("used/data", "").getParent();
    assertThat(checkPublishedAt(newButNotEmpty)).isEqualTo("MountMissing");
  }

  @Test
  void withoutAPublishPathTheStagedMountsAreChecked() throws IOException {
    // The superblock is read-only, so FilesystemReadOnly shows that the mount was checked.
    node.mount(VOLUME, "8:1 / @ rw - xfs a ro");
    assertThat(checkStagedAt(volume)).isEqualTo("FilesystemReadOnly");
    assertThat(checkStagedAt(volume.getParent()))
        .as("one level above the mount")
        .isEqualTo("FilesystemReadOnly");
    assertThat(checkStagedAt(node.root))
        .as("two levels above the mount")
        .isEqualTo("MountCheckFailed");
    assertThat(checkRequest("/\0", "")).as("an invalid path").isEqualTo("MountCheckFailed");
  }

  /**
   * A staging directory that is bound onto itself is healthy, because a driver may mount its volume
   * below that directory. A bind mount of the same directory in a pod would be MountMissing,
   * because the pod would see the node's disk instead of a volume.
   */
  @Test
  void aDriverMayBindItsStagingDirectoryOntoItself() throws IOException {
    Path staging =
        Files.createDirectories(node.root.resolve("plugins/kubernetes.io/csi/d/1f/globalmount"));
    String boundDirectoryAndMountPoint = staging + " " + staging;
    node.writeMountTable("2 1 8:1 " + boundDirectoryAndMountPoint + " rw - xfs a rw");
    assertThat(checkStagedAt(staging)).isEqualTo("Healthy");
  }

  /**
   * The kubelet sends "pv/dev" as the staging path in health requests, and "staging/pv" in
   * NodeStageVolume. It publishes a device at publish/pv/POD, and afterwards creates the file
   * pv/dev/POD. Only a pod with that file must have a mount.
   */
  @ParameterizedTest
  @ValueSource(strings = {"pv/dev", "staging/pv"})
  void theDevicesOfARawBlockVolumeAreFoundFromItsStagingPath(String stagingDir) throws IOException {
    Path staging = node.root.resolve("volumeDevices/" + stagingDir);
    Path device = node.write("volumeDevices/publish/pv/pod-1", "");
    assertThat(checkStagedAt(staging)).as("being published").isEqualTo("MountCheckFailed");
    node.write("volumeDevices/pv/dev/pod-1", "");
    assertThat(checkStagedAt(staging))
        .as("published, but no mount")
        .isEqualTo("BlockDeviceMissing");
    node.writeMountTable("2 1 0:5 /sda " + device + " rw - devtmpfs udev rw");
    node.write("volumeDevices/publish/pv/pod-2", "");
    clock.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkStagedAt(staging))
        .as("pod-1 is mounted, and pod-2 is being published")
        .isEqualTo("Healthy");
  }

  /** With "rw" the volume is healthy, and with "ro" it has a fault. */
  @ParameterizedTest
  @ValueSource(strings = {"rw", "ro"})
  void requestsShareTheTableForASecond(String superblock) throws IOException {
    node.mount(VOLUME, "8:1 / @ rw - xfs a " + superblock);
    String first = checkPublishedAt(volume);
    Files.delete(node.root.resolve("proc/self/mountinfo")); // So a new read of it fails.
    clock.advance(Duration.ofMillis(999));
    assertThat(checkPublishedAt(volume)).isEqualTo(first).isNotEqualTo("MountCheckFailed");
    clock.advance(Duration.ofMillis(1));
    assertThat(checkPublishedAt(volume)).isEqualTo("MountCheckFailed");
  }

  private String checkPublishedAt(Path path) {
    return checkRequest(path.toString(), "");
  }

  private String checkStagedAt(Path path) {
    return checkRequest("", path.toString());
  }

  private String checkRequest(String publishPath, String stagingPath) {
    return reasons(
        mounts.get(new HealthRequest("id", publishPath, stagingPath, Map.of())).orElseThrow());
  }
}
