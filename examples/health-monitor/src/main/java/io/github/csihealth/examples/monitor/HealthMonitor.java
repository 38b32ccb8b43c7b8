package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.cli.MainCommand;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import java.io.PrintStream;
import java.util.Locale;

/** The main class. */
final class HealthMonitor {

  private HealthMonitor() {}

  public static void main(String[] args) {
    // Output must not depend on the locale: neither its digits nor its encoding.
    Locale.setDefault(Locale.ROOT);
    System.setOut(new PrintStream(System.out, /* autoFlush= */ true, UTF_8));
    System.setErr(new PrintStream(System.err, /* autoFlush= */ true, UTF_8));
    Logs.configure(/* verbosity= */ 0, Logs.Format.text);
    try {
      System.exit(MainCommand.execute(System.getenv(), Runtime.getRuntime()::halt, args));
    } catch (Error e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(Code.FAILED.number); // Other threads would keep the process alive.
    }
  }
}
