package io.github.csihealth.runtime.internal.supervision;

import com.google.common.base.CharMatcher;
import com.google.common.base.Ticker;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.function.Supplier;

/** Writes one line per message, and keeps a lasting problem from filling the log. Thread-safe. */
public final class Log {
  /** The characters with which text from a server or a driver could forge a log line. */
  private static final CharMatcher LINE_BREAKS =
      CharMatcher.javaIsoControl().or(CharMatcher.inRange('\u2028', '\u2029'));

  private final System.Logger logger;

  private final LogThrottle throttle = new LogThrottle(Ticker.systemTicker());

  public Log(System.Logger logger) {
    this.logger = logger;
  }

  public static String oneLine(String text) {
    return LINE_BREAKS.collapseFrom(text, ' ').strip();
  }

  public void log(Level level, Supplier<String> message) {
    if (logger.isLoggable(level)) {
      logger.log(level, oneLine(message.get()));
    }
  }

  public void debug(String message) {
    log(Level.DEBUG, () -> message);
  }

  public void info(String message) {
    log(Level.INFO, () -> message);
  }

  public void warn(String message) {
    log(Level.WARNING, () -> message);
  }

  /** Logs a warning at most every 10 minutes. The text of the message must not vary. */
  public void warnThrottled(String message) {
    warnThrottled(message, message);
  }

  /**
   * Logs a warning, unless the {@link LogThrottle} holds it back.
   *
   * @param topic the kind of problem, such as the operation and its status code. It must not
   *     contain text that varies during an outage
   */
  public void warnThrottled(String topic, String message) {
    warnThrottled(topic, message, Optional.empty());
  }

  /**
   * Logs a throttled warning with the stack trace of its cause.
   *
   * @return false if the warning was throttled, and so was logged only at debug level
   */
  @CanIgnoreReturnValue
  public boolean warnThrottled(String topic, String message, Optional<Throwable> cause) {
    if (!throttle.tryAcquire(topic, message)) {
      debug(message);
      return false;
    }
    if (cause.isPresent()) {
      logger.log(Level.WARNING, oneLine(message), cause.get());
    } else {
      warn(message);
    }
    return true;
  }

  /** Logs a throttled error with a stack trace. Each class of root cause is a topic of its own. */
  public void errorThrottled(String message, Throwable cause) {
    errorThrottled(message, /* detail= */ "", cause);
  }

  /** Logs a throttled error with a detail appended. The throttle ignores the detail. */
  public void errorThrottled(String message, String detail, Throwable cause) {
    if (throttle.tryAcquire(message + Causes.kindOf(cause), message + cause)) {
      error(message + detail, cause);
    }
  }

  /** Lets the messages with this prefix be logged again, because their problem has ended. */
  public void reset(String prefix) {
    throttle.forget(prefix);
  }

  /** Logs an error with a stack trace, without throttling. Use it for bugs. */
  public void error(String message, Throwable cause) {
    logger.log(Level.ERROR, oneLine(message), cause);
  }
}
