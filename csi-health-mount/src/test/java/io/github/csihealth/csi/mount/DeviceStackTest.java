package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The checks on sysfs trees of real faults, as recorded and with changes. */
@EnabledOnOs(OS.LINUX)
class DeviceStackTest {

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

  /**
   * A recording is named after its fault. A change sets a file in sysfs. Setting the size of a disk
   * to 0 detaches it.
   */
  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # recording               | situation                    | changes                                               | expected
          btrfs-disk-unplugged      | as recorded                  |                                                       | Inaccessible/BlockDeviceMissing: device sda is detached
          btrfs-raid-disk-unplugged | as recorded                  |                                                       | Degraded/RaidDegraded: 1 of 2 RAID members is down (sda)
          btrfs-raid-disk-unplugged | the other disk is lost too   | loop1/size=0                                          | Inaccessible/BlockDeviceMissing: 2 of 2 devices are down (loop1, sda)
          dm-error-ext4             | as recorded                  |                                                       | Inaccessible/BlockDeviceUnreadable: dm-error-ext4 maps to no device
          dm-suspended              | as recorded                  |                                                       | Degraded/MountUnresponsive: dm-suspended is suspended
          dm-suspended              | resumed                      | suspended=0                                           | Healthy
          iscsi-blocked             | as recorded                  |                                                       | Degraded/MountUnresponsive: device sdb is blocked: its iSCSI session is lost
          iscsi-blocked             | only the disk is back        | 1:0:0:0/state=running                                 | Degraded/MountUnresponsive: device sdb is blocked: its iSCSI session is lost
          iscsi-blocked             | the session is back too      | 1:0:0:0/state=running; session1/state=LOGGED_IN       | Healthy
          iscsi-logged-out          | as recorded                  |                                                       | Inaccessible/BlockDeviceMissing: device sda is detached
          iscsi-offline             | as recorded                  |                                                       | Inaccessible/BlockDeviceUnreadable: device sda is offline: its iSCSI session is lost
          luks-disk-unplugged       | as recorded                  |                                                       | Inaccessible/BlockDeviceMissing: device sdc is detached
          lvm-partial               | as recorded                  |                                                       | Degraded/MemberDeviceFailed: 1 of 2 devices is down (sdb)
          # dm-5 is a mirror of two members of 98304 sectors. The lost member is dm-4, and dm-0 and dm-3 hold metadata.
          lvm-raid-disk-unplugged   | as recorded                  |                                                       | Degraded/RaidDegraded: 1 of 2 RAID members is down (lvm_raid_disk_unplugged-lv_rimage_1)
          lvm-raid-disk-unplugged   | no part is named _rmeta      | dm-0/dm/name=a; dm-3/dm/name=b                        | Degraded/MemberDeviceFailed: 2 of 4 devices are down (b, lvm_raid_disk_unplugged-lv_rimage_1)
          lvm-raid-disk-unplugged   | its size needs both members  | dm-5/size=196608                                      | Inaccessible/BlockDeviceMissing: 1 of 2 RAID members is down (lvm_raid_disk_unplugged-lv_rimage_1)
          # Unlike a disk, a device-mapper device of size 0 has no active table, and counts as
          # suspended. A suspended member is not down, so the mirror is not degraded. The mirror
          # would count as suspended only if all devices directly below it did.
          lvm-raid-disk-unplugged   | the lost member is emptied   | dm-3/size=0; dm-4/size=0                              | Healthy
          lvm-raid-disk-unplugged   | the other disk is lost too   | loop0/size=0                                          | Inaccessible/BlockDeviceMissing: 2 of 2 RAID members are down (lvm_raid_disk_unplugged-lv_rimage_0, lvm_raid_disk_unplugged-lv_rimage_1)
          # loop1 and loop2 are the members of this mirror, and loop0 is its spare.
          md-check                  | a mirror with a spare        |                                                       | Healthy
          md-check                  | the spare is lost            | loop0/size=0                                          | Healthy
          md-check                  | the spare is faulty          | dev-loop0/state=faulty                                | Healthy
          md-check                  | a member is lost             | loop1/size=0                                          | Degraded/RaidDegraded: 1 of 2 RAID members is down (loop1)
          md-check                  | it grows from 2 members to 3 | degraded=1; raid_disks=3 (2)                          | Degraded/RaidDegraded: 1 of 3 RAID members is down
          md-check                  | a RAID 0 loses a member      | level=raid0; loop1/size=0                             | Inaccessible/BlockDeviceMissing: 1 of 2 RAID members is down (loop1)
          md-degraded               | as recorded                  |                                                       | Degraded/RaidDegraded: 1 of 2 RAID members is down (loop0)
          md-raid5-disk-unplugged   | as recorded                  |                                                       | Degraded/RaidDegraded: 1 of 3 RAID members is down (sdc)
          md-raid5-disk-unplugged   | a second member is lost      | loop0/size=0                                          | Inaccessible/BlockDeviceMissing: 2 of 3 RAID members are down (loop0, sdc)
          md-raid5-disk-unplugged   | the same in a RAID 6         | loop0/size=0; level=raid6                             | Degraded/RaidDegraded: 2 of 3 RAID members are down (loop0, sdc)
          multipath-all-down-queue  | as recorded                  |                                                       | Degraded/MountUnresponsive: 2 of 2 paths are down (sda, sdb)
          multipath-under-lvm       | one path is down             |                                                       | Degraded/StoragePathDown: 1 of 2 paths is down (sda)
          multipath-under-lvm       | multipath is suspended       | dm-0/dm/suspended=1                                   | Degraded/MountUnresponsive: multipath-under-lvm is suspended
          multipath-under-lvm       | the path is back             | 0:0:0:0/state=running; session20/state=LOGGED_IN      | Healthy
          nvme-one-path-down        | as recorded                  |                                                       | Degraded/StoragePathDown: 1 of 2 paths is down (nvme0)
          nvme-one-path-down        | the controller is back       | nvme0/state=live                                      | Healthy
          nvme-one-path-down        | but its path stays lost      | nvme0/state=live; nvme0c0n1/ana_state=persistent-loss | Degraded/StoragePathDown: 1 of 2 paths is down (nvme0)
          nvme-one-path-down        | the other path is on standby | nvme0c1n1/ana_state=inaccessible                      | Degraded/MountUnresponsive: nvme0n1 has only standby paths left
          nvme-only-standby-paths   | as recorded                  |                                                       | Degraded/MountUnresponsive: nvme0n1 has only standby paths left
          nvme-only-standby-paths   | the paths are usable         | ana_state=non-optimized                               | Healthy
          nvme-reconnecting         | as recorded                  |                                                       | Degraded/MountUnresponsive: controller nvme1 is connecting
          nvme-reconnecting         | the controller gives up      | state=dead                                            | Inaccessible/BlockDeviceUnreadable: controller nvme1 is dead
          nvme-standby-path         | as recorded                  |                                                       | Healthy
          partition-offline         | as recorded                  |                                                       | Inaccessible/BlockDeviceUnreadable: device sda is offline
          partition-offline         | the disk is back             | state=running                                         | Healthy
          thin-full-error-xfs       | a full thin pool             |                                                       | Healthy
          thin-full-error-xfs       | the disk of the pool is lost | loop0/size=0                                          | Inaccessible/BlockDeviceMissing: 2 of 2 devices are down (thin_full_error_xfs-pool_tmeta, thin_full_error_xfs-pool_tdata)
          """)
  void aVolumeReportsTheFaultsOfItsDeviceStack(
      String recording, String situation, @Nullable String changes, String expected)
      throws IOException {
    Path volume = node.stage("driver", recording);
    if (changes != null) {
      node.change(changes);
    }
    assertThat(text(mounts.check(volume))).as(situation).isEqualTo(expected);
  }

  /**
   * Only multipathd gives a device the UUID "mpath-...". A device from dmsetup may have no UUID,
   * and then counts as multipath if it has request queues. A device with an LVM UUID never counts
   * as multipath, so its lost disk is reported as a member instead of a path.
   */
  @ParameterizedTest
  @CsvSource({
    // uuid, reason
    "'', StoragePathDown",
    "LVM-abc, MemberDeviceFailed"
  })
  void aMultipathDeviceWithoutItsUuidIsKnownByItsRequestQueues(String uuid, String reason)
      throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    node.change("dm-0/dm/uuid=" + uuid);
    node.write("sys/devices/virtual/block/dm-0/mq/0/nr_tags", "2048"); // A request queue.

    assertThat(text(mounts.check(volume))).startsWith("Degraded/" + reason);
  }

  @Test
  void queuedIoIsInaccessibleOnlyAfterAMinuteWithoutABreak() throws IOException {
    Path volume = node.stage("driver", "nvme-reconnecting");
    assertThat(mounts.check(volume)).matches(MountFault.UNRESPONSIVE::isIn);
    clock.advanceSeconds(59);
    assertThat(mounts.check(volume)).matches(MountFault.UNRESPONSIVE::isIn);
    clock.advanceSeconds(1);
    assertThat(mounts.check(volume)).matches(MountFault.HUNG::isIn);
    assertThat(mounts.inspectAll(List.of(volume)).get(volume).isStuck())
        .as("whether a system call of the check is blocked")
        .isFalse();
    node.change("state=live");
    assertThat(text(mounts.check(volume))).isEqualTo("Healthy");
    node.change("state=connecting");
    assertThat(mounts.check(volume)).matches(MountFault.UNRESPONSIVE::isIn);
  }

  /** Old kernels name a path after the ID that the target gave the controller. */
  @Test
  void nvmePathsThatAreNamedAfterTheControllerIdAreFound() throws IOException {
    Path volume = node.stage("driver", "nvme-one-path-down");
    Path controllers = node.root.resolve("sys/devices/virtual/nvme-fabrics/ctl");
    Files.move(controllers.resolve("nvme0/nvme0c0n1"), controllers.resolve("nvme0/nvme0c33n1"));
    Files.move(controllers.resolve("nvme1/nvme0c1n1"), controllers.resolve("nvme1/nvme0c34n1"));
    assertThat(text(mounts.check(volume)))
        .isEqualTo("Degraded/StoragePathDown: 1 of 2 paths is down (nvme0)");

    Files.move(controllers.resolve("nvme0/nvme0c33n1"), controllers.resolve("nvme0/nvme0c33n11"));
    assertThat(text(mounts.check(volume)))
        .as("nvme0 leads only to namespace 11, so it is no path of this volume")
        .isEqualTo("Healthy");
  }

  /**
   * A check reports a new fault only if a second sample confirms it. Here, the lost member is being
   * removed from the array. Its metadata, dm-3, is gone before the first sample, and its data,
   * dm-4, before the second.
   */
  @Test
  void aFaultThatEndsBeforeTheSecondSampleIsNotReported() throws IOException {
    Path volume = node.stage("driver", "lvm-raid-disk-unplugged");
    Files.delete(node.root.resolve("sys/devices/virtual/block/dm-5/slaves/dm-3"));
    clock.inEachWait(
        () -> Files.delete(node.root.resolve("sys/devices/virtual/block/dm-5/slaves/dm-4")));
    assertThat(text(mounts.check(volume))).isEqualTo("Healthy");
  }

  /** Only a new fault waits for a second sample. */
  @Test
  void aKnownFaultIsReportedWithoutWaiting() throws IOException {
    Path volume = node.stage("driver", "md-degraded");
    var first = mounts.check(volume);
    Duration elapsed = clock.elapsed();
    assertThat(mounts.check(volume)).isEqualTo(first);
    assertThat(clock.elapsed()).isEqualTo(elapsed);
  }

  @ParameterizedTest
  @CsvSource({
    // stateOfSda, stateOfSdb, expected
    "active/optimized, standby, Healthy",
    "standby, transitioning, Healthy",
    "active/optimized, unavailable, Degraded/StoragePathDown",
    "offline, unavailable, Degraded/MountUnresponsive"
  })
  void onlyUnavailableOrOfflineAluaPathsAreDown(
      String stateOfSda, String stateOfSdb, String expected) throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    node.change("0:0:0:0/state=running; session20/state=LOGGED_IN"); // Repairs the path sda.
    node.write("sys/devices/virtual/block/dm-0/slaves/sda/device/access_state", stateOfSda);
    node.write("sys/devices/virtual/block/dm-0/slaves/sdb/device/access_state", stateOfSdb);
    assertThat(text(mounts.check(volume))).startsWith(expected);
  }

  @ParameterizedTest
  @CsvSource({
    // name, expected
    "bcache0, Inaccessible/BlockDeviceUnreadable: device sda is offline",
    // DRBD keeps working through its peer.
    "drbd0, Degraded/RaidDegraded: device sda is offline"
  })
  void theSlavesOfAnyDeviceAreFollowed(String name, String expected) throws IOException {
    node.write("sys/devices/" + name + "/size", "8");
    node.write("sys/devices/" + name + "/slaves/sda/size", "8");
    node.write("sys/devices/" + name + "/slaves/sda/device/state", "offline");
    Files.createSymbolicLink(
        node.root.resolve("sys/dev/block/9:9"), Path.of("../../devices", name));
    assertThat(text(mounts.check(node.mount("v", "9:9 / @ rw - xfs a rw")))).isEqualTo(expected);
  }

  /**
   * The lines are those of the kernel's drbd_seq_show. They start with the minor number, which is 1
   * here, and their flags start with "s" if I/O is suspended. DRBD 9 prints only its version.
   */
  @ParameterizedTest
  @CsvSource({
    // line, expected
    "' 1: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C s-----', MountUnresponsive",
    "' 1: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----', MountUnresponsive",
    "' 1: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r----s', Healthy",
    "'11: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C s-----', Healthy",
    "' 1: cs:Unconfigured', Healthy",
    "'Transports (api:18): tcp (9.2.5)', Healthy"
  })
  void aSuspendedDrbdDeviceIsFoundInProc(String line, String expected) throws IOException {
    node.write("proc/drbd", "version: 8.4.11 (api:1/proto:86-101)\n" + line + "\n    ns:0 nr:0\n");
    node.write("sys/devices/drbd1/size", "8");
    Files.createSymbolicLink(
        node.root.resolve("sys/dev/block/9:9"), Path.of("../../devices/drbd1"));
    assertThat(text(mounts.check(node.mount("v", "9:9 / @ rw - xfs a rw")))).contains(expected);
  }

  @Test
  void aDiskWithoutAHandlerHasNoAluaState() throws IOException {
    Path volume = node.stage("driver", "iscsi-blocked");
    Path device = node.root.resolve("sys/dev/block/8:16/device");
    Files.createDirectory(device.resolve("access_state")); // Unreadable, as in real sysfs.
    Files.writeString(device.resolve("dh_state"), "detached"); // No device handler.
    assertThat(text(mounts.check(volume)))
        .as("the recorded fault, instead of a failure to read access_state")
        .contains("is blocked");
  }

  @Test
  void aNewMirrorIsRebuilding() throws IOException {
    Path volume = node.stage("driver", "md-check");
    node.change("degraded=1; raid_disks=3"); // A third member is added, and is not in sync yet.
    node.write("sys/devices/virtual/block/md2/md/sync_action", "recover");
    assertThat(text(mounts.check(volume)))
        .isEqualTo("Degraded/RaidDegraded: md2 is rebuilding, with 2 of 3 RAID members in sync");
  }

  /** A container runtime may hide dev/block. The check then looks in class/block. */
  @Test
  void aHiddenSysfsDirectoryIsNotMistakenForADetachedDevice() throws IOException {
    Path volume = node.mount("v", "8:0 / @ rw - xfs /dev/sda rw");
    MoreFiles.deleteDirectoryContents(node.root.resolve("sys/dev/block"));
    assertThat(text(mounts.check(volume)))
        .as("no device is visible")
        .contains("MountCheckFailed", "empty or hidden");

    node.write("sys/class/block/sdb/dev", "8:16");
    assertThat(text(mounts.check(volume)))
        .as("class/block has only another device")
        .endsWith("device sda is detached");
    node.write("sys/class/block/sda/dev", "8:0");
    node.write("sys/class/block/sda/size", "8");
    assertThat(text(mounts.check(volume))).as("class/block has the device").isEqualTo("Healthy");

    Files.createSymbolicLink(node.root.resolve("sys/dev/block/8:0"), Path.of("../../hidden/sda"));
    assertThat(text(mounts.check(volume)))
        .as("its link leads to a hidden directory")
        .contains("MountCheckFailed", "sda is hidden");
  }

  /**
   * The pool has sdx and sdy, and may lack a third member. The profile raid1 survives the loss of a
   * member, and single does not. An unknown profile is assumed to survive it.
   */
  @ParameterizedTest
  @CsvSource({
    // blockGroups, stateOfSdy, absentMembers, expected
    "mixed/raid1, running, 1, Degraded/RaidDegraded",
    "mixed/raid1, offline, 0, Degraded/RaidDegraded",
    "mixed/single, offline, 0, Degraded/MemberDeviceFailed",
    "data/future-profile, running, 1, Degraded/RaidDegraded"
  })
  void aBtrfsIsJudgedByTheProfileOfItsBlockGroups(
      String blockGroups, String stateOfSdy, String absentMembers, String expected)
      throws IOException {
    String pool = "sys/fs/btrfs/pool/";
    node.write(pool + "allocation/" + blockGroups + "/total_bytes", "1");
    node.write(pool + "devinfo/3/missing", absentMembers);
    node.write(pool + "devices/sdx/size", "8");
    node.write(pool + "devices/sdy/size", "8");
    node.write(pool + "devices/sdy/device/state", stateOfSdy);
    Path volume = node.mount("v", "0:99 / @ rw - btrfs /dev/sdx rw");
    assertThat(text(mounts.check(volume))).startsWith(expected);
  }

  @Test
  void aBtrfsWithAnUnknownSourceIsFoundByEliminationOrByDeviceNumber() throws IOException {
    Path volume = node.mount("v", "0:99 / @ rw - btrfs /dev/longhorn/v rw");
    assertThat(text(mounts.check(volume)))
        .as("there is no pool")
        .contains("MountCheckFailed", "/dev/longhorn/v");
    // Two pools, each of one disk, and named after it.
    for (String disk : List.of("sdx", "sdy")) {
      node.write("sys/fs/btrfs/" + disk + "/devices/" + disk + "/size", "8");
      node.write("sys/fs/btrfs/" + disk + "/devices/" + disk + "/device/state", "running");
    }
    assertThat(text(mounts.check(volume)))
        .as("both possible pools are healthy")
        .isEqualTo("Healthy");
    node.change("sdx/device/state=offline");
    assertThat(text(mounts.check(volume)))
        .as("only one of the possible pools has a fault")
        .contains("MountCheckFailed", "which btrfs");

    Path other = node.mount("w", "0:98 / @ rw - btrfs /dev/sdy rw");
    assertThat(text(mounts.check(volume)))
        .as("another mount names the pool of sdy")
        .endsWith("device sdx is offline");
    node.unmount(other);
    node.write("dev/longhorn/v", ""); // A plain file has the number 0:0.
    node.write("sys/fs/btrfs/sdx/devices/sdx/dev", "0:0");
    assertThat(text(mounts.check(volume)))
        .as("the number of the device file is that of sdx")
        .endsWith("device sdx is offline");
  }
}
