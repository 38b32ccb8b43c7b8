package io.github.csihealth.testkit.contract;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The time of a controller under test, which is either real or simulated.
 *
 * <p>Time is real at first. It becomes simulated, and stays so, once two things have happened: the
 * controller has read this clock, and the contract has advanced it, which it does only for a
 * stepped controller. A stepped controller that never reads this clock therefore runs in real time.
 *
 * <p>Only the test's thread advances the clock. Any thread may read it.
 */
final class ContractClock {
  private final AtomicLong reads = new AtomicLong();

  /** Null until the first {@link #advance}. */
  private volatile @Nullable Instant simulatedTime;

  /** Returns the controller's view of this clock, which counts its reads. */
  Clock forController() {
    InstantSource source =
        () -> {
          reads.incrementAndGet();
          return now();
        };
    return source.withZone(ZoneOffset.UTC);
  }

  /** Returns how often the controller has read the clock. */
  long reads() {
    return reads.get();
  }

  boolean isSimulated() {
    return reads.get() > 0 && simulatedTime != null;
  }

  /** Returns the time that the controller sees, without counting as one of its reads. */
  Instant now() {
    return isSimulated() ? Objects.requireNonNull(simulatedTime) : Instant.now();
  }

  void advance(Duration time) {
    simulatedTime = now().plus(time);
  }
}
