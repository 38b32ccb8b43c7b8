package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.examples.driverconformance.FaultCommand.Extra;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(
    value = {OS.LINUX, OS.MAC},
    disabledReason = "--inject runs /bin/sh")
class FaultCommandTest {

  @Test
  void theShellDoesNotInterpretAVolumeId(@TempDir Path temp) throws Exception {
    Path log = temp.resolve("log");
    var command =
        new FaultCommand(
            "printf '[%s]' > '" + log + "'", /* extras= */ Set.of(), Duration.ofDays(1));

    command.degradeVolume("a  b $((1 + 1))");

    assertThat(log).hasContent("[degrade][a  b $((1 + 1))]");
  }

  @Test
  void aCommandThatHangsFailsAfterTheTimeout() {
    // The no-op ":" takes the arguments that are appended.
    var command =
        new FaultCommand("exec sleep 3600; :", /* extras= */ Set.of(), Duration.ofMillis(10));

    assertThatIOException()
        .isThrownBy(command::degradeStorage)
        .withMessage("--inject degrade-storage took longer than PT0.01S");
  }

  @ParameterizedTest
  @CsvSource({
    "OUTAGES, disconnect-backend",
    "DELETIONS, delete-on-backend a",
    "DATA_PATH_CUTS, cut-data-path"
  })
  void eachExtraAllowsOnlyItsOwnAction(Extra extra, String action, @TempDir Path temp) {
    Path log = temp.resolve("log");
    var command = new FaultCommand("echo >> '" + log + "'", Set.of(extra), Duration.ofDays(1));

    List<Throwable> errors =
        Arrays.asList(
            catchThrowable(command::disconnectBackend),
            catchThrowable(() -> command.deleteOnBackend("a")),
            catchThrowable(command::cutDataPath));

    assertThat(errors).filteredOn(UnsupportedOperationException.class::isInstance).hasSize(2);
    assertThat(log).hasContent(action);
  }
}
