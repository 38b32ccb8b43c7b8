package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.internal.table.Mount;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class WriteProbeTest {

  @TempDir private Path point;

  private WriteProbe probeOf(Path directory, String type) {
    var mount = new Mount("2", "1", "0:9", "/", point.toString(), false, false, type, "a", Set.of());
    History history = new History.Store().of(mount, directory);
    return new WriteProbe(directory, mount, history, VolumeAccess.AS_MOUNTED);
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
