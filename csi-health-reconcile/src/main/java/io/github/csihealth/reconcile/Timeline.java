package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import com.google.common.hash.Hashing;
import java.time.Duration;
import java.time.Instant;

/**
 * Derives a time that never goes back from the caller's clock, so that setting that clock back
 * delays nothing.
 */
final class Timeline {
  /** Threads that read one clock can arrive this much out of order. */
  private static final Duration DISORDER = Duration.ofSeconds(2);

  private Instant now = Instant.EPOCH;
  private Duration setBack = Duration.ZERO;

  /** Takes a time that may have been read long ago, such as before a poll. */
  void advance(Instant wall) {
    now = Comparators.max(now, wall.plus(setBack));
  }

  /** Takes the current time. */
  void set(Instant wall) {
    if (wall.plus(DISORDER).isBefore(wall())) {
      setBack = Duration.between(wall, now);
    }
    advance(wall);
  }

  Instant now() {
    return now;
  }

  Instant after(Duration delay) {
    return now.plus(delay);
  }

  boolean hasReached(Instant time) {
    return !now.isBefore(time);
  }

  /** The current time by the caller's clock, for timestamps. */
  Instant wall() {
    return toWall(now);
  }

  Instant toWall(Instant time) {
    return time.minus(setBack);
  }

  /**
   * After the delay and up to a fifth more. The jitter differs between keys and times, but is
   * reproducible.
   */
  Instant afterJittered(Duration delay, String key) {
    int hash =
        Hashing.murmur3_32_fixed().hashLong(31 * now.toEpochMilli() + key.hashCode()).asInt();
    return after(delay).plusMillis(Math.floorMod(hash, delay.toMillis() / 5 + 1));
  }
}
