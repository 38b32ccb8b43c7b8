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

  /** A value that no CRC-32 has. */
  private static final long NOT_READ_YET = -1;

  private final Path process;
  private long checksum = NOT_READ_YET;
  private List<MountEntry> mounts = List.of();

  ProcessMounts(Path process) {
    this.process = process;
  }

  List<MountEntry> read() throws IOException {
    var crc = new CRC32();
    try (InputStream table = Files.newInputStream(process.resolve("mountinfo"))) {
      byte[] buffer = new byte[4096];
      for (int count = table.read(buffer); count >= 0; count = table.read(buffer)) {
        crc.update(buffer, 0, count);
      }
    }
    if (crc.getValue() != checksum) {
      mounts = MountEntry.readAll(process);
      checksum = crc.getValue();
    }
    return mounts;
  }
}
