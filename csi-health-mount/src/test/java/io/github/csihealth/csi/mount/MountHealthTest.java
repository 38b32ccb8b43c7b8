package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.reasons;
import static io.github.csihealth.csi.mount.ReportTexts.text;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The faults that {@link MountHealth} finds in the mount table. */
@EnabledOnOs(OS.LINUX)
class MountHealthTest {
  private RecordedNode node;
  private Path volume;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    volume = Files.createDirectories(node.root.resolve("pod/volume"));
    mounts = node.checks();
    node.write("sys/dev/block/8:1/size", "8"); // Adds the device 8:1.
    node.addExt4Device();
  }

  /**
   * Each row has lines of {@code /proc/self/mountinfo}, separated by ";": {@code ID PARENT DEVICE
   * ROOT MOUNT_POINT OPTIONS - TYPE SOURCE SUPERBLOCK_OPTIONS}. "@" stands for the volume, and "^"
   * for its parent directory. The node has the devices 8:1 and 253:3, and only 253:3 has the error
   * counter of an ext4.
   */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # situation                           | expected reasons                      | lines
          ext4 with propagation tags            | Healthy                               | 2 1 253:3 / @ rw shared:1 master:2 - ext4 /dev/mapper/a rw,errors=remount-ro
          ext4 in emergency read-only mode      | FilesystemReadOnly                    | 2 1 253:3 / @ rw - ext4 /dev/mapper/a rw,emergency_ro
          writable mount, read-only superblock  | FilesystemReadOnly                    | 2 1 253:3 / @ rw - ext4 /dev/mapper/a ro
          ext4 that has shut down               | FilesystemShutDown                    | 2 1 253:3 / @ ro - ext4 /dev/mapper/a rw,shutdown
          ext4 without an error counter         | MountCheckFailed                      | 2 1 8:1 / @ rw - ext4 /dev/sda1 rw
          the same, and read-only               | FilesystemReadOnly + MountCheckFailed | 2 1 8:1 / @ rw - ext4 /dev/sda1 ro
          mounted read-only                     | Healthy                               | 2 1 8:1 / @ ro - xfs /dev/sda1 ro
          a type that is always read-only       | Healthy                               | 2 1 7:0 / @ rw - squashfs /dev/loop0 ro
          # A read-only superblock is intended if the first mount of the device outside any pod is
          # read-only too.
          staged read-only                      | Healthy                               | 2 1 8:1 / /staging ro - xfs a ro; 3 1 8:1 / @ rw - xfs a ro
          only another pod mounts it read-only  | FilesystemReadOnly                    | 2 1 8:1 / /k/pods/a/volumes/v ro - xfs a ro; 3 1 8:1 / @ rw - xfs a ro
          only a subPath is mounted read-only   | FilesystemReadOnly                    | 2 1 8:1 /a /k/pods/a/volume-subpaths/v ro - xfs a ro; 3 1 8:1 / @ rw - xfs a ro
          staged read-only, after another pod   | Healthy                               | 2 1 8:1 / /k/pods/a/volumes/v rw - xfs a ro; 3 1 8:1 / /staging ro - xfs a ro; 4 1 8:1 / @ rw - xfs a ro
          a tmpfs covers a read-only mount      | Healthy                               | 3 2 0:9 / @ rw - tmpfs  rw; 2 1 8:1 / @ rw - xfs a ro
          a mount on the parent hides it        | MountMissing                          | 2 1 8:1 / @ rw - xfs a rw; 3 1 0:9 / ^ rw - tmpfs a rw
          only a longer name is mounted         | MountMissing                          | 2 1 8:1 / @2 rw - xfs a rw
          # The kernel appends //deleted to a root that was deleted.
          the bound directory was deleted       | MountSourceDeleted                    | 2 1 8:1 /a//deleted @ rw - xfs a rw
          a directory named deleted             | Healthy                               | 2 1 8:1 /a/deleted @ rw - xfs a rw
          marked as deleted on NFS              | Healthy                               | 2 1 0:9 /a//deleted @ rw - nfs4 a:/ rw
          marked as deleted on FUSE             | Healthy                               | 2 1 0:9 /a//deleted @ rw - fuse.sshfs a:/ rw
          marked as deleted on SMB              | Healthy                               | 2 1 0:9 /a//deleted @ rw - cifs //a/b rw
          # A root in a staging directory is on the disk of the node: no volume was mounted there.
          binds a bare staging directory        | MountMissing                          | 2 1 8:1 /var/lib/kubelet/plugins/kubernetes.io/csi/d/1f/globalmount @ rw - xfs a rw
          binds a directory below one           | MountMissing                          | 2 1 0:9 /plugins/kubernetes.io/csi/pv/a/globalmount/vol-1 @ rw - tmpfs a rw
          binds a bare staging path of a device | MountMissing                          | 2 1 8:1 /k/plugins/kubernetes.io/csi/volumeDevices/staging/a/disk @ rw - xfs a rw
          binds the data of a hostpath driver   | Healthy                               | 2 1 8:1 /var/lib/kubelet/plugins/hostpath/data/a @ rw - xfs a rw
          binds an unrelated globalmount        | Healthy                               | 2 1 8:1 /a/b/globalmount @ rw - xfs a rw
          the device is not in sysfs            | BlockDeviceMissing                    | 2 1 8:2 / @ rw - xfs a rw
          a malformed line, which is not quoted | MountCheckFailed                      | password=hunter2
          """)
  void faultsAreDetectedFromTheMountTable(String situation, String expected, String lines)
      throws IOException {
    node.writeMountTable(
        lines
            .replace("; ", "\n")
            .replace("@", volume.toString())
            .replace("^", volume.getParent().toString()));
    assertThat(reasons(mounts.check(volume))).as(situation).isEqualTo(expected);
    assertThat(mounts.check(volume).toString()).doesNotContain("hunter2"); // From the last row.
  }

  @Test
  void aReplacedBindMountedFileIsOnlyDegraded() throws IOException {
    Path file = node.write("pod/settings.ini", "");
    node.writeMountTable("2 1 0:9 /..first/settings.ini//deleted " + file + " rw - tmpfs a rw");
    assertThat(text(mounts.check(file))).startsWith("Degraded/MountSourceReplaced");
  }

  @ParameterizedTest
  @CsvSource({
    // tag, receives
    "shared:1, true",
    "master:1, true",
    "unbindable, false"
  })
  void receivesMountsReflectsMountPropagation(String tag, boolean receives) throws IOException {
    node.mount("pod", "8:1 / @ ro " + tag + " - xfs a rw");
    assertThat(mounts.receivesMounts(volume)).isEqualTo(receives);
    assertThat(mounts.receivesMounts(node.root)).as("the root mount has no tag").isFalse();
  }
}
