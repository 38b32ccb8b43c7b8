package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.reasons;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.driver.HealthRequest;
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

  private RecordedNode node;
  private Path volume;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    volume = Files.createDirectories(node.root.resolve(VOLUME));
    mounts = node.checks();
    node.write("sys/dev/block/8:1/size", "8");
  }

  @Test
  void aVolumeIsMissingOnlyOnceItShouldBePublished() throws IOException {
    assertThat(checkRequest("", "")).isEqualTo("Healthy");
    assertThat(checkRequest(node.root.resolve("later").toString(), volume.toString()))
        .isEqualTo("Healthy");
    assertThat(checkPublishedAt(volume)).as("awaits its mount").isEqualTo("MountCheckFailed");
    node.mount(VOLUME, "8:1 / @ rw - xfs /dev/sda1 rw");
    assertThat(checkPublishedAt(volume))
        .as("mounted after the table was read")
        .isEqualTo("Healthy");
    node.unmount(volume);
    node.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkPublishedAt(volume)).isEqualTo("MountMissing");
    Files.delete(volume);
    assertThat(checkPublishedAt(volume)).as("unpublished").isEqualTo("Healthy");
  }

  @Test
  void anEmptyTargetMayAwaitItsMountForTwoMinutes() throws IOException {
    Files.setLastModifiedTime(volume, FileTime.from(node.wallClock()));
    node.advance(Duration.ofMillis(119_999));
    assertThat(checkPublishedAt(volume)).isEqualTo("MountCheckFailed");
    node.advance(Duration.ofMillis(1));
    assertThat(checkPublishedAt(volume)).isEqualTo("MountMissing");
  }

  @Test
  void aMountThatWasLostBeforeTheDriverStartedIsMissing() throws IOException {
    Files.setLastModifiedTime(volume, FileTime.fromMillis(0));
    assertThat(checkPublishedAt(volume)).isEqualTo("MountMissing");
    assertThat(checkPublishedAt(node.write("used/data", "").getParent())).isEqualTo("MountMissing");
  }

  @Test
  void withoutAPublishPathTheStagedMountsAreChecked() throws IOException {
    node.mount(VOLUME, "8:1 / @ rw - xfs a ro");
    assertThat(checkStagedAt(volume)).isEqualTo("FilesystemReadOnly");
    assertThat(checkStagedAt(volume.getParent())).isEqualTo("FilesystemReadOnly");
    assertThat(checkStagedAt(node.root)).as("two levels above the mount").isEqualTo("Healthy");
    assertThat(checkRequest("/\0", "")).as("an invalid path").isEqualTo("MountCheckFailed");
  }

  @Test
  void aDriverMayBindItsStagingDirectoryOntoItself() throws IOException {
    Path staging =
        Files.createDirectories(node.root.resolve("plugins/kubernetes.io/csi/d/1f/globalmount"));
    node.writeMountTable("2 1 8:1 " + staging + " " + staging + " rw - xfs a rw");
    assertThat(checkStagedAt(staging)).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pv/dev", "staging/pv"})
  void theDevicesOfARawBlockVolumeAreFoundFromItsStagingPath(String name) throws IOException {
    Path staging = node.root.resolve("volumeDevices/" + name);
    Path device = node.write("volumeDevices/publish/pv/pod-1", "");
    assertThat(checkStagedAt(staging)).as("being published").isEqualTo("Healthy");
    node.write("volumeDevices/pv/dev/pod-1", "");
    assertThat(checkStagedAt(staging)).isEqualTo("BlockDeviceMissing");
    node.writeMountTable("2 1 0:5 /sda " + device + " rw - devtmpfs udev rw");
    node.write("volumeDevices/publish/pv/pod-2", "");
    node.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkStagedAt(staging)).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rw", "ro"})
  void requestsShareTheTableForASecond(String superblock) throws IOException {
    node.mount(VOLUME, "8:1 / @ rw - xfs a " + superblock);
    String first = checkPublishedAt(volume);
    Files.delete(node.root.resolve("proc/self/mountinfo"));
    node.advance(Duration.ofMillis(999));
    assertThat(checkPublishedAt(volume)).isEqualTo(first).isNotEqualTo("MountCheckFailed");
    node.advance(Duration.ofMillis(1));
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
