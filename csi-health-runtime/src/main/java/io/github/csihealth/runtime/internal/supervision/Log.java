package io.github.csihealth.runtime.internal.supervision;

import static java.util.concurrent.TimeUnit.MINUTES;

import com.google.common.base.CharMatcher;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.lang.System.Logger.Level;
import java.util.function.Supplier;

/** Writes one line per message, and keeps a lasting problem from filling the log. */
public final class Log {
  /** In the text of others, these could begin a line that we did not write. */
  private static final CharMatcher LINE_BREAKS =
      CharMatcher.javaIsoControl().or(CharMatcher.inRange('\u2028', '\u2029'));

  private final System.Logger logger;

  @SuppressWarnings("deprecation") // Guava's Android flavor lacks the overload for a Duration.
  private final Cache<String, Boolean> recentWarnings =
      CacheBuilder.newBuilder().maximumSize(1000).expireAfterWrite(10, MINUTES).build();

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

  /** Logs the same message at most every 10 minutes. */
  public void warnThrottled(String message) {
    if (isDue(message)) {
      warn(message);
    }
  }

  /** Like {@link #warnThrottled(String)}, with a stack trace. */
  public void warnThrottled(String message, Throwable cause) {
    if (isDue(message)) {
      logger.log(Level.WARNING, oneLine(message), cause);
    }
  }

  /** Logs the same message and error at most every 10 minutes, with a stack trace. */
  public void errorThrottled(String message, Throwable cause) {
    errorThrottled(message, "", cause);
  }

  /** Logs the same message and error at most every 10 minutes, whatever the appended detail. */
  public void errorThrottled(String message, String detail, Throwable cause) {
    if (isDue(message + cause)) {
      error(message + detail, cause);
    }
  }

  /** Lets the messages with this beginning be logged again, because their problem has ended. */
  public void reset(String prefix) {
    recentWarnings.asMap().keySet().removeIf(message -> message.startsWith(prefix));
  }

  private boolean isDue(String message) {
    return recentWarnings.asMap().putIfAbsent(message, true) == null;
  }

  /** For a bug, with its stack trace. */
  public void error(String message, Throwable cause) {
    logger.log(Level.ERROR, oneLine(message), cause);
  }
}
