package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.driver.HealthRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The storage health of a driver, which follows from the paths to its volumes' devices. */
@EnabledOnOs(OS.LINUX)
class StoragePathsTest {
  private final FakeClock clock = new FakeClock();
  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder, clock);
    mounts = node.checks();
  }

  @Test
  void theStorageIsUnreachableOnceAllPathsHaveBeenDownForAMinute() throws Exception {
    assertThat(checkStorageOf("driver")).isEqualTo("Healthy");
    node.stage("driver", "nvme-reconnecting"); // Its only path, nvme1, is down.
    node.stage("other", "multipath-under-lvm"); // Of its two paths, sda is down.
    clock.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkStorageOf("driver"))
        .matches("StorageDegraded/StoragePathDown: 1 of 1 path is down .*");
    clock.advanceSeconds(60);
    assertThat(checkStorageOf("driver")).startsWith("StorageUnreachable/AllStoragePathsDown");
    assertThat(checkStorageOf("other"))
        .isEqualTo("StorageDegraded/StoragePathDown: 1 of 2 paths is down (sda)");

    // A second volume has the paths nvme0, which is down, and nvme1. A shared path counts once.
    node.stage("driver", "nvme-one-path-down");
    node.change("nvme1/state=live"); // So the first volume works again.
    clock.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkStorageOf("driver"))
        .isEqualTo("StorageDegraded/StoragePathDown: 1 of 2 paths is down (nvme0)");
  }

  @Test
  void aBlankDriverNameIsRejected() {
    assertThatThrownBy(() -> mounts.storageOf(" ")).hasMessage("the driver name is empty");
  }

  @Test
  void storageHealthIgnoresVolumeFaultsButIsUnknownIfADeviceVanishes() throws Exception {
    // Three faults that involve no path: a degraded array, an offline disk, a deleted directory.
    node.stage("driver", "md-degraded");
    node.stage("driver", "partition-offline");
    node.mount(
        "plugins/kubernetes.io/csi/driver/a/globalmount", "0:9 /a//deleted @ rw - fuse a rw");
    assertThat(checkStorageOf("driver")).isEqualTo("Healthy");

    // The device 8:96 of this volume is not in sysfs. The kubelet's file names its driver.
    Path volume =
        node.mount("pods/a/volumes/kubernetes.io~csi/pv/mount", "8:96 / @ rw - xfs /dev/sdg rw");
    node.write(volume.resolveSibling("vol_data.json").toString(), "{\"driverName\": \"driver\"}");
    clock.advanceSeconds(1); // The cached mount table expires.
    assertThat(checkStorageOf("driver")).contains("StoragePathsUnknown", "device sdg is detached");
  }

  private String checkStorageOf(String driver) throws Exception {
    return text(mounts.storageOf(driver).get(new HealthRequest("", "", "", Map.of())));
  }
}
