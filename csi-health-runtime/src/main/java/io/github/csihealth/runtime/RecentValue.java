package io.github.csihealth.runtime;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.base.Ticker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a value that is expensive to read. After a read has ended, the value is kept for as long
 * as that read took, and for at least a second. A caller of {@link #get} therefore spends at most
 * half of its time on repeated reads.
 *
 * <p>The source is called with this object's lock held, so callers must not hold a lock that the
 * source needs.
 */
final class RecentValue<T> {
  private static final long MIN_LIFETIME_NANOS = SECONDS.toNanos(1);

  private final Supplier<T> source;
  private final Ticker ticker;

  @GuardedBy("this")
  private @Nullable T value;

  @GuardedBy("this")
  private long expiry;

  RecentValue(Supplier<T> source, Ticker ticker) {
    this.source = source;
    this.ticker = ticker;
  }

  synchronized T get() {
    if (value == null || ticker.read() - expiry >= 0) {
      return refresh();
    }
    return value;
  }

  /** Reads the source, even if the cached value has not expired. */
  synchronized T refresh() {
    long start = ticker.read();
    T current = source.get();
    long end = ticker.read();
    value = current;
    expiry = end + Math.max(MIN_LIFETIME_NANOS, end - start);
    return current;
  }
}
