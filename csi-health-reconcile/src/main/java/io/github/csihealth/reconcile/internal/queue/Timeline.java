package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.Comparators;
import com.google.common.hash.Hashing;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Derives a monotonic time from the caller's clock, so that setting that clock back delays nothing.
 *
 * <p>A "wall" time is one by the caller's clock. All other times are on this timeline, which is
 * ahead of the wall time by as much as the clock has been set back.
 */
public final class Timeline {
  /** A due time that has always been reached. */
  public static final Instant IMMEDIATELY = Instant.MIN;

  /** A due time that is never reached, for when nothing is scheduled. */
  public static final Instant NEVER = Instant.MAX;

  /**
   * How far back a time may be without counting as a change of the clock. Threads that read the
   * same clock can arrive out of order.
   */
  private static final Duration MAX_REORDERING = Duration.ofSeconds(2);

  /** Longer than any age, because the year of a Kubernetes timestamp has four digits. */
  private static final Duration LONGEST = ChronoUnit.MILLENNIA.getDuration().multipliedBy(10);

  /** The jitter is at most a fifth of the delay. */
  private static final int JITTER_DIVISOR = 5;

  private final boolean hasJitter;
  private Instant now = Instant.EPOCH;

  /** How far the caller's clock has been set back in total. */
  private Duration setBack = Duration.ZERO;

  private Reading nextReading = new Reading();

  private Timeline(boolean hasJitter) {
    this.hasJitter = hasJitter;
  }

  /** Returns a timeline that adds jitter to retries, so that they do not all happen at once. */
  public static Timeline withJitter() {
    return new Timeline(/* hasJitter= */ true);
  }

  /** Returns a timeline on which retries have their exact delays. */
  public static Timeline withoutJitter() {
    return new Timeline(/* hasJitter= */ false);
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
    now = Comparators.max(now, fromWall(wall));
    nextReading.time = now;
    nextReading = new Reading();
  }

  /**
   * Returns the time of an input that comes without one, such as a watch event. {@link #now} may be
   * long out of date then, but the caller passes the time soon afterwards. The result gives that
   * time once it is known, and the current one until then.
   */
  public Supplier<Instant> nextReading() {
    return nextReading;
  }

  /** Advances to the current wall-clock time, and compensates if the clock was set back. */
  public void syncWithClock(Instant wall) {
    if (wall.plus(MAX_REORDERING).isBefore(wall())) {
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

  public Instant fromWall(Instant wall) {
    return wall.plus(setBack);
  }

  /**
   * Returns the time after the delay, plus a jitter of up to 20%. The jitter differs between keys
   * and times, but is reproducible.
   */
  public Instant afterJittered(Duration delay, String key) {
    if (!hasJitter) {
      return after(delay);
    }
    long seed = 31 * now.toEpochMilli() + key.hashCode();
    int hash = Hashing.murmur3_32_fixed().hashLong(seed).asInt();
    long maxJitterMillis = delay.toMillis() / JITTER_DIVISOR;
    return after(delay).plusMillis(Math.floorMod(hash, maxJitterMillis + 1));
  }

  private final class Reading implements Supplier<Instant> {
    private @Nullable Instant time;

    @Override
    public Instant get() {
      return time == null ? now : time;
    }
  }
}
