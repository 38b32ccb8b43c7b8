package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.createNamedPipe;
import static io.github.csihealth.csi.mount.ReportTexts.text;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * Which devices a check reads. By default, it does not read a device that may queue a request
 * forever. In the names of the tests, "is not read" means {@link Read#ON_REQUEST}. A timeout of up
 * to two minutes counts as <i>short</i>.
 *
 * <p>The device files are directories, so each read fails, and the report shows that it was tried.
 */
@EnabledOnOs(OS.LINUX)
class QueuingDevicesTest {

  enum Read {
    BY_DEFAULT,
    /** Only after {@code withReadsOfAllDevices()}. */
    ON_REQUEST
  }

  /**
   * A check reads a device file only if its device number equals the file {@code dev} in sysfs. The
   * device files here are directories or pipes, whose number is 0:0, so the tests write that number
   * to {@code dev}.
   */
  private static final String DEVICE_NUMBER_OF_A_PLAIN_FILE = "0:0";

  /**
   * An arbitrary device number, by which the mount table and {@code sys/dev/block} name the device
   * of the checked volume. It need not match the file {@code dev}.
   */
  private static final String NUMBER = "9:9";

  private final FakeClock clock = new FakeClock();
  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder, clock);
    mounts = node.checks();
  }

  @AfterEach
  void stop() {
    clock.close();
  }

  /** Adds a device that shows the kernel's default timeout of 30 seconds. */
  private void addDisk(String sysfsDir) throws IOException {
    node.write("sys/devices/" + sysfsDir + "/size", "8");
    node.write("sys/devices/" + sysfsDir + "/queue/io_timeout", "30000\n");
  }

  /** Adds a device with this number and this directory in sysfs, and mounts it at "v" + number. */
  private Path mountNewDisk(String number, String sysfsDir) throws IOException {
    addDisk(sysfsDir);
    Files.createSymbolicLink(
        node.root.resolve("sys/dev/block/" + number), Path.of("../../devices", sysfsDir));
    return node.mount("v" + number, number + " / @ rw - xfs a rw");
  }

  /**
   * Creates the device file for a device number, and asserts when a check of the volume reads it.
   */
  private void assertIsRead(Path volume, String number, Read expected) throws IOException {
    Path sysfsDir = node.root.resolve("sys/dev/block/" + number).toRealPath();
    Files.writeString(sysfsDir.resolve("dev"), DEVICE_NUMBER_OF_A_PLAIN_FILE);
    Files.createDirectories(node.root.resolve("dev/" + sysfsDir.getFileName()));
    String failedRead = "MountCheckFailed: reading .* failed";
    assertThat(text(mounts.withReadsOfAllDevices().check(volume))).containsPattern(failedRead);
    VolumeHealthReport byDefault = mounts.check(volume);
    assertThat(byDefault.isUnknown()).as("was read").isEqualTo(expected == Read.BY_DEFAULT);
    if (expected == Read.BY_DEFAULT) {
      assertThat(text(byDefault)).containsPattern(failedRead);
    }
  }

  @ParameterizedTest
  @CsvSource({
    // sysfsDir, expected
    // SCSI disks on a physical host adapter fail a request that times out.
    "pci/host0/block/sda, BY_DEFAULT",
    "pci/host0/target0/block/sda, BY_DEFAULT",
    // The SCSI drivers of virtio, Hyper-V and Xen leave such a request to the hypervisor.
    "pci/virtio2/host0/block/sda, ON_REQUEST",
    "VMBUS:01/host0/block/sda, ON_REQUEST",
    "vscsi-0/host0/block/sda, ON_REQUEST",
    // The timeout of a device that is neither SCSI nor NVMe is not trusted.
    "pci/virtio2/block/vda, ON_REQUEST",
    "rbd/0/block/rbd0, ON_REQUEST",
    "virtual/block/nbd0, ON_REQUEST",
    "virtual/block/drbd0, ON_REQUEST",
    "virtual/block/ublkb0, ON_REQUEST",
    "virtual/block/loop0, ON_REQUEST",
    "virtual/block/new0, ON_REQUEST"
  })
  void onlyADiskThatIsKnownToFailRequestsIsRead(String sysfsDir, Read expected) throws IOException {
    assertIsRead(mountNewDisk(NUMBER, sysfsDir), NUMBER, expected);
  }

  @ParameterizedTest
  @CsvSource({
    // top, disk, expected
    "dm-0, sda, BY_DEFAULT",
    "dm-0, rbd0, ON_REQUEST",
    "md0, sda, BY_DEFAULT",
    "md0, vda, ON_REQUEST",
    "drbd0, sda, ON_REQUEST" // Unlike device-mapper and MD, DRBD itself may queue.
  })
  void aStackedDeviceIsNotReadIfAnyLayerMayQueue(String top, String disk, Read expected)
      throws IOException {
    addDisk(top + "/slaves/sdz"); // A second disk, which does not queue forever.
    addDisk(top + "/slaves/" + disk);
    assertIsRead(mountNewDisk(NUMBER, top), NUMBER, expected);
  }

  @Test
  void aMultipathDeviceIsNotReadEvenUnderLvm() throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    node.change("0:0:0:0/state=running; session20/state=LOGGED_IN"); // Repairs the path sda.
    String numberOfLogicalVolume = "253:1"; // As in the recording.
    assertIsRead(volume, numberOfLogicalVolume, Read.ON_REQUEST);
  }

  /**
   * Both samples find the device suspended. A request completes between them, so the device has
   * resumed meanwhile, and has no fault. If the check read the device, the read would fail, and
   * give MountCheckFailed.
   */
  @Test
  void aDeviceThatIsSuspendedAgainAfterProgressIsNotRead() throws IOException {
    addDisk("dm-0/slaves/sda");
    node.write("sys/devices/dm-0/dm/suspended", "1");
    node.write("sys/devices/dm-0/dev", DEVICE_NUMBER_OF_A_PLAIN_FILE);
    Files.createDirectories(node.root.resolve("dev/dm-0"));
    clock.inEachWait(() -> node.write("sys/devices/dm-0/stat", "1")); // One completed read.
    assertThat(text(mounts.check(mountNewDisk(NUMBER, "dm-0")))).isEqualTo("Healthy");
  }

  @Test
  void anArrayIsNotReadWhileOneMemberIsBlocked() throws IOException {
    addDisk("md0/slaves/sda");
    addDisk("md0/slaves/sdb");
    node.write("sys/devices/md0/slaves/sdb/device/state", "blocked");
    assertIsRead(mountNewDisk(NUMBER, "md0"), NUMBER, Read.ON_REQUEST);
  }

  @ParameterizedTest
  @CsvSource({
    // transport, timeoutMillis, expected
    "tcp, 30000, ON_REQUEST",
    "pcie, 30000, BY_DEFAULT",
    "pcie, 4294966296, ON_REQUEST" // About 50 days, which in effect turns the timeout off.
  })
  void onlyPcieNvmeWithAShortTimeoutIsRead(String transport, String timeoutMillis, Read expected)
      throws IOException {
    Path volume = node.stage("driver", "nvme-reconnecting");
    node.change("state=live; transport=" + transport);
    node.write(
        "sys/devices/virtual/nvme-fabrics/ctl/nvme1/nvme1c1n1/queue/io_timeout", timeoutMillis);
    String numberOfNamespace = "259:2"; // As in the recording.
    assertIsRead(volume, numberOfNamespace, expected);
  }

  @ParameterizedTest
  @CsvSource({
    // timeoutMillis, expected
    "120000, BY_DEFAULT",
    "120001, ON_REQUEST",
    "4294967295, ON_REQUEST", // The largest unsigned 32-bit number.
    "soon, ON_REQUEST",
    "'', ON_REQUEST"
  })
  void aStackedDeviceIsNotReadUnlessEachDiskHasAShortTimeout(String timeoutMillis, Read expected)
      throws IOException {
    addDisk("dm-0/slaves/sda");
    addDisk("dm-0/slaves/sdb");
    node.change("sdb/queue/io_timeout=" + timeoutMillis);
    assertIsRead(mountNewDisk(NUMBER, "dm-0"), NUMBER, expected);
  }

  @Test
  void aDiskThatShowsNoTimeoutIsNotRead() throws IOException {
    Path volume = mountNewDisk(NUMBER, "sda");
    Files.delete(node.root.resolve("sys/devices/sda/queue/io_timeout"));
    assertIsRead(volume, NUMBER, Read.ON_REQUEST);
  }

  @ParameterizedTest
  @CsvSource({
    // retries, expected
    "5, BY_DEFAULT",
    "-1, ON_REQUEST" // Unlimited.
  })
  void aScsiDiskWithUnlimitedRetriesIsNotRead(String retries, Read expected) throws IOException {
    node.write("sys/devices/sda/device/scsi_disk/0:0:0:0/max_retries", retries);
    assertIsRead(mountNewDisk(NUMBER, "sda"), NUMBER, expected);
  }

  @ParameterizedTest
  @CsvSource({
    // timeoutSeconds, expected
    "0, BY_DEFAULT",
    "120, BY_DEFAULT",
    "121, ON_REQUEST",
    "off, ON_REQUEST",
    "-1, ON_REQUEST",
    "'', ON_REQUEST"
  })
  void anIscsiDiskWithoutAShortSessionTimeoutIsNotRead(String timeoutSeconds, Read expected)
      throws IOException {
    node.write("sys/devices/host0/session1/iscsi_session/session1/recovery_tmo", timeoutSeconds);
    assertIsRead(mountNewDisk(NUMBER, "host0/session1/target0/block/sda"), NUMBER, expected);
  }

  /** One short timeout is enough, whichever of the two it is. */
  @ParameterizedTest
  @CsvSource({
    // fastFailSeconds, lossSeconds, expected
    "off, 60, BY_DEFAULT",
    "5, 2147483647, BY_DEFAULT",
    "off, 2147483647, ON_REQUEST",
    "'', '', ON_REQUEST"
  })
  void aFibreChannelDiskWithoutAShortPortTimeoutIsNotRead(
      String fastFailSeconds, String lossSeconds, Read expected) throws IOException {
    String port = "sys/devices/host0/rport-0:0-1/fc_remote_ports/rport-0:0-1/";
    node.write(port + "fast_io_fail_tmo", fastFailSeconds);
    node.write(port + "dev_loss_tmo", lossSeconds);
    assertIsRead(mountNewDisk(NUMBER, "host0/rport-0:0-1/target0/block/sda"), NUMBER, expected);
  }

  @ParameterizedTest
  @CsvSource({
    // fastFailSeconds, expected
    "15, BY_DEFAULT",
    "off, ON_REQUEST"
  })
  void anSrpDiskWithoutAShortPortTimeoutIsNotRead(String fastFailSeconds, Read expected)
      throws IOException {
    String port = "sys/devices/host4/port-4:1/srp_remote_ports/port-4:1/";
    node.write(port + "fast_io_fail_tmo", fastFailSeconds);
    node.write(port + "dev_loss_tmo", "off");
    assertIsRead(mountNewDisk(NUMBER, "host4/target4/block/sda"), NUMBER, expected);
  }

  @Test
  void aDiskOfUnknownStateIsNotRead() throws IOException {
    Path volume = mountNewDisk(NUMBER, "sda");
    node.write("sys/devices/sda/dev", DEVICE_NUMBER_OF_A_PLAIN_FILE);
    Files.createDirectories(node.root.resolve("dev/sda"));
    // The state is unknown, because a directory cannot be read as a file.
    Files.createDirectories(node.root.resolve("sys/devices/sda/device/state"));
    assertThat(text(mounts.check(volume))).contains("state of sda").doesNotContain("reading");
  }

  /**
   * Keeps 64 requests in flight on sda, and completes one whenever a check waits. In {@code stat},
   * column 1 is the completed reads, and column 9 the requests in flight.
   */
  private void keepSdaBusy() throws IOException {
    var completed = new AtomicInteger();
    node.write("sys/devices/sda/stat", "0 0 0 0 0 0 0 0 64");
    clock.inEachWait(() ->
        node.write("sys/devices/sda/stat", completed.incrementAndGet() + " 0 0 0 0 0 0 0 64"));
  }

  /** A busy disk completes requests, which already shows that it works. */
  @Test
  void aBusyDiskIsNotRead() throws IOException {
    Path volume = mountNewDisk(NUMBER, "sda");
    keepSdaBusy();
    assertIsRead(volume, NUMBER, Read.ON_REQUEST);
  }

  @Test
  void anIdleVolumeOnABusyDiskIsRead() throws IOException {
    addDisk("sda");
    Path volume = mountNewDisk(NUMBER, "dm-0");
    Path slaves = Files.createDirectory(node.root.resolve("sys/devices/dm-0/slaves"));
    Files.createSymbolicLink(slaves.resolve("sda"), Path.of("../../sda"));
    keepSdaBusy();
    assertIsRead(volume, NUMBER, Read.BY_DEFAULT);
  }

  /** The kernel counts failed requests as completed, so a disk that fails them looks busy too. */
  @Test
  void aBusyDiskIsStillReadAfterAFailedRead() throws IOException {
    Path volume = mountNewDisk(NUMBER, "sda");
    assertIsRead(volume, NUMBER, Read.BY_DEFAULT); // This read fails, as all do here.
    keepSdaBusy();
    assertIsRead(volume, NUMBER, Read.BY_DEFAULT);
  }

  /** Opening a named pipe blocks, as a read does in a long queue. */
  @ParameterizedTest
  @CsvSource({
    // completionsPerClockRead, result
    "0, MountUnresponsive",
    "1, Healthy"
  })
  void aReadThatWaitsIsNoFaultWhileOtherRequestsComplete(int completionsPerClockRead, String result)
      throws Exception {
    Path volume = mountNewDisk(NUMBER, "sda");
    node.write("sys/devices/sda/dev", DEVICE_NUMBER_OF_A_PLAIN_FILE);
    Path pipe = Files.createDirectories(node.root.resolve("dev")).resolve("sda");
    createNamedPipe(pipe);
    var completed = new AtomicInteger();
    // The counter of completed requests grows whenever the check reads the clock.
    clock.atEachReadOfTheClock(() ->
        node.replace("sys/devices/sda/stat", "" + completed.addAndGet(completionsPerClockRead)));
    clock.timeOutAtOnce(Watchdog.Kind.DEVICE);
    try {
      assertThat(text(mounts.check(volume))).contains(result);
    } finally {
      // Ends the read, which may not have opened the pipe yet.
      FileChannel bothEnds = FileChannel.open(pipe, READ, WRITE);
      Files.delete(pipe);
      bothEnds.close();
    }
  }

  /**
   * loop0 is mounted at "v7:0", and loop1 at "v7:1". In the first row, each device holds its own
   * backing file. In the second, each holds that of the other.
   */
  @ParameterizedTest
  @CsvSource({
    // folderOfImage0, folderOfImage1
    "v7:0, v7:1",
    "v7:1, v7:0"
  })
  void aLoopDeviceWhoseFileNameLeadsBackToItIsNotRead(String folderOfImage0, String folderOfImage1)
      throws IOException {
    Path volume = mountNewDisk("7:0", "loop0");
    var unused = mountNewDisk("7:1", "loop1");
    addImage("loop0", node.root.resolve(folderOfImage0));
    addImage("loop1", node.root.resolve(folderOfImage1));
    assertIsRead(volume, "7:0", Read.ON_REQUEST);
  }

  /**
   * The backing files of loop1 and loop2 are on loop0, and that of loop0 is on sda. The check
   * reaches loop0 twice, which is no cycle.
   */
  @Test
  void twoLoopDevicesOnOneOtherLoopDeviceAreRead() throws IOException {
    addImage("loop0", mountNewDisk("8:8", "sda"));
    Path shared = mountNewDisk("7:0", "loop0");
    for (String loop : List.of("dm-0/slaves/loop1", "dm-0/slaves/loop2")) {
      addDisk(loop);
      addImage(loop, shared);
    }
    assertIsRead(mountNewDisk(NUMBER, "dm-0"), NUMBER, Read.BY_DEFAULT);
  }

  /** Gives a loop device a backing file in this folder. */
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
    Path volume = mountNewDisk(NUMBER, "loop0");
    // Appends a tmpfs (ID 99) that covers the FUSE mount (ID 2). The line is written directly,
    // because node.mount would replace the FUSE mount.
    Files.writeString(mountinfo, "\n99 2 0:11 / " + folder + " rw - tmpfs a rw", APPEND);
    assertIsRead(volume, NUMBER, Read.ON_REQUEST);
  }

  /**
   * The backing storage is a filesystem type or a disk. Only the file "image" exists on it. If the
   * backing file is not found, the check assumes that its storage may queue.
   */
  @ParameterizedTest
  @CsvSource({
    // backing, file, expected
    "tmpfs, image, BY_DEFAULT",
    "tmpfs, elsewhere, ON_REQUEST",
    "nfs4, image, ON_REQUEST",
    "sda, image, BY_DEFAULT",
    "sda, elsewhere, ON_REQUEST",
    "rbd0, image, ON_REQUEST"
  })
  void aLoopDeviceIsNotReadIfItsBackingStorageMayQueue(String backing, String file, Read expected)
      throws IOException {
    boolean isFilesystemType = Set.of("tmpfs", "nfs4").contains(backing);
    Path folder =
        isFilesystemType
            ? node.mount("files", "0:9 / @ rw - " + backing + " a rw")
            : mountNewDisk("8:8", backing);
    Files.createFile(folder.resolve("image"));
    node.write("sys/devices/loop0/loop/backing_file", folder.resolve(file).toString());
    assertIsRead(mountNewDisk(NUMBER, "loop0"), NUMBER, expected);
  }
}
