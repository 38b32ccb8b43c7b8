package io.github.csihealth.csi.mount.internal.errno;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.device.Sysfs;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.FileSystemException;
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
    // message, kind
    "/sys/block/sda/ro (Permission denied), DENIED",
    "/sys/a (b)/ro (Operation not permitted), DENIED",
    "/sys/block/sda/ro (Too many open files), OF_THIS_PROCESS",
    "/sys/block/sda/ro, OTHER"
  })
  void aFileThatCannotBeOpenedHasTheKindOfItsReason(String message, SystemError kind) {
    assertThat(SystemError.of(new FileNotFoundException(message))).isEqualTo(kind);
  }

  /** The file's name is the text of another error, and must not count. */
  @ParameterizedTest
  @CsvSource({
    // text, expected
    "Socket not connected, DISCONNECTED",
    "I/O error, UNREADABLE",
    "Stale file handle, STALE",
    "Too many open files, CHECK_FAILED",
    "Key has expired, CHECK_FAILED",
    "Zu viele offene Dateien, CHECK_FAILED" // A translated text is not recognized.
  })
  void onlyErrorsOfTheFileSystemAreFaults(String text, MountFault expected) {
    var report =
        SystemError.report("open", new FileSystemException("/I/O error", /* other= */ null, text));
    assertThat(MountFault.values())
        .filteredOn(fault -> fault.isIn(report))
        .containsExactly(expected);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void theTextOfAnErrorInSysfsHasNoPath(@TempDir Path device) throws IOException {
    Files.createDirectory(device.resolve("ro")); // A directory cannot be read as a file.
    IOException error = assertThrows(IOException.class, () -> Sysfs.readOptional(device, "ro"));
    assertThat(SystemError.text(error)).isNotEmpty().doesNotContain(device.toString());
  }
}
