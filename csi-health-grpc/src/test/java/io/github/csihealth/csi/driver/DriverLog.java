package io.github.csihealth.csi.driver;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures what is logged for the author of a driver, until it is closed. */
final class DriverLog extends Handler implements AutoCloseable {

  private final Logger logger = Logger.getLogger(HealthService.class.getName());
  final List<String> lines = new CopyOnWriteArrayList<>();

  DriverLog() {
    HealthResponses.resetLogs(); // All tests share them, and their rate limit.
    logger.addHandler(this);
    logger.setUseParentHandlers(false);
  }

  @Override
  public void publish(LogRecord line) {
    lines.add(line.getMessage());
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
    logger.setUseParentHandlers(true);
  }
}
