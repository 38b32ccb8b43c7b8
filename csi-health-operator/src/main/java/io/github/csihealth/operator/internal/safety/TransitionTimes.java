package io.github.csihealth.operator.internal.safety;

import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Reads and compares stored transition times, which may be missing or wrong. */
final class TransitionTimes {
  /**
   * The earliest plausible transition time. An earlier one is an error, such as an unset clock.
   * Kubernetes stores health since 2026; the year before is for tests, whose clocks often begin
   * with that year.
   */
  private static final Instant EARLIEST = Instant.parse("2025-01-01T00:00:00Z");

  private TransitionTimes() {}

  /** Returns the stored transition time; null if it is missing, too early, or in the future. */
  static @Nullable Instant plausibleTime(VolumeHealthStatus health, Instant now) {
    Instant stored = health.lastTransitionTime();
    if (stored == null || stored.isBefore(EARLIEST) || stored.isAfter(now)) {
      return null;
    }
    return stored;
  }

  /** Returns the later of two times, or the first if the second is missing. */
  static Instant later(Instant time, @Nullable Instant other) {
    return other != null && other.isAfter(time) ? other : time;
  }
}
