package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.DeviceStack;
import io.github.csihealth.csi.mount.internal.device.Stall;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Takes samples of one device in sysfs, under the watchdog, and records each in the device's
 * history. Thread-safe.
 */
final class DeviceSampler {

  /** How long after its last check a device that queues I/O is still sampled in the background. */
  private static final Duration BACKGROUND_LIMIT = Duration.ofHours(1);

  interface Lookup {
    /** Reads the device. Returns empty if it could be any of several devices, all of which work. */
    Optional<Device> readFrom(DeviceStack stack) throws IOException;
  }

  private final CheckOptions options;
  private final Watchdog watchdog;
  private final MountTable table;
  private final DeviceHistory history;
  private final Step step;
  private final Lookup lookup;

  DeviceSampler(
      CheckOptions options,
      Watchdog watchdog,
      MountTable table,
      DeviceHistory history,
      String deviceNumber,
      Lookup lookup) {
    this.options = options;
    this.watchdog = watchdog;
    this.table = table;
    this.history = history;
    this.lookup = lookup;
    // The subject is the history, so that only checks with the same history share a sample.
    step = Step.onDevice(Kind.SYSFS, deviceNumber, /* subject= */ history);
  }

  /** Takes a sample, with the states that the stack may have cached already. */
  CompletableFuture<DeviceSample> sample(DeviceStack stack) {
    // The watchdog passes on only the observation, or its own finding if the read hangs or throws.
    // The counters and the stall are the newest in the history, which concurrent checks share.
    return watchdog
        .run(step, table, () -> completedFuture(readAndRecord(stack).observation()))
        .thenApply(observation -> history.lastSample().withObservation(observation));
  }

  /** Takes a sample in which all states are read anew. */
  CompletableFuture<DeviceSample> sampleAgain() {
    return sample(new DeviceStack(options.root(), table));
  }

  private DeviceSample readAndRecord(DeviceStack stack) {
    DeviceSample sample = read(stack);
    history.recordSample(sample);
    return sample;
  }

  private DeviceSample read(DeviceStack stack) {
    Optional<Device> device;
    try {
      device = lookup.readFrom(stack);
    } catch (IOException e) {
      return DeviceSample.ofFailedLookup(
          "cannot follow the device in /sys: " + SystemError.text(e));
    }
    if (device.isEmpty()) {
      return DeviceSample.EMPTY;
    }
    Activity activity = Activity.read(device.get());
    Stall stall = Stall.afterSample(history.lastSample().stall(), activity, options.time().read());
    return DeviceSample.of(device.get(), activity, stall);
  }

  /**
   * Keeps sampling between checks for as long as the device is suspended or disconnected, because
   * nothing else could show that it stayed in that state. Each device has at most one such timer.
   */
  void sampleInBackgroundWhileQueuing() {
    Activity activity = history.lastSample().activity();
    if (activity == null || !activity.isQueuing()) {
      return;
    }
    if (options.time().hasPassed(BACKGROUND_LIMIT, history.lastCheckNanos())) {
      return;
    }
    if (history.tryBeginBackgroundSample()) {
      options.time().schedule(Stall.SAMPLE_INTERVAL, this::takeBackgroundSample);
    }
  }

  private CompletableFuture<?> takeBackgroundSample() {
    return sampleAgain()
        .thenRun(
            () -> {
              history.endBackgroundSample();
              sampleInBackgroundWhileQueuing();
            });
  }
}
