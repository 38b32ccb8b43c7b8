package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.text;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which devices a check reads. Their files are directories here, so each read is unknown. */
@EnabledOnOs(OS.LINUX)
class QueuingDevicesTest {

  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    mounts = node.checks(Duration.ofSeconds(50));
  }

  /** Mounts the device with this directory in sysfs. */
  private Path mount(String number, String home) throws IOException {
    node.write("sys/devices/" + home + "/size", "8");
    Files.createSymbolicLink(
        node.root.resolve("sys/dev/block/" + number), Path.of("../../devices", home));
    return node.mount("v" + number, number + " / @ rw - xfs a rw");
  }

  private void assertIsRead(Path volume, String number, boolean byDefault) throws IOException {
    Path home = node.root.resolve("sys/dev/block/" + number).toRealPath();
    Files.writeString(home.resolve("dev"), "0:0");
    Files.createDirectories(node.root.resolve("dev/" + home.getFileName()));
    assertThat(text(mounts.withReadsOfAllDevices().check(volume)))
        .containsPattern("MountCheckFailed: reading .* failed");
    assertThat(mounts.check(volume)).matches(report -> report.isUnknown() == byDefault);
  }

  @ParameterizedTest
  @CsvSource({
    "pci/host0/block/sda, true",
    "pci/virtio2/host0/block/sda, false",
    "VMBUS:01/host0/block/sda, false",
    "pci/virtio2/block/vda, false",
    "rbd/0/block/rbd0, false",
    "virtual/block/nbd0, false",
    "virtual/block/drbd0, false",
    "virtual/block/loop0, false",
    "virtual/block/new0, false"
  })
  void onlyADiskThatIsKnownToFailRequestsIsRead(String home, boolean isRead) throws IOException {
    assertIsRead(mount("9:9", home), "9:9", isRead);
  }

  @ParameterizedTest
  @CsvSource({
    "dm-0, sda, true",
    "dm-0, rbd0, false",
    "md0, sda, true",
    "md0, vda, false",
    "drbd0, sda, false"
  })
  void aStackQueuesIfOneOfItsDisksDoes(String top, String disk, boolean isRead) throws IOException {
    node.write("sys/devices/" + top + "/slaves/sdz/size", "8");
    node.write("sys/devices/" + top + "/slaves/" + disk + "/size", "8");
    assertIsRead(mount("9:9", top), "9:9", isRead);
  }

  @Test
  void aMultipathDeviceIsNotReadEvenUnderLvm() throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    node.change("0:0:0:0/state=running; session2./state=LOGGED_IN");
    assertIsRead(volume, "253:1", false);
  }

  @Test
  void aDeviceThatIsSuspendedAgainAfterProgressIsNotRead() throws IOException {
    node.write("sys/devices/dm-0/slaves/sda/size", "8");
    node.write("sys/devices/dm-0/dm/suspended", "1");
    node.write("sys/devices/dm-0/dev", "0:0");
    Files.createDirectories(node.root.resolve("dev/dm-0"));
    node.inEachWait = () -> node.write("sys/devices/dm-0/stat", "1");
    assertThat(text(mounts.check(mount("9:9", "dm-0")))).isEqualTo("Healthy");
  }

  @Test
  void anArrayIsNotReadWhileOneMemberIsBlocked() throws IOException {
    node.write("sys/devices/md0/slaves/sda/size", "8");
    node.write("sys/devices/md0/slaves/sdb/size", "8");
    node.write("sys/devices/md0/slaves/sdb/device/state", "blocked");
    assertIsRead(mount("9:9", "md0"), "9:9", false);
  }

  @ParameterizedTest
  @CsvSource({"tcp, false", "pcie, true"})
  void nvmeIsReadOnlyOnTheLocalBus(String transport, boolean isRead) throws IOException {
    Path volume = node.stage("driver", "nvme-reconnecting");
    node.change("state=live; transport=" + transport);
    assertIsRead(volume, "259:2", isRead);
  }

  @ParameterizedTest
  @CsvSource({"120, true", "-1, false"})
  void anIscsiSessionMustTimeOut(String timeout, boolean isRead) throws IOException {
    node.write("sys/devices/host0/session1/iscsi_session/session1/recovery_tmo", timeout);
    assertIsRead(mount("9:9", "host0/session1/target0/block/sda"), "9:9", isRead);
  }

  @Test
  void aMountThatCoversTheFileOfALoopDeviceSaysNothingAboutIt() throws IOException {
    Path folder = node.mount("files", "0:9 / @ rw - fuse a rw");
    Path mountinfo = node.root.resolve("proc/self/mountinfo");
    Path image = Files.createFile(folder.resolve("image"));
    node.write("sys/devices/loop0/loop/backing_file", image.toString());
    Path volume = mount("9:9", "loop0");
    Files.writeString(mountinfo, "\n99 2 0:11 / " + folder + " rw - tmpfs a rw", APPEND);
    assertIsRead(volume, "9:9", false);
  }

  @ParameterizedTest
  @CsvSource({
    "tmpfs, image, true",
    "tmpfs, elsewhere, false",
    "nfs4, image, false",
    "sda, image, true",
    "sda, elsewhere, false",
    "rbd0, image, false"
  })
  void aLoopDeviceIsAsItsFile(String backing, String file, boolean isRead) throws IOException {
    Path folder =
        backing.contains("fs")
            ? node.mount("files", "0:9 / @ rw - " + backing + " a rw")
            : mount("8:8", backing);
    Files.createFile(folder.resolve("image"));
    node.write("sys/devices/loop0/loop/backing_file", folder.resolve(file).toString());
    assertIsRead(mount("9:9", "loop0"), "9:9", isRead);
  }
}
