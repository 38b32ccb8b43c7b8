package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.github.csihealth.csi.mount.internal.table.Mount;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class WriteProbeTest {

  @TempDir private Path point;

  private WriteProbe probeOf(Path directory, String type) {
    var mount =
        new Mount("2", "1", "0:9", "/", point.toString(), false, false, type, "a", Set.of());
    DirectoryHistory history = new HistoryStore().getOrCreateForDirectory(mount, directory);
    return new WriteProbe(directory, mount, history, VolumeAccess.AS_MOUNTED);
  }

  @Test
  void aProbeBelowTheMountPointRemovesTheFileOfAnEarlierRelease() throws IOException {
    Path directory = Files.createDirectory(point.resolve("data"));
    String bootId = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    String hashed = bootId + "Place[device=0:9, type=xfs, source=a, path=//data]";
    Files.createFile(
        directory.resolve(".csi-health-probe-" + Hashing.murmur3_128().hashUnencodedChars(hashed)));

    assertThat(probeOf(directory, "xfs").run().isHealthy()).isTrue();
    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"nfs4", "cifs", "fuse", "xfs"})
  void aProbeThatCannotReadTheBootIdIsUnknown(String type) {
    WriteProbe.FileNames denied =
        place -> {
          throw new AccessDeniedException("boot_id");
        };
    assertThat(probeOf(point, type).run(denied))
        .isEqualTo(
            MountFault.CHECK_FAILED.report(
                "the write probe cannot read the boot ID in /proc: Permission denied"));
  }
}
