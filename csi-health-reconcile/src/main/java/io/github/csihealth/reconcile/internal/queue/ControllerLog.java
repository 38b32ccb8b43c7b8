package io.github.csihealth.reconcile.internal.queue;

import com.google.common.base.CharMatcher;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Passes messages to the caller's log. */
public final class ControllerLog {
  private static final Duration THROTTLE = Duration.ofMinutes(10);
  private static final CharMatcher LINE_BREAKS =
      CharMatcher.javaIsoControl().or(CharMatcher.inRange('\u2028', '\u2029'));

  private final BiConsumer<Level, Supplier<String>> log;
  private final Timeline time;
  private final Map<String, Instant> quietUntil = new HashMap<>();

  public ControllerLog(BiConsumer<Level, Supplier<String>> log, Timeline time) {
    this.log = log;
    this.time = time;
  }

  public void debug(Supplier<String> message) {
    log(Level.DEBUG, message);
  }

  public void info(String message) {
    log(Level.INFO, () -> message);
  }

  public void warn(String message) {
    log(Level.WARNING, () -> message);
  }

  /**
   * Logs a warning at most every 10 minutes per topic, and the repetitions at DEBUG. Topics are
   * never forgotten, so use only a few.
   */
  public void warnThrottled(String topic, String message) {
    if (time.hasReached(quietUntil.getOrDefault(topic, Instant.MIN))) {
      quietUntil.put(topic, time.after(THROTTLE));
      warn(message);
    } else {
      debug(() -> message);
    }
  }

  /**
   * Logs a warning only the first time for a topic. Topics are never forgotten, so use only a few.
   */
  public void warnOnce(String topic, String message) {
    if (quietUntil.put(topic, Instant.MAX) == null) {
      warn(message);
    }
  }

  private void log(Level level, Supplier<String> message) {
    try {
      // A driver's message must not start a log line of its own.
      log.accept(level, () -> LINE_BREAKS.replaceFrom(message.get(), ' '));
    } catch (RuntimeException e) {
      // A broken log must not leave a state change half done, and there is nowhere to report it.
    }
  }
}
