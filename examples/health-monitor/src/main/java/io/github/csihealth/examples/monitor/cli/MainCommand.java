package io.github.csihealth.examples.monitor.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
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
import java.util.Optional;
import java.util.function.IntConsumer;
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
  public static int execute(Map<String, String> environment, IntConsumer halt, String... args) {
    return execute(environment, halt, System.out, System.err, args);
  }

  /**
   * Runs a command to completion, and returns the exit code. Logs do not go to these streams:
   * {@code run}, {@code node} and {@code demo} configure logging for the whole JVM.
   *
   * @param halt ends the process at once, with an exit code. A leader calls it if it loses its
   *     Lease
   */
  public static int execute(
      Map<String, String> environment,
      IntConsumer halt,
      OutputStream out,
      OutputStream err,
      String... args) {
    // The kubectl plugin's launcher sets this property, and adds "status" to the user's arguments.
    String pluginName = System.getProperty("health-monitor.name", "");
    boolean isKubectlPlugin = !pluginName.isEmpty() && startsWith(args, "status");
    CommandLine program;
    String[] arguments;
    if (isKubectlPlugin) {
      program = new CommandLine(StatusCommand.class).setCommandName(pluginName);
      arguments = Arrays.copyOfRange(args, 1, args.length);
    } else if (startsWith(args, "run")) {
      program = newProgramWithOnlyRun();
      arguments = Stream.of(args).map(GoFlags::withTwoDashes).toArray(String[]::new);
    } else {
      program = new CommandLine(new MainCommand());
      arguments = args;
    }
    CommandLine run = program.getSubcommands().get("run");
    if (run != null) {
      run.<RunCommand>getCommand().setHalt(halt);
    }
    program.setOut(new PrintWriter(out, /* autoFlush= */ true, UTF_8));
    program.setErr(new PrintWriter(err, /* autoFlush= */ true, UTF_8));
    configureParsing(program, environment);
    configureErrorHandling(program);
    return program.execute(arguments);
  }

  private static boolean startsWith(String[] args, String subcommand) {
    return args.length > 0 && args[0].equals(subcommand);
  }

  /**
   * Returns a program without the other subcommands, because reading their annotations would slow
   * the sidecar's start.
   */
  private static CommandLine newProgramWithOnlyRun() {
    return new CommandLine(
        CommandSpec.create()
            .name("health-monitor")
            .addSubcommand("run", new CommandLine(RunCommand.class)));
  }

  private static void configureParsing(CommandLine program, Map<String, String> environment) {
    program.setOverwrittenOptionsAllowed(true); // The last value wins.
    program.registerConverter(Boolean.class, GoFlags::toBoolean);
    program.registerConverter(Duration.class, GoFlags::toDuration);
    program.registerConverter(RequestTimeout.class, GoFlags::toRequestTimeout);
    program.registerConverter(UnixEndpoint.class, UnixEndpoint::parse);
    program.registerConverter(SecretName.class, SecretName::parse);
    program.registerConverter(Path.class, MainCommand::toPath);
    // A flag's environment variable replaces its default, unless the variable is unset or empty.
    program.setDefaultValueProvider(argument ->
        environmentVariableOf(argument)
            .map(environment::get)
            .filter(value -> !value.isEmpty())
            .orElse(null));
  }

  private static void configureErrorHandling(CommandLine program) {
    program.setParameterExceptionHandler((e, _) -> {
      String command = e.getCommandLine().getCommandSpec().qualifiedName();
      String message = e.getMessage() + " (see " + command + " --help)";
      return reportError(e.getCommandLine(), Code.USAGE, message);
    });
    program.setExecutionExceptionHandler((e, command, parsed) ->
        e instanceof ExitException exit
            ? reportError(command, exit.code, exit.getMessage())
            : reportError(command, Code.FAILED, Errors.describe(e)));
  }

  private static Path toPath(String text) {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new CommandLine.TypeConversionException(
          "Java cannot use the path " + text + " in this locale; set LC_ALL=C.UTF-8");
    }
  }

  /** Prints an error, in the command's log format if it has one, and returns the exit code. */
  private static int reportError(CommandLine command, Code code, @Nullable String message) {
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
   * Returns the environment variable of a flag, such as HEALTH_MONITOR_CSI_ADDRESS for
   * --csi-address. Positional parameters, --help and --version have none.
   */
  static Optional<String> environmentVariableOf(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || option.usageHelp() || option.versionHelp()) {
      return Optional.empty();
    }
    String name = option.names()[0].replaceFirst("^-+", "").replace('-', '_');
    return Optional.of("HEALTH_MONITOR_" + Ascii.toUpperCase(name));
  }
}
