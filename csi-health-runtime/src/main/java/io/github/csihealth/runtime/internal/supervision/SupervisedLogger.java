package io.github.csihealth.runtime.internal.supervision;

import java.util.ResourceBundle;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A user's logger, which may throw or block. Its first failure goes to standard error, and so does
 * a warning that it would lose during a shutdown.
 */
final class SupervisedLogger implements System.Logger {
  private final System.Logger logger;
  private final Supervisor supervisor;
  private final AtomicBoolean hasFailed = new AtomicBoolean();

  SupervisedLogger(System.Logger logger, Supervisor supervisor) {
    this.logger = logger;
    this.supervisor = supervisor;
  }

  @Override
  public String getName() {
    return logger.getName();
  }

  @Override
  public boolean isLoggable(Level level) {
    try {
      return logger.isLoggable(level);
    } catch (Throwable e) {
      failed(e);
      return false;
    }
  }

  @Override
  public void log(
      Level level, @Nullable ResourceBundle bundle, String message, @Nullable Throwable cause) {
    supervise(() -> logger.log(level, message, cause));
    printIfLost(level, cause == null ? message : message + ": " + Causes.describe(cause));
  }

  @Override
  public void log(
      Level level, @Nullable ResourceBundle bundle, String message, Object @Nullable ... unused) {
    supervise(() -> logger.log(level, message));
    printIfLost(level, message);
  }

  private void printIfLost(Level level, String message) {
    if (level.compareTo(Level.WARNING) >= 0 && mayHaveLostItsHandlers()) {
      System.err.println("csi-health: " + Log.oneLine(message));
    }
  }

  /** {@code java.util.logging} removes its handlers as soon as the JVM begins to shut down. */
  private boolean mayHaveLostItsHandlers() {
    if (!"java.logging".equals(logger.getClass().getModule().getName())) {
      return false;
    }
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread(() -> {}));
      return false;
    } catch (IllegalStateException isShuttingDown) {
      return true;
    }
  }

  @SuppressWarnings("try") // The task is watched while it is open.
  private void supervise(Runnable call) {
    try (var unused = supervisor.begin("the logger")) {
      call.run();
    } catch (Throwable e) {
      failed(e);
    }
  }

  private void failed(Throwable error) {
    if (!hasFailed.getAndSet(true)) {
      System.err.println("csi-health: the logger failed, so messages may be lost: " + error);
    }
  }
}
