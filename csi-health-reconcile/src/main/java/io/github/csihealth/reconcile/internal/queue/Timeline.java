package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.Comparators;
import com.google.common.hash.Hashing;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Derives a monotonic time from the caller's clock, so that setting that clock back delays nothing.
 */
public final class Timeline {
  /**
   * How far back a time may be without counting as a change of the clock. Threads that read the
   * same clock can arrive out of order.
   */
  private static final Duration DISORDER = Duration.ofSeconds(2);

  /** Longer than any age, because the year of a Kubernetes timestamp has four digits. */
  private static final Duration LONGEST = ChronoUnit.MILLENNIA.getDuration().multipliedBy(10);

  private final boolean hasJitter;
  private Instant now = Instant.EPOCH;
  private Duration setBack = Duration.ZERO;

  public Timeline(boolean hasJitter) {
    this.hasJitter = hasJitter;
  }

  /** Shortens a user's duration so that it can be added to a time without an overflow. */
  public static Duration capped(Duration duration) {
    return Comparators.min(duration, LONGEST);
  }

  /**
   * Advances to a wall-clock time that may have been read long ago, such as before a poll. An
   * earlier time is ignored.
   */
  public void advance(Instant wall) {
    now = Comparators.max(now, wall.plus(setBack));
  }

  /** Advances to the current wall-clock time, and compensates if the clock was set back. */
  public void set(Instant wall) {
    if (wall.plus(DISORDER).isBefore(wall())) {
      setBack = Duration.between(wall, now);
    }
    advance(wall);
  }

  public Instant now() {
    return now;
  }

  public Instant after(Duration delay) {
    return now.plus(delay);
  }

  public Duration until(Instant time) {
    return hasReached(time) ? Duration.ZERO : Duration.between(now, time);
  }

  public boolean hasReached(Instant time) {
    return !now.isBefore(time);
  }

  /** The current time by the caller's clock, for timestamps. */
  public Instant wall() {
    return toWall(now);
  }

  public Instant toWall(Instant time) {
    return time.minus(setBack);
  }

  /**
   * Returns the time after the delay, plus a jitter of up to 20%. The jitter differs between keys
   * and times, but is reproducible.
   */
  Instant afterJittered(Duration delay, String key) {
    int hash =
        Hashing.murmur3_32_fixed().hashLong(31 * now.toEpochMilli() + key.hashCode()).asInt();
    return after(delay).plusMillis(hasJitter ? Math.floorMod(hash, delay.toMillis() / 5 + 1) : 0);
  }
}
