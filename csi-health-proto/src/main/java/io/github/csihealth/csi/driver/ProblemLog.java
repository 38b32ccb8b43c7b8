package io.github.csihealth.csi.driver;

import com.google.common.base.Ascii;
import com.google.common.base.Ticker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Logs the problems of a health source for the driver's developer. A problem is logged once,
 * however many volumes have it, and again only if it recurs after no volume had it. Because
 * problems can differ or recur without end, the rate of lines is limited too.
 */
final class ProblemLog {

  private static final Logger LOGGER = System.getLogger(HealthService.class.getName());

  private static final int MAX_VOLUMES = 1000;
  private static final int MAX_LENGTH = 1000;

  private static final int BURST_OF_LINES = 5;
  private static final long NANOS_PER_LINE = Duration.ofMinutes(10).toNanos();

  private final String source;
  private final Ticker ticker;

  /** When the lines that were logged so far no longer count against the rate. */
  @GuardedBy("problems")
  private long paidOff;

  /**
   * The last problem of each volume, by volume ID. Above {@link #MAX_VOLUMES}, the least recently
   * updated entry is evicted.
   */
  @GuardedBy("itself")
  private final Map<String, String> problems =
      new LinkedHashMap<>(16, 0.75f, true) {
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
    this.ticker = ticker;
    this.paidOff = ticker.read();
  }

  /**
   * Records a volume's problem, and logs it unless a volume already has it. The arguments must not
   * contain secrets.
   *
   * @param volumeId the volume, or empty if the problem concerns all volumes or the storage
   * @param problem the key by which problems are deduplicated
   * @param text the message to log
   */
  void add(String volumeId, String problem, String text) {
    String common = Ascii.truncate(problem, MAX_LENGTH, "");
    synchronized (problems) {
      boolean isKnown = problems.containsValue(common);
      if (!isKnown && !takeLine()) {
        return; // It is not recorded, so that it is logged later if it lasts.
      }
      problems.put(volumeId, common);
      if (isKnown) {
        return;
      }
    }
    String about = volumeId.isEmpty() ? "" : " for volume " + volumeId;
    LOGGER.log(Level.WARNING, source + "()" + about + ": " + text);
  }

  /** Returns whether the rate allows another line, and counts it if so. */
  @GuardedBy("problems")
  private boolean takeLine() {
    long now = ticker.read();
    long debt = Math.max(0, paidOff - now);
    if (debt > (BURST_OF_LINES - 1) * NANOS_PER_LINE) {
      return false;
    }
    paidOff = now + debt + NANOS_PER_LINE;
    return true;
  }

  /** Clears the problem of a volume. */
  void remove(String volumeId) {
    synchronized (problems) {
      problems.remove(volumeId);
    }
  }
}
