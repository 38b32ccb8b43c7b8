package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.text;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which devices a check reads. The device files are directories here, so each read gives an
 * unknown result.
 */
@EnabledOnOs(OS.LINUX)
class QueuingDevicesTest {

  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    mounts = node.checks(Duration.ofSeconds(50));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  /** Adds a device that shows the kernel's default timeout. */
  private void addDisk(String home) throws IOException {
    node.write("sys/devices/" + home + "/size", "8");
    node.write("sys/devices/" + home + "/queue/io_timeout", "30000\n");
  }

  /** Mounts the device with this directory in sysfs. */
  private Path mount(String number, String home) throws IOException {
    addDisk(home);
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
    "pci/host0/target0/block/sda, true",
    "pci/virtio2/host0/block/sda, false",
    "VMBUS:01/host0/block/sda, false",
    "vscsi-0/host0/block/sda, false",
    "pci/virtio2/block/vda, false",
    "rbd/0/block/rbd0, false",
    "virtual/block/nbd0, false",
    "virtual/block/drbd0, false",
    "virtual/block/ublkb0, false",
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
  void aStackedDeviceIsNotReadIfAnyLayerMayQueue(String top, String disk, boolean isRead)
      throws IOException {
    addDisk(top + "/slaves/sdz");
    addDisk(top + "/slaves/" + disk);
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
    addDisk("dm-0/slaves/sda");
    node.write("sys/devices/dm-0/dm/suspended", "1");
    node.write("sys/devices/dm-0/dev", "0:0");
    Files.createDirectories(node.root.resolve("dev/dm-0"));
    node.inEachWait = () -> node.write("sys/devices/dm-0/stat", "1");
    assertThat(text(mounts.check(mount("9:9", "dm-0")))).isEqualTo("Healthy");
  }

  @Test
  void anArrayIsNotReadWhileOneMemberIsBlocked() throws IOException {
    addDisk("md0/slaves/sda");
    addDisk("md0/slaves/sdb");
    node.write("sys/devices/md0/slaves/sdb/device/state", "blocked");
    assertIsRead(mount("9:9", "md0"), "9:9", false);
  }

  @ParameterizedTest
  @CsvSource({"tcp, 30000, false", "pcie, 30000, true", "pcie, 4294966296, false"})
  void onlyPcieNvmeWithAShortTimeoutIsRead(String transport, String timeout, boolean isRead)
      throws IOException {
    Path volume = node.stage("driver", "nvme-reconnecting");
    node.change("state=live; transport=" + transport);
    node.write("sys/devices/virtual/nvme-fabrics/ctl/nvme1/nvme1c1n1/queue/io_timeout", timeout);
    assertIsRead(volume, "259:2", isRead);
  }

  @ParameterizedTest
  @CsvSource({"120000, true", "120001, false", "4294967295, false", "soon, false", "'', false"})
  void aStackedDeviceIsNotReadUnlessEachDiskHasAShortTimeout(String timeout, boolean isRead)
      throws IOException {
    addDisk("dm-0/slaves/sda");
    addDisk("dm-0/slaves/sdb");
    node.change("sdb/queue/io_timeout=" + timeout);
    assertIsRead(mount("9:9", "dm-0"), "9:9", isRead);
  }

  @Test
  void aDiskThatShowsNoTimeoutIsNotRead() throws IOException {
    Path volume = mount("9:9", "sda");
    Files.delete(node.root.resolve("sys/devices/sda/queue/io_timeout"));
    assertIsRead(volume, "9:9", false);
  }

  @ParameterizedTest
  @CsvSource({"5, true", "-1, false"})
  void aScsiDiskWithUnlimitedRetriesIsNotRead(String retries, boolean isRead) throws IOException {
    node.write("sys/devices/sda/device/scsi_disk/0:0:0:0/max_retries", retries);
    assertIsRead(mount("9:9", "sda"), "9:9", isRead);
  }

  @ParameterizedTest
  @CsvSource({"0, true", "120, true", "121, false", "off, false", "-1, false", "'', false"})
  void anIscsiDiskWithoutAShortSessionTimeoutIsNotRead(String timeout, boolean isRead)
      throws IOException {
    node.write("sys/devices/host0/session1/iscsi_session/session1/recovery_tmo", timeout);
    assertIsRead(mount("9:9", "host0/session1/target0/block/sda"), "9:9", isRead);
  }

  @ParameterizedTest
  @CsvSource({"off, 60, true", "5, 2147483647, true", "off, 2147483647, false", "'', '', false"})
  void aFibreChannelDiskWithoutAShortPortTimeoutIsNotRead(
      String fastFail, String loss, boolean isRead) throws IOException {
    String port = "sys/devices/host0/rport-0:0-1/fc_remote_ports/rport-0:0-1/";
    node.write(port + "fast_io_fail_tmo", fastFail);
    node.write(port + "dev_loss_tmo", loss);
    assertIsRead(mount("9:9", "host0/rport-0:0-1/target0/block/sda"), "9:9", isRead);
  }

  @ParameterizedTest
  @CsvSource({"15, true", "off, false"})
  void anSrpDiskWithoutAShortPortTimeoutIsNotRead(String fastFail, boolean isRead)
      throws IOException {
    String port = "sys/devices/host4/port-4:1/srp_remote_ports/port-4:1/";
    node.write(port + "fast_io_fail_tmo", fastFail);
    node.write(port + "dev_loss_tmo", "off");
    assertIsRead(mount("9:9", "host4/target4/block/sda"), "9:9", isRead);
  }

  @Test
  void aDiskOfUnknownStateIsNotRead() throws IOException {
    Path volume = mount("9:9", "sda");
    node.write("sys/devices/sda/dev", "0:0");
    Files.createDirectories(node.root.resolve("dev/sda"));
    Files.createDirectories(node.root.resolve("sys/devices/sda/device/state"));
    assertThat(text(mounts.check(volume))).contains("state of sda").doesNotContain("reading");
  }

  private void keepLoaded() throws IOException {
    var completed = new AtomicInteger();
    node.write("sys/devices/sda/stat", "0 0 0 0 0 0 0 0 64");
    node.inEachWait =
        () -> node.write("sys/devices/sda/stat", completed.incrementAndGet() + " 0 0 0 0 0 0 0 64");
  }

  @Test
  void aBusyDiskIsNotRead() throws IOException {
    Path volume = mount("9:9", "sda");
    keepLoaded();
    assertIsRead(volume, "9:9", false);
  }

  @Test
  void anIdleVolumeOnABusyDiskIsRead() throws IOException {
    addDisk("sda");
    Path volume = mount("9:9", "dm-0");
    Path slaves = Files.createDirectory(node.root.resolve("sys/devices/dm-0/slaves"));
    Files.createSymbolicLink(slaves.resolve("sda"), Path.of("../../sda"));
    keepLoaded();
    assertIsRead(volume, "9:9", true);
  }

  @Test
  void aBusyDiskIsStillReadAfterAFailedRead() throws IOException {
    Path volume = mount("9:9", "sda");
    assertIsRead(volume, "9:9", true);
    keepLoaded();
    assertIsRead(volume, "9:9", true);
  }

  /** Opening a named pipe blocks, as a read does in a long queue. */
  @ParameterizedTest
  @CsvSource({"0, MountUnresponsive", "1, Healthy"})
  void aReadThatWaitsIsNoFaultWhileOtherRequestsComplete(int perLook, String result)
      throws Exception {
    Path volume = mount("9:9", "sda");
    node.write("sys/devices/sda/dev", "0:0");
    Path pipe = Files.createDirectories(node.root.resolve("dev")).resolve("sda");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var completed = new AtomicInteger();
    node.atEachReadOfTheClock =
        () -> node.replace("sys/devices/sda/stat", "" + completed.addAndGet(perLook));
    node.callsThatTimeOut = Set.of(Watchdog.Kind.DEVICE);
    try {
      assertThat(text(mounts.check(volume))).contains(result);
    } finally {
      // Ends the read, which may not have opened the pipe yet.
      FileChannel bothEnds = FileChannel.open(pipe, READ, WRITE);
      Files.delete(pipe);
      bothEnds.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"v7:0, v7:1", "v7:1, v7:0"})
  void aLoopDeviceWhoseFileNameLeadsBackToItIsNotRead(String folderOfFirst, String folderOfSecond)
      throws IOException {
    Path volume = mount("7:0", "loop0");
    var unused = mount("7:1", "loop1");
    addImage("loop0", node.root.resolve(folderOfFirst));
    addImage("loop1", node.root.resolve(folderOfSecond));
    assertIsRead(volume, "7:0", false);
  }

  @Test
  void twoLoopDevicesOnOneOtherLoopDeviceAreRead() throws IOException {
    addImage("loop0", mount("8:8", "sda"));
    Path shared = mount("7:0", "loop0");
    for (String loop : List.of("dm-0/slaves/loop1", "dm-0/slaves/loop2")) {
      addDisk(loop);
      addImage(loop, shared);
    }
    assertIsRead(mount("9:9", "dm-0"), "9:9", true);
  }

  private void addImage(String loop, Path folder) throws IOException {
    Path image = Files.createTempFile(folder, "image", "");
    node.write("sys/devices/" + loop + "/loop/backing_file", image.toString());
  }

  @Test
  void aLoopDeviceOnFuseIsNotReadEvenIfTmpfsCoversItsFile() throws IOException {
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
  void aLoopDeviceIsNotReadIfItsBackingStorageMayQueue(String backing, String file, boolean isRead)
      throws IOException {
    Path folder =
        backing.contains("fs")
            ? node.mount("files", "0:9 / @ rw - " + backing + " a rw")
            : mount("8:8", backing);
    Files.createFile(folder.resolve("image"));
    node.write("sys/devices/loop0/loop/backing_file", folder.resolve(file).toString());
    assertIsRead(mount("9:9", "loop0"), "9:9", isRead);
  }
}
