package io.github.csihealth.csi.mount;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * What earlier checks and samples of a block device have shown.
 *
 * <p>Checks and timers use it concurrently, without a lock. Each sample builds on the previous one,
 * so the {@link Watchdog} takes the samples of a device one at a time.
 */
final class DeviceHistory {

  private volatile DeviceSample lastSample = DeviceSample.EMPTY;
  private volatile boolean hasReadContradictedSysfs;
  private volatile long lastCheckNanos;
  private final AtomicBoolean hasBackgroundSample = new AtomicBoolean();

  void recordSample(DeviceSample sample) {
    lastSample = sample;
  }

  DeviceSample lastSample() {
    return lastSample;
  }

  void recordRead(boolean contradictsSysfs) {
    hasReadContradictedSysfs = contradictsSysfs;
  }

  /** Whether the last direct read gave another report than sysfs, as after an error or a hang. */
  boolean hasReadContradictedSysfs() {
    return hasReadContradictedSysfs;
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
