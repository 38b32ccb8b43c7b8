package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class ReadmeTest {

  @Test
  void allOptionsAreExplained() {
    CommandLine command = DriverConformanceCommand.commandLine();
    var options = new ArrayList<>(command.getCommandSpec().options());
    options.addAll(command.getSubcommands().get("preview").getCommandSpec().options());
    assertThat(options)
        .filteredOn(option -> !option.usageHelp() && !option.versionHelp())
        .extracting(OptionSpec::longestName)
        .isNotEmpty()
        .allSatisfy(
            name -> assertThat(Path.of("README.md")).content().contains("| `" + name + "` |"));
  }
}
