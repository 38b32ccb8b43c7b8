package io.github.csihealth.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Collects the warnings that the fakes log on the current thread. */
public final class LoggedWarnings extends Handler {
  private static final Logger TESTKIT = Logger.getLogger("io.github.csihealth.testkit");

  private final Thread thread = Thread.currentThread();
  private final List<String> lines = new ArrayList<>();

  private LoggedWarnings() {}

  /** Runs an action, and returns the warnings that it has logged. */
  public static List<String> during(Runnable action) {
    var warnings = new LoggedWarnings();
    TESTKIT.addHandler(warnings);
    try {
      action.run();
    } finally {
      TESTKIT.removeHandler(warnings);
    }
    return warnings.lines;
  }

  @Override
  public void publish(LogRecord line) {
    if (thread.equals(Thread.currentThread()) && line.getLevel().equals(Level.WARNING)) {
      lines.add(line.getMessage());
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
