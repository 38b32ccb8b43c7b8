package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which volumes count as writable, and which the probe writes to. */
@EnabledOnOs(OS.LINUX)
class VolumeAccessTest {

  private static final String POD = "pods/a/volumes/v";
  private static final FileTime LONG_AGO = FileTime.fromMillis(0);

  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    mounts = node.checks(/* timeout= */ Duration.ofDays(1));
  }

  /**
   * A line has the mount's options, and after the dash its type, its source and the options of its
   * superblock.
   */
  @ParameterizedTest
  @CsvSource({
    // line, access, isReadOnlyFault, isProbed
    "rw - tmpfs a rw, AS_MOUNTED, false, true",
    "rw - tmpfs a rw, READ_WRITE, false, true",
    "rw - tmpfs a rw, READ_ONLY, false, false",
    "ro - tmpfs a rw, AS_MOUNTED, false, false",
    "ro - tmpfs a rw, READ_WRITE, true, false",
    "rw - tmpfs a ro, AS_MOUNTED, true, false",
    "rw - tmpfs a ro, READ_ONLY, false, false",
    // The FUSE mount of an object store is not probed, because each write is an upload.
    "rw - fuse blobfuse2 rw, READ_WRITE, false, false",
    "rw - fuse mountpoint-s3 rw, AS_MOUNTED, false, false",
    "rw - fuse.s3fs bucket rw, AS_MOUNTED, false, false",
    // CephFS is no object store. The source "rclone" means an object store only in a FUSE mount.
    "rw - fuse.ceph-fuse ceph-fuse rw, AS_MOUNTED, false, true",
    "rw - tmpfs rclone rw, AS_MOUNTED, false, true"
  })
  void accessAndMountDecideTheReadOnlyFaultAndTheWriteProbe(
      String line, VolumeAccess access, boolean isReadOnlyFault, boolean isProbed)
      throws IOException {
    Path volume = node.mount(POD, "0:9 / @ " + line);
    Files.setLastModifiedTime(volume, LONG_AGO);
    // unprivileged() must not turn the probe off. It only skips reads that are denied.
    assertThat(mounts.withAccess(path -> access).withWriteProbe().unprivileged().check(volume))
        .matches(
            report -> isReadOnlyFault ? MountFault.READ_ONLY.isIn(report) : report.isHealthy());
    assertThat(wasProbed(volume)).isEqualTo(isProbed);
  }

  /** The probe deletes its file, but that changes the modification time of the directory. */
  private static boolean wasProbed(Path volume) throws IOException {
    return !Files.getLastModifiedTime(volume).equals(LONG_AGO);
  }

  /**
   * If the staging mount is read-only, a read-only superblock is no fault, unless an earlier check
   * has seen the volume writable. The checks remember that the volume was writable only until the
   * pod's mount is gone.
   */
  @Test
  void aStagingMountThatTurnsReadOnlyIsAFaultUntilThePodIsGone() throws IOException {
    node.mount("staging", "0:9 / @ rw - tmpfs a rw");
    Path volume = node.mount(POD, "0:9 / @ rw - tmpfs a rw");
    assertThat(mounts.check(volume)).isEqualTo(HEALTHY);
    node.mount("staging", "0:9 / @ ro - tmpfs a ro");
    node.mount(POD, "0:9 / @ rw - tmpfs a ro");
    assertThat(mounts.check(volume)).matches(MountFault.READ_ONLY::isIn);
    node.unmount(volume);
    Path next = node.mount("pods/b/volumes/v", "0:9 / @ rw - tmpfs a ro");
    assertThat(mounts.check(next))
        .as("another volume may have the device number 0:9 now")
        .isEqualTo(HEALTHY);
  }

  @Test
  void podsThatShareAVolumeAreJudgedByTheirOwnAccess() throws IOException {
    Path reader = node.mount(POD, "0:9 / @ rw - tmpfs a ro");
    Path writer = node.mount("pods/b/volumes/v", "0:9 / @ rw - tmpfs a ro");
    var reports =
        mounts
            .withAccess(
                path -> path.equals(reader) ? VolumeAccess.READ_ONLY : VolumeAccess.READ_WRITE)
            .checkAll(List.of(reader, writer));
    assertThat(reports.get(reader)).isEqualTo(HEALTHY);
    assertThat(reports.get(writer)).matches(MountFault.READ_ONLY::isIn);
  }
}
