package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The layers that an inspection shows for a volume. */
@EnabledOnOs(OS.LINUX)
class StorageLayerTest {
  private RecordedNode node;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    mounts = node.checks();
  }

  @Test
  void onlyTheLayersThatFailedNameAFault() throws IOException {
    // In this recording, the iSCSI session of sda is lost.
    Path volume = node.stage("driver", "multipath-under-lvm");
    // A layer has a name, a type, a fault or "", and the layers below it.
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
    // type, source, endOfName
    "cifs, //me:hunter2@files/share, //files/share",
    "fuse.davfs, https://me:hunter2@files, /v"
  })
  void aLayerShowsNoCredentials(String type, String source, String endOfName) throws IOException {
    Path volume = node.mount("v", "0:9 / @ rw - " + type + " " + source + " rw,pass=hunter2");
    MountInspection found = mounts.inspectAll(List.of(volume)).get(volume);
    assertThat(found.layers()).singleElement().matches(layer -> layer.name().endsWith(endOfName));
    assertThat(found.toString()).doesNotContain("hunter2");
  }

  @ParameterizedTest
  @CsvSource({
    // type, source
    "lustre, 10.0.0.1@tcp:/fs",
    "lustre, 10.0.0.1@tcp:10.0.0.2@tcp:/fs",
    "nfs4, nas:/home/me@example.com"
  })
  void aSourceThatCannotHaveCredentialsIsShownWhole(String type, String source) throws IOException {
    Path volume = node.mount("v", "0:9 / @ rw - " + type + " " + source + " rw");

    assertThat(mounts.inspectAll(List.of(volume)).get(volume).layers())
        .containsExactly(new StorageLayer(source, type, "", List.of()));
  }
}
