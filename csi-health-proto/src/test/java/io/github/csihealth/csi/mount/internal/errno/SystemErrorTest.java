package io.github.csihealth.csi.mount.internal.errno;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.csihealth.csi.mount.internal.device.Sysfs;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SystemErrorTest {

  @ParameterizedTest
  @CsvSource({
    "/sys/block/sda/ro (Permission denied), DENIED",
    "/sys/a (b)/ro (Operation not permitted), DENIED",
    "/sys/block/sda/ro (Too many open files), OF_THIS_PROCESS",
    "/sys/block/sda/ro, OTHER"
  })
  void aFileThatCannotBeOpenedHasTheKindOfItsReason(String message, SystemError kind) {
    assertThat(SystemError.of(new FileNotFoundException(message))).isEqualTo(kind);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theTextOfAnErrorInSysfsHasNoPath(@TempDir Path device) throws IOException {
    Files.createDirectory(device.resolve("ro"));
    IOException error = assertThrows(IOException.class, () -> Sysfs.readOptional(device, "ro"));
    assertThat(SystemError.text(error)).isNotEmpty().doesNotContain(device.toString());
  }
}
