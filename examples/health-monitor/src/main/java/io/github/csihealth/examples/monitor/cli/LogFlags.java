package io.github.csihealth.examples.monitor.cli;

import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Spec;

/**
 * The logging flags of {@code run} and {@code node}. They are built in code, because the help of
 * {@code --v} differs by command.
 */
final class LogFlags {

  private final OptionSpec verbosity;
  private final OptionSpec format;
  private volatile boolean isConfigured;

  /**
   * Creates the flags for one command.
   *
   * @param debugTopics what the command's debug log shows, such as "each decision"
   */
  LogFlags(String debugTopics) {
    verbosity =
        OptionSpec.builder("--v", "-v")
            .type(int.class)
            .paramLabel("<verbosity>")
            .defaultValue("0")
            .description(
                "Log verbosity; 4 or higher logs " + debugTopics + ". Default: ${DEFAULT-VALUE}.")
            .build();
    format =
        OptionSpec.builder("--logging-format")
            .type(Logs.Format.class)
            .paramLabel("<loggingFormat>")
            .defaultValue("text")
            .description("Log format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
            .build();
  }

  /** Adds the flags to the command. picocli calls this method when it sets up the mixin. */
  @Spec
  void addOptionsTo(CommandSpec spec) {
    spec.addOption(verbosity).addOption(format);
  }

  /** Configures logging for the whole JVM. */
  void configureLogging() {
    Logs.configure(verbosity.getValue(), format.getValue());
    isConfigured = true;
  }

  /** Prints the error with which a command exits, in the configured log format. */
  void printError(CommandLine command, String message) {
    if (format.<Logs.Format>getValue() != Logs.Format.json) {
      command.getErr().println("error: " + message);
      return;
    }
    if (!isConfigured) { // Another flag is invalid, so the command has not started.
      Logs.configure(/* verbosity= */ 0, Logs.Format.json);
    }
    Loggers.forCommand(command.getCommand().getClass()).error("{}", message);
  }
}
