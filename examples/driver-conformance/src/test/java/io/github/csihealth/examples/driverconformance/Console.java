package io.github.csihealth.examples.driverconformance;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.condition.OS;
import picocli.CommandLine;

/** Runs the command as its users do, and keeps what it prints. */
final class Console {

  // The exit codes that the README lists, apart from 0.
  static final int EXIT_VIOLATION = 1;
  static final int EXIT_USAGE = 2;
  static final int EXIT_INCOMPLETE = 3;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  /** Discards the output of the last run, and returns the exit code. */
  int run(String... arguments) {
    out.getBuffer().setLength(0);
    err.getBuffer().setLength(0);
    CommandLine command = DriverConformanceCommand.commandLine();
    if (OS.WINDOWS.isCurrentOs()) {
      // By default, picocli on Windows takes TERM=xterm for a terminal, and prints colors.
      command.setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF));
    }
    command.setOut(new PrintWriter(out, true));
    command.setErr(new PrintWriter(err, true));
    return command.execute(arguments);
  }

  String out() {
    return withUnixLines(out);
  }

  String err() {
    return withUnixLines(err);
  }

  private static String withUnixLines(StringWriter text) {
    return text.toString().replace(System.lineSeparator(), "\n");
  }
}
