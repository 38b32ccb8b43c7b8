package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.reasons;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The mount checks follow symbolic links and relative paths to the mount. */
@EnabledOnOs(OS.LINUX)
class PathResolverTest {
  private static final String VOLUME = "pod/volume";

  private RecordedNode node;
  private Path volume;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    volume = Files.createDirectories(node.root.resolve(VOLUME));
    mounts = node.checks();
    node.write("sys/dev/block/8:1/size", "8"); // The device that the tests mount.
  }

  @Test
  void aMountIsFoundThroughAnyPathThatResolvesToIt() throws Exception {
    Path odd = Files.createDirectory(volume.resolve("a b\\\n\r$1"));
    // The table escapes a space, a backslash and a newline.
    node.writeMountTable("2 1 8:1 / " + volume + "/a\\040b\\134\\012\r$1 rw - xfs a ro");
    Path link = Files.createSymbolicLink(node.root.resolve("link"), volume);
    Path slashes = node.root.resolve("slashes"); // Java would normalize the target of this link.
    assertThat(
            new ProcessBuilder("ln", "-s", "/" + odd + "//", slashes.toString()).start().waitFor())
        .isZero();
    assertThat(
            mounts
                .checkAll(
                    List.of(
                        odd,
                        slashes,
                        odd.resolve("."),
                        link.resolve(odd.getFileName()),
                        Path.of("").toAbsolutePath().relativize(odd)))
                .values())
        .hasSize(5)
        // The superblock is read-only, so this fault shows that the mount was found.
        .allMatch(MountFault.READ_ONLY::isIn);
  }

  @ParameterizedTest
  @CsvSource({
    // target, reason
    "pod/volume, Healthy",
    "pod/volume/data, Healthy",
    // "alias" is a symlink to pod/volume.
    "alias/../volume/./data, Healthy",
    "pod/volume/gone, MountSourceDeleted",
    "/dev/no-such-disk, BlockDeviceMissing",
    // The symlink itself is named "link", so this is a loop.
    "link, MountCheckFailed"
  })
  void aVolumePublishedAsASymlinkIsCheckedAtItsTarget(Path target, String reason)
      throws IOException {
    node.mount(VOLUME, "8:1 / @ rw - xfs /dev/sda1 rw");
    Files.createDirectory(volume.resolve("data"));
    Files.createSymbolicLink(node.root.resolve("alias"), volume);
    assertThat(reasons(mounts.check(Files.createSymbolicLink(node.root.resolve("link"), target))))
        .isEqualTo(reason);
  }

  @Test
  void aMissingPathWhoseLastElementIsNoSymlinkIsNotFound() throws IOException {
    node.mount(VOLUME, "8:1 / @ rw - xfs /dev/sda1 rw");
    Files.createSymbolicLink(node.root.resolve("alias"), volume);
    assertThat(reasons(mounts.check(node.root.resolve("alias/gone")))).isEqualTo("PathNotFound");
  }
}
