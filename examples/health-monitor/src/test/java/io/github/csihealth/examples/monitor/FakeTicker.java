package io.github.csihealth.examples.monitor;

import com.google.common.base.Ticker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A ticker that moves only when a test advances it. */
public final class FakeTicker extends Ticker {
  private final AtomicLong nanos = new AtomicLong();

  public void advanceSeconds(long seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  @Override
  public long read() {
    return nanos.get();
  }
}
