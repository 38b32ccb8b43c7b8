package io.github.csihealth.csi.driver;

import com.google.common.base.Ascii;
import com.google.common.base.Ticker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Logs the problems of a health source for the driver's developer. A problem is logged once,
 * however many volumes have it, and again only if it recurs after no volume had it. Because
 * problems can differ or recur without end, the rate of lines is limited too.
 *
 * <p>Instances are thread-safe.
 */
final class ProblemLog {

  private static final Logger LOGGER = System.getLogger(HealthService.class.getName());

  /** The volume ID for a problem that concerns all volumes, or the storage. */
  static final String NO_VOLUME = "";

  private static final int MAX_VOLUMES = 1000;
  private static final int MAX_KEY_LENGTH = 1000;

  private final String source;

  @GuardedBy("problems")
  private final LogThrottle throttle;

  /**
   * The key of the last problem of each volume, by volume ID. Above {@link #MAX_VOLUMES}, the least
   * recently updated entry is evicted.
   */
  @GuardedBy("itself")
  private final Map<String, String> problems =
      new LinkedHashMap<>(
          /* initialCapacity= */ 16, /* loadFactor= */ 0.75f, /* accessOrder= */ true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
          return size() > MAX_VOLUMES;
        }
      };

  /**
   * Creates the log for one source.
   *
   * @param source the name of the method to which the source or its result is passed
   */
  ProblemLog(String source) {
    this(source, Ticker.systemTicker());
  }

  ProblemLog(String source, Ticker ticker) {
    this.source = source;
    this.throttle = new LogThrottle(ticker);
  }

  /**
   * Records a volume's problem, and logs it unless a volume already has it. The arguments must not
   * contain secrets.
   *
   * @param volumeId the volume, or {@link #NO_VOLUME}
   * @param key identifies the problem: two problems with equal keys are logged only once
   * @param text the message to log
   */
  void report(String volumeId, String key, String text) {
    String truncatedKey = Ascii.truncate(key, MAX_KEY_LENGTH, "");
    synchronized (problems) {
      boolean isKnown = problems.containsValue(truncatedKey);
      if (!isKnown && !throttle.tryAcquire()) {
        return; // The problem is not recorded, so that a later report can still log it.
      }
      problems.put(volumeId, truncatedKey);
      if (isKnown) {
        return;
      }
    }
    String about = volumeId.equals(NO_VOLUME) ? "" : " for volume " + volumeId;
    LOGGER.log(Level.WARNING, source + "()" + about + ": " + text);
  }

  /** Clears the problem of a volume. */
  void clear(String volumeId) {
    synchronized (problems) {
      problems.remove(volumeId);
    }
  }

  /** Clears all problems, and resets the rate limit. */
  void reset() {
    synchronized (problems) {
      problems.clear();
      throttle.refill();
    }
  }
}
