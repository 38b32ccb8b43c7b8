package io.github.csihealth.examples.driverconformance;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.condition.OS;
import picocli.CommandLine;

/** Runs the command as its users do, and keeps what it prints. */
final class Console {

  final StringWriter out = new UnixLines();
  final StringWriter err = new UnixLines();

  /** Returns the exit code. */
  int run(String... arguments) {
    CommandLine command = DriverConformanceCommand.commandLine();
    if (OS.WINDOWS.isCurrentOs()) {
      // By default, picocli on Windows takes TERM=xterm for a terminal, and prints colors.
      command.setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
    }
    command.setOut(new PrintWriter(out, true));
    command.setErr(new PrintWriter(err, true));
    return command.execute(arguments);
  }

  /** Text whose lines end in {@code \n} on every system. */
  private static final class UnixLines extends StringWriter {
    @Override
    public String toString() {
      return super.toString().replace(System.lineSeparator(), "\n");
    }
  }
}
