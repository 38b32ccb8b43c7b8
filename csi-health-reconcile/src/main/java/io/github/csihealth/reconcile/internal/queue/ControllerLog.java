package io.github.csihealth.reconcile.internal.queue;

import com.google.common.base.CharMatcher;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Passes messages to the caller's log, and throttles those that repeat. */
public final class ControllerLog {
  /** A throttled topic gets one line in 10 minutes. */
  private static final double LINES_PER_SECOND = 1.0 / 600;

  /** How many objects with the same problem are logged before their topic is throttled. */
  private static final int PER_OBJECT_BURST = 10;

  /** Control characters, and the Unicode line and paragraph separators. */
  private static final CharMatcher LINE_BREAKS =
      CharMatcher.javaIsoControl().or(CharMatcher.inRange('\u2028', '\u2029'));

  private final BiConsumer<Level, Supplier<String>> log;
  private final Timeline time;
  private final Map<String, RateLimit> limits = new HashMap<>();
  private final Set<String> loggedOnce = new HashSet<>();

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
    logThrottled(Level.WARNING, topic, /* burst= */ 1, message);
  }

  /**
   * Logs a warning about one object. An outage can affect thousands, so a topic gets ten lines at
   * once, and is then throttled as by {@link #warnThrottled}.
   */
  public void warnPerObject(String topic, String message) {
    logThrottled(Level.WARNING, topic, PER_OBJECT_BURST, message);
  }

  /** Logs at INFO, with the limit of {@link #warnPerObject}. */
  public void infoPerObject(String topic, String message) {
    logThrottled(Level.INFO, topic, PER_OBJECT_BURST, message);
  }

  private void logThrottled(Level level, String topic, int burst, String message) {
    RateLimit limit = limits.computeIfAbsent(topic, key -> new RateLimit(LINES_PER_SECOND, burst));
    if (time.hasReached(limit.nextToken())) {
      limit.take(1, time.now());
      log(level, () -> message);
    } else {
      debug(() -> message);
    }
  }

  /**
   * Logs a warning only the first time for a topic. Topics are never forgotten, so use only a few.
   */
  public void warnOnce(String topic, String message) {
    if (loggedOnce.add(topic)) {
      warn(message);
    }
  }

  private void log(Level level, Supplier<String> message) {
    try {
      // Line breaks become spaces, so that a driver's message cannot forge a log line.
      log.accept(level, () -> LINE_BREAKS.replaceFrom(message.get(), ' '));
    } catch (RuntimeException e) {
      // A broken log must not leave a state change half done, and there is nowhere to report it.
    }
  }
}
