package io.github.csihealth.examples.monitor.node.containers;

import io.github.csihealth.csi.mount.MountEntry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32;

/** The mount table of one process. It rarely changes, and is parsed only when it has. */
final class ProcessMounts {

  private final Path process;
  private long checksum = -1;
  private List<MountEntry> mounts = List.of();

  ProcessMounts(Path process) {
    this.process = process;
  }

  List<MountEntry> read() throws IOException {
    var now = new CRC32();
    try (InputStream table = Files.newInputStream(process.resolve("mountinfo"))) {
      byte[] buffer = new byte[4096];
      for (int count = table.read(buffer); count >= 0; count = table.read(buffer)) {
        now.update(buffer, 0, count);
      }
    }
    if (now.getValue() != checksum) {
      mounts = MountEntry.readAll(process);
      checksum = now.getValue();
    }
    return mounts;
  }
}
