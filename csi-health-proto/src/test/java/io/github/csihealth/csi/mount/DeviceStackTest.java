package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import io.github.csihealth.csi.driver.HealthRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          btrfs-disk-unplugged | | Inaccessible/BlockDeviceMissing: device sda is detached
          btrfs-raid-disk-unplugged | | Degraded/RaidDegraded: 1 of 2 RAID members is down (sda)
          btrfs-raid-disk-unplugged | loop1/size=0 | Inaccessible/BlockDeviceMissing: 2 of 2 devices are down (loop1, sda)
          dm-error-ext4 | | Inaccessible/BlockDeviceUnreadable: dm-error-ext4 maps to no device
          dm-suspended | | Degraded/MountUnresponsive: dm-suspended is suspended
          dm-suspended | suspended=0 | Healthy
          iscsi-blocked | | Degraded/MountUnresponsive: device sdb is blocked: its iSCSI session is lost
          iscsi-blocked | 1:0:0:0/state=running | Degraded/MountUnresponsive: device sdb is blocked: its iSCSI session is lost
          iscsi-blocked | 1:0:0:0/state=running; session1/state=LOGGED_IN | Healthy
          iscsi-logged-out | | Inaccessible/BlockDeviceMissing: device sda is detached
          iscsi-offline | | Inaccessible/BlockDeviceUnreadable: device sda is offline: its iSCSI session is lost
          luks-disk-unplugged | | Inaccessible/BlockDeviceMissing: device sd. is detached
          lvm-partial | | Degraded/MemberDeviceFailed: 1 of 2 devices is down (sd.)
          lvm-raid-disk-unplugged | | Degraded/RaidDegraded: 1 of 2 RAID members is down (lvm_raid_disk_unplugged-lv_rimage_1)
          lvm-raid-disk-unplugged | dm-0/dm/name=a; dm-3/dm/name=b | Degraded/MemberDeviceFailed: 2 of 4 devices are down (b, .*)
          lvm-raid-disk-unplugged | dm-5/size=196608 | Inaccessible/BlockDeviceMissing: 1 of 2 RAID members is down .*
          lvm-raid-disk-unplugged | dm-3/size=0; dm-4/size=0 | Healthy
          lvm-raid-disk-unplugged | loop0/size=0 | Inaccessible/BlockDeviceMissing: 2 of 2 RAID members are down .*
          md-check | | Healthy
          md-check | loop0/size=0 | Healthy
          md-check | dev-loop0/state=faulty | Healthy
          md-check | loop1/size=0 | Degraded/RaidDegraded: 1 of 2 RAID members is down (loop1)
          md-check | degraded=1; raid_disks=3 (2) | Degraded/RaidDegraded: 1 of 3 RAID members is down
          md-check | level=raid0; loop1/size=0 | Inaccessible/BlockDeviceMissing: 1 of 2 RAID members is down (loop1)
          md-degraded | | Degraded/RaidDegraded: 1 of 2 RAID members is down (loop.)
          md-raid5-disk-unplugged | | Degraded/RaidDegraded: 1 of 3 RAID members is down (sdc)
          md-raid5-disk-unplugged | loop0/size=0 | Inaccessible/BlockDeviceMissing: 2 of 3 RAID members are down (loop0, sdc)
          md-raid5-disk-unplugged | loop0/size=0; level=raid6 | Degraded/RaidDegraded: 2 of 3 .*
          multipath-all-down-queue | | Degraded/MountUnresponsive: 2 of 2 paths are down (sd., sd.)
          multipath-under-lvm | | Degraded/StoragePathDown: 1 of 2 paths is down (sda)
          multipath-under-lvm | dm-0/dm/suspended=1 | Degraded/MountUnresponsive: multipath-under-lvm is suspended
          multipath-under-lvm | 0:0:0:0/state=running; session2./state=LOGGED_IN | Healthy
          nvme-one-path-down | | Degraded/StoragePathDown: 1 of 2 paths is down (nvme0)
          nvme-one-path-down | nvme0/state=live | Healthy
          nvme-one-path-down | nvme0/state=live; nvme0c0n1/ana_state=persistent-loss | Degraded/StoragePathDown: .*
          nvme-one-path-down | nvme0c1n1/ana_state=inaccessible | Degraded/MountUnresponsive: nvme0n1 has only standby paths left
          nvme-only-standby-paths | | Degraded/MountUnresponsive: nvme0n1 has only standby paths left
          nvme-only-standby-paths | ana_state=non-optimized | Healthy
          nvme-reconnecting | | Degraded/MountUnresponsive: controller nvme. is connecting
          nvme-reconnecting | state=dead | Inaccessible/BlockDeviceUnreadable: controller nvme. is dead
          nvme-standby-path | | Healthy
          partition-offline | | Inaccessible/BlockDeviceUnreadable: device sda is offline
          partition-offline | state=running | Healthy
          thin-full-error-xfs | | Healthy
          thin-full-error-xfs | loop0/size=0 | Inaccessible/BlockDeviceMissing: .*
          """)
  void aVolumeReportsTheFaultsOfItsDeviceStack(
      String recording, @Nullable String changes, String expected) throws IOException {
    Path volume = node.stage("driver", recording);
    if (changes != null) {
      node.change(changes);
    }
    assertThat(text(mounts.check(volume))).matches(expected.replaceAll("[()]", "\\\\$0"));
  }

  /** Only multipathd gives a device the UUID "mpath-...". With dmsetup, it may have none. */
  @ParameterizedTest
  @CsvSource({"'', StoragePathDown", "LVM-abc, MemberDeviceFailed"})
  void aMultipathDeviceWithoutItsUuidIsKnownByItsRequestQueues(String uuid, String reason)
      throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    node.change("dm-0/dm/uuid=" + uuid);
    node.write("sys/devices/virtual/block/dm-0/mq/0/nr_tags", "2048");

    assertThat(text(mounts.check(volume))).startsWith("Degraded/" + reason);
  }

  @Test
  void queuedIoIsInaccessibleOnlyAfterAMinuteWithoutABreak() throws IOException {
    Path volume = node.stage("driver", "nvme-reconnecting");
    assertThat(mounts.check(volume)).matches(MountFault.UNRESPONSIVE::isIn);
    node.advance(59);
    assertThat(mounts.check(volume)).matches(MountFault.UNRESPONSIVE::isIn);
    node.advance(1);
    assertThat(mounts.check(volume)).matches(MountFault.HUNG::isIn);
    assertThat(mounts.inspectAll(List.of(volume)).get(volume).isStuck()).isFalse();
    node.change("state=live");
    assertThat(text(mounts.check(volume))).isEqualTo("Healthy");
    node.change("state=connecting");
    assertThat(mounts.check(volume)).matches(MountFault.UNRESPONSIVE::isIn);
  }

  @Test
  void onlyTheLayersThatFailedNameAFault() throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    var paths =
        List.of(
            new StorageLayer(
                "sda", "iSCSI", "device sda is offline: its iSCSI session is lost", List.of()),
            new StorageLayer("sdb", "iSCSI", "", List.of()));
    var multipath =
        new StorageLayer("multipath-under-lvm", "multipath", "1 of 2 paths is down (sda)", paths);
    var lvm = new StorageLayer("multipath_under_lvm-lv", "LVM", "", List.of(multipath));
    assertThat(mounts.inspectAll(List.of(volume)).get(volume).layers())
        .containsExactly(new StorageLayer(volume.toString(), "xfs", "", List.of(lvm)));
  }

  @ParameterizedTest
  @CsvSource({
    "cifs, //me:hunter2@files/share, //files/share",
    "fuse.davfs, https://me:hunter2@files, /v"
  })
  void aLayerShowsNoCredentials(String type, String source, String name) throws IOException {
    Path volume = node.mount("v", "0:9 / @ rw - " + type + " " + source + " rw,pass=hunter2");
    MountInspection found = mounts.inspectAll(List.of(volume)).get(volume);
    assertThat(found.layers()).singleElement().matches(layer -> layer.name().endsWith(name));
    assertThat(found.toString()).doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource({
    "lustre, 10.0.0.1@tcp:/fs",
    "lustre, 10.0.0.1@tcp:10.0.0.2@tcp:/fs",
    "nfs4, nas:/home/me@example.com"
  })
  void aSourceThatCannotHaveCredentialsIsShownWhole(String type, String source) throws IOException {
    Path volume = node.mount("v", "0:9 / @ rw - " + type + " " + source + " rw");

    assertThat(mounts.inspectAll(List.of(volume)).get(volume).layers())
        .containsExactly(new StorageLayer(source, type, "", List.of()));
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
    assertThat(text(mounts.check(volume))).as("nvme0 has another namespace").isEqualTo("Healthy");
  }

  @Test
  void theStorageIsUnreachableOnceAllPathsHaveBeenDownForAMinute() throws Exception {
    assertThat(storage("driver")).isEqualTo("Healthy");
    node.stage("driver", "nvme-reconnecting");
    node.stage("other", "multipath-under-lvm");
    node.advance(1);
    assertThat(storage("driver"))
        .matches("StorageDegraded/StoragePathDown: 1 of 1 path is down .*");
    node.advance(60);
    assertThat(storage("driver")).startsWith("StorageUnreachable/AllStoragePathsDown");
    assertThat(storage("other"))
        .isEqualTo("StorageDegraded/StoragePathDown: 1 of 2 paths is down (sda)");
    node.stage("driver", "nvme-one-path-down");
    node.change("nvme1/state=live");
    node.advance(1);
    assertThat(storage("driver"))
        .isEqualTo("StorageDegraded/StoragePathDown: 1 of 2 paths is down (nvme0)");
    assertThatThrownBy(() -> mounts.storageOf(" ")).hasMessage("the driver name is empty");
  }

  @Test
  void storageHealthIgnoresVolumeFaultsButIsUnknownIfADeviceVanishes() throws Exception {
    node.stage("driver", "md-degraded");
    node.stage("driver", "partition-offline");
    node.mount(
        "plugins/kubernetes.io/csi/driver/a/globalmount", "0:9 /a//deleted @ rw - fuse a rw");
    assertThat(storage("driver")).isEqualTo("Healthy");
    Path volume =
        node.mount("pods/a/volumes/kubernetes.io~csi/pv/mount", "8:96 / @ rw - xfs /dev/sdg rw");
    node.write(volume.resolveSibling("vol_data.json").toString(), "{\"driverName\": \"driver\"}");
    node.advance(1);
    assertThat(storage("driver")).contains("StoragePathsUnknown", "device sdg is detached");
  }

  private String storage(String driver) throws Exception {
    return text(mounts.storageOf(driver).get(new HealthRequest("", "", "", Map.of())));
  }

  @Test
  void aFaultThatEndsBeforeTheSecondSampleIsNotReported() throws IOException {
    Path volume = node.stage("driver", "lvm-raid-disk-unplugged");
    node.inEachWait =
        () -> Files.delete(node.root.resolve("sys/devices/virtual/block/dm-5/slaves/dm-4"));
    Files.delete(node.root.resolve("sys/devices/virtual/block/dm-5/slaves/dm-3"));
    assertThat(text(mounts.check(volume))).isEqualTo("Healthy");
  }

  @Test
  void aKnownFaultIsReportedWithoutWaiting() throws IOException {
    Path volume = node.stage("driver", "md-degraded");
    var first = mounts.check(volume);
    Duration elapsed = node.elapsed();
    assertThat(mounts.check(volume)).isEqualTo(first);
    assertThat(node.elapsed()).isEqualTo(elapsed);
  }

  @ParameterizedTest
  @CsvSource({
    "active/optimized, standby, Healthy",
    "standby, transitioning, Healthy",
    "active/optimized, unavailable, Degraded/StoragePathDown",
    "offline, unavailable, Degraded/MountUnresponsive"
  })
  void onlyUnavailableOrOfflineAluaPathsAreDown(String first, String second, String expected)
      throws IOException {
    Path volume = node.stage("driver", "multipath-under-lvm");
    node.change("0:0:0:0/state=running; session2./state=LOGGED_IN");
    node.write("sys/devices/virtual/block/dm-0/slaves/sda/device/access_state", first);
    node.write("sys/devices/virtual/block/dm-0/slaves/sdb/device/access_state", second);
    assertThat(text(mounts.check(volume))).startsWith(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "bcache0, Inaccessible/BlockDeviceUnreadable: device sda is offline",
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

  /** The lines are those of the kernel's drbd_seq_show. DRBD 9 prints only its version. */
  @ParameterizedTest
  @CsvSource({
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
    Files.writeString(device.resolve("dh_state"), "detached");
    assertThat(text(mounts.check(volume))).contains("is blocked");
  }

  @Test
  void aNewMirrorIsRebuilding() throws IOException {
    Path volume = node.stage("driver", "md-check");
    node.change("degraded=1; raid_disks=3");
    node.write("sys/devices/virtual/block/md2/md/sync_action", "recover");
    assertThat(text(mounts.check(volume)))
        .isEqualTo("Degraded/RaidDegraded: md2 is rebuilding, with 2 of 3 RAID members in sync");
  }

  @Test
  void aHiddenSysfsDirectoryIsNotMistakenForADetachedDevice() throws IOException {
    Path volume = node.mount("v", "8:0 / @ rw - xfs /dev/sda rw");
    MoreFiles.deleteDirectoryContents(node.root.resolve("sys/dev/block"));
    assertThat(text(mounts.check(volume))).contains("MountCheckFailed", "empty or hidden");

    node.write("sys/class/block/sdb/dev", "8:16");
    assertThat(text(mounts.check(volume))).endsWith("device sda is detached");
    node.write("sys/class/block/sda/dev", "8:0");
    node.write("sys/class/block/sda/size", "8");
    assertThat(text(mounts.check(volume))).isEqualTo("Healthy");

    Files.createSymbolicLink(node.root.resolve("sys/dev/block/8:0"), Path.of("../../hidden/sda"));
    assertThat(text(mounts.check(volume))).contains("MountCheckFailed", "sda is hidden");
  }

  @ParameterizedTest
  @CsvSource({
    "mixed/raid1, running, 1, Degraded/RaidDegraded",
    "mixed/raid1, offline, 0, Degraded/RaidDegraded",
    "mixed/single, offline, 0, Degraded/MemberDeviceFailed",
    "data/future-profile, running, 1, Degraded/RaidDegraded"
  })
  void aBtrfsIsJudgedByTheProfileOfItsBlockGroups(
      String blockGroups, String stateOfSdy, String missing, String expected) throws IOException {
    String pool = "sys/fs/btrfs/pool/";
    node.write(pool + "allocation/" + blockGroups + "/total_bytes", "1");
    node.write(pool + "devinfo/3/missing", missing);
    node.write(pool + "devices/sdx/size", "8");
    node.write(pool + "devices/sdy/size", "8");
    node.write(pool + "devices/sdy/device/state", stateOfSdy);
    Path volume = node.mount("v", "0:99 / @ rw - btrfs /dev/sdx rw");
    assertThat(text(mounts.check(volume))).startsWith(expected);
  }

  @Test
  void aBtrfsWithAnUnknownSourceIsThePoolThatNoOtherMountNames() throws IOException {
    Path volume = node.mount("v", "0:99 / @ rw - btrfs /dev/longhorn/v rw");
    assertThat(text(mounts.check(volume))).contains("MountCheckFailed", "/dev/longhorn/v");
    for (String disk : List.of("sdx", "sdy")) {
      node.write("sys/fs/btrfs/" + disk + "/devices/" + disk + "/size", "8");
      node.write("sys/fs/btrfs/" + disk + "/devices/" + disk + "/device/state", "running");
    }
    assertThat(text(mounts.check(volume))).isEqualTo("Healthy");
    node.change("sdx/device/state=offline");
    assertThat(text(mounts.check(volume))).contains("MountCheckFailed", "which btrfs");

    Path other = node.mount("w", "0:98 / @ rw - btrfs /dev/sdy rw");
    assertThat(text(mounts.check(volume))).endsWith("device sdx is offline");
    node.unmount(other);
    node.write("dev/longhorn/v", ""); // A plain file has the number 0:0.
    node.write("sys/fs/btrfs/sdx/devices/sdx/dev", "0:0");
    assertThat(text(mounts.check(volume))).endsWith("device sdx is offline");
  }
}
