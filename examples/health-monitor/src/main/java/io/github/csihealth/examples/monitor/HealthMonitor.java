package io.github.csihealth.examples.monitor;

import io.github.csihealth.examples.monitor.command.MainCommand;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import io.github.csihealth.examples.monitor.telemetry.Logs;

/** The main class. */
final class HealthMonitor {

  private HealthMonitor() {}

  public static void main(String[] args) {
    Logs.configure(0, Logs.Format.text);
    try {
      System.exit(MainCommand.execute(System.getenv(), args));
    } catch (Error e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(Code.FAILED.number); // Other threads would keep the process alive.
    }
  }
}
