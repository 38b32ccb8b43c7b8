package io.github.csihealth.examples.monitor.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.StorageLayer;
import java.util.List;
import org.junit.jupiter.api.Test;

class LayerTableTest {

  @Test
  void eachLayerIsOneLineOfATree() {
    var disk = new StorageLayer("sdb", "iSCSI", "it is\noffline", List.of());
    var first = new StorageLayer("a\u001b", "LVM", "", List.of(disk));
    var second = new StorageLayer("b", "LVM", "", List.of(disk));
    var table = new LayerTable();
    table.add("/tmp", List.of());
    assertThat(table.lines()).isEmpty();
    table.add("/data", List.of(new StorageLayer("md0", "MD", "", List.of(first, second))));
    assertThat(table.lines())
        .containsExactly(
            "",
            "PATH    LAYER     TYPE    FAULT",
            "/data   md0       MD",
            "        |-a       LVM",
            "        | `-sdb   iSCSI   it is offline",
            "        `-b       LVM",
            "          `-sdb   iSCSI   it is offline");
  }
}
