package io.github.csihealth.csi.driver;

import com.google.common.base.Ascii;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Logs the problems of a health source for the driver's developer. A problem is logged once,
 * however many volumes have it, and again only if it recurs after no volume had it.
 */
final class ProblemLog {

  private static final Logger LOGGER = System.getLogger(HealthService.class.getName());

  private static final int MAX_VOLUMES = 1000;
  private static final int MAX_LENGTH = 1000;

  private final String source;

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
    this.source = source;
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
    // Remove the volume ID, because the problems of different volumes often differ only in it.
    String named = volumeId.isEmpty() ? problem : problem.replace(volumeId, "");
    String common = Ascii.truncate(named, MAX_LENGTH, "");
    boolean isKnown;
    synchronized (problems) {
      isKnown = problems.containsValue(common);
      problems.put(volumeId, common);
    }
    if (!isKnown) {
      String about = volumeId.isEmpty() ? "" : " for volume " + volumeId;
      LOGGER.log(Level.WARNING, source + "()" + about + ": " + text);
    }
  }

  /** Clears the problem of a volume. */
  void remove(String volumeId) {
    synchronized (problems) {
      problems.remove(volumeId);
    }
  }
}
