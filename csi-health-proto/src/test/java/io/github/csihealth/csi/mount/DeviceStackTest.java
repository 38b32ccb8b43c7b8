package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.model.HealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The checks on sysfs trees of real faults, as recorded and with changes. */
class DeviceStackTest {

  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    mounts = node.checks(Duration.ofDays(1));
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
  void followsTheStack(String recording, @Nullable String changes, String expected)
      throws IOException {
    Path volume = node.stage("driver", recording);
    if (changes != null) {
      node.change(changes);
    }
    assertThat(text(mounts.check(volume))).matches(expected.replaceAll("[()]", "\\\\$0"));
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
  void aFaultOfOneVolumeIsNoneOfTheStorageAndAVanishedDeviceNoRecovery() throws Exception {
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

  private static String text(HealthReport<?> report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.concat(report.conditions().stream(), report.unknownConditions().stream())
            .map(Object::toString)
            .collect(Collectors.joining(" + "));
  }
}
