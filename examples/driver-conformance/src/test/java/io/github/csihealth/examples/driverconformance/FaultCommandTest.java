package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(
    value = {OS.LINUX, OS.MAC},
    disabledReason = "--inject runs /bin/sh")
class FaultCommandTest {

  @Test
  void theShellDoesNotInterpretAVolumeId(@TempDir Path temp) throws Exception {
    Path log = temp.resolve("log");
    var command =
        new FaultCommand(
            "printf '[%s]' > '" + log + "'", /* supportsOutages= */ false, Duration.ofDays(1));

    command.degradeVolume("a  b $((1 + 1))");

    assertThat(log).hasContent("[degrade][a  b $((1 + 1))]");
  }

  @Test
  void aCommandThatHangsFailsAfterTheTimeout() {
    // The no-op ":" takes the arguments that are appended.
    var command =
        new FaultCommand("exec sleep 3600; :", /* supportsOutages= */ false, Duration.ofMillis(10));

    assertThatIOException()
        .isThrownBy(command::degradeStorage)
        .withMessage("--inject degrade-storage took longer than PT0.01S");
  }
}
