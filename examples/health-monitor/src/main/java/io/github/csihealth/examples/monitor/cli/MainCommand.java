package io.github.csihealth.examples.monitor.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.examples.monitor.check.CheckCommand;
import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags.RequestTimeout;
import io.github.csihealth.examples.monitor.status.StatusCommand;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The top-level command and its subcommands. */
@Command(
    name = "health-monitor",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    subcommands = {
      RunCommand.class,
      NodeCommand.class,
      StatusCommand.class,
      CheckCommand.class,
      DemoCommand.class,
      GenerateCompletion.class
    },
    description = "Monitors the health of CSI volumes.")
public final class MainCommand {

  private MainCommand() {}

  /** Runs a command to completion on the standard streams, and returns the exit code. */
  public static int execute(Map<String, String> environment, String... args) {
    return execute(environment, System.out, System.err, args);
  }

  /**
   * Runs a command to completion, and returns the exit code. Logs do not go to these streams:
   * {@code run}, {@code node} and {@code demo} configure logging for the whole JVM.
   */
  public static int execute(
      Map<String, String> environment, OutputStream out, OutputStream err, String... args) {
    // The kubectl plugin's launcher sets this. Its users never type "status".
    String pluginName = System.getProperty("health-monitor.name", "");
    CommandLine program;
    String[] arguments = args;
    if (!pluginName.isEmpty() && args.length > 0 && args[0].equals("status")) {
      program = new CommandLine(StatusCommand.class).setCommandName(pluginName);
      arguments = Arrays.copyOfRange(args, 1, args.length);
    } else if (args.length > 0 && args[0].equals("run")) {
      // Reading the annotations of the other commands would slow the sidecar's start.
      program =
          new CommandLine(
              CommandSpec.create()
                  .name("health-monitor")
                  .addSubcommand("run", new CommandLine(RunCommand.class)));
      arguments = Stream.of(args).map(GoFlags::withTwoDashes).toArray(String[]::new);
    } else {
      program = new CommandLine(new MainCommand());
    }
    program.setOut(new PrintWriter(out, true, UTF_8));
    program.setErr(new PrintWriter(err, true, UTF_8));
    return execute(program, environment, arguments);
  }

  private static int execute(CommandLine program, Map<String, String> environment, String[] args) {
    program.setOverwrittenOptionsAllowed(true); // The last value wins.
    program.registerConverter(Boolean.class, GoFlags::toBoolean);
    program.registerConverter(Duration.class, GoFlags::toDuration);
    program.registerConverter(RequestTimeout.class, GoFlags::toRequestTimeout);
    program.registerConverter(UnixEndpoint.class, UnixEndpoint::parse);
    program.registerConverter(SecretName.class, SecretName::parse);
    program.registerConverter(Path.class, MainCommand::toPath);
    program.setDefaultValueProvider(
        argument -> Strings.emptyToNull(environment.getOrDefault(variable(argument), "")));
    program.setParameterExceptionHandler(
        (e, unused) -> {
          String command = e.getCommandLine().getCommandSpec().qualifiedName();
          String message = e.getMessage() + " (see " + command + " --help)";
          return fail(e.getCommandLine(), Code.USAGE, message);
        });
    program.setExecutionExceptionHandler(
        (e, command, parsed) ->
            e instanceof ExitException exit
                ? fail(command, exit.code, exit.getMessage())
                : fail(command, Code.FAILED, Errors.describe(e)));
    return program.execute(args);
  }

  private static Path toPath(String text) {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new CommandLine.TypeConversionException(
          "Java cannot use the path " + text + " in this locale; set LC_ALL=C.UTF-8");
    }
  }

  private static int fail(CommandLine command, Code code, @Nullable String message) {
    String line = Errors.oneLine(String.valueOf(message));
    for (Object mixin : command.getMixins().values()) {
      if (mixin instanceof LogFlags logFlags) {
        logFlags.printError(command, line);
        return code.number;
      }
    }
    command.getErr().println("error: " + line);
    return code.number;
  }

  /**
   * The environment variable of a flag: HEALTH_MONITOR_CSI_ADDRESS for --csi-address. Empty if it
   * has none.
   */
  static String variable(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || option.usageHelp() || option.versionHelp()) {
      return "";
    }
    String name = option.names()[0].replaceFirst("^-+", "").replace('-', '_');
    return "HEALTH_MONITOR_" + Ascii.toUpperCase(name);
  }
}
