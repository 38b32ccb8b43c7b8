package io.github.csihealth.runtime.internal.supervision;

import java.util.ResourceBundle;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a user's logger, which may throw or block. Each call that logs is a supervised task. The
 * logger's first failure is printed to standard error, and so are the warnings and errors that the
 * logger would lose during a JVM shutdown. This class is thread-safe.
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
      printFirstFailure(e);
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
    boolean isJavaUtilLogging = "java.logging".equals(logger.getClass().getModule().getName());
    return isJavaUtilLogging && isJvmShuttingDown();
  }

  /** Detects a shutdown by removing a hook that was never added, which throws only then. */
  private static boolean isJvmShuttingDown() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread(() -> {}));
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }

  private void supervise(Runnable call) {
    try (var _ = supervisor.begin("the logger")) {
      call.run();
    } catch (Throwable e) {
      printFirstFailure(e);
    }
  }

  private void printFirstFailure(Throwable error) {
    if (!hasFailed.getAndSet(true)) {
      System.err.println("csi-health: the logger failed, so messages may be lost: " + error);
    }
  }
}
