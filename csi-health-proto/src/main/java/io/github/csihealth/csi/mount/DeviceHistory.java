package io.github.csihealth.csi.mount;

import com.google.common.base.Ticker;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Stall;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * What earlier checks and samples of a block device have shown.
 *
 * <p>Checks and timers use it concurrently, without a lock. Only {@link #recordSample} must not run
 * concurrently with itself, which the {@link Watchdog} ensures.
 */
final class DeviceHistory {

  private volatile Finding lastSample = Finding.NOTHING;
  private volatile @Nullable Activity activity;
  private volatile @Nullable Stall stall;
  private volatile boolean hasFailedRead;
  private volatile long lastCheckNanos;
  private final AtomicBoolean hasBackgroundSample = new AtomicBoolean();

  /**
   * Records a sample of the device in sysfs, and starts, continues or ends the stall.
   *
   * @param counters the device's I/O counters, or null if the sample found no device
   */
  void recordSample(Finding sample, @Nullable Activity counters, Ticker ticker) {
    activity = counters;
    stall = counters == null ? null : Stall.afterSample(stall, counters, ticker.read());
    lastSample = sample;
  }

  Finding lastSample() {
    return lastSample;
  }

  /** The I/O counters of the last sample, or null if that sample found no device. */
  @Nullable Activity activity() {
    return activity;
  }

  /** The current stall, or null if no I/O was pending in the last sample. */
  @Nullable Stall stall() {
    return stall;
  }

  void recordRead(boolean hasFailed) {
    hasFailedRead = hasFailed;
  }

  /** Whether the last direct read found a problem that sysfs did not show. */
  boolean hasFailedRead() {
    return hasFailedRead;
  }

  void recordCheck(long nowNanos) {
    lastCheckNanos = nowNanos;
  }

  /** The ticker value at the start of the last check. A background sample is not a check. */
  long lastCheckNanos() {
    return lastCheckNanos;
  }

  /** Reserves the next background sample. Returns false if one is already scheduled or running. */
  boolean tryBeginBackgroundSample() {
    return hasBackgroundSample.compareAndSet(false, true);
  }

  void endBackgroundSample() {
    hasBackgroundSample.set(false);
  }
}
