package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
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
 * history. A sample consists of the state of the device stack and its I/O counters. Thread-safe.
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
  CompletableFuture<Finding> sample(DeviceStack stack) {
    return watchdog.run(step, table, () -> completedFuture(readAndRecord(stack)));
  }

  /** Takes a sample in which all states are read anew. */
  CompletableFuture<Finding> sampleAgain() {
    return sample(new DeviceStack(options.root(), table));
  }

  /**
   * Reads the device and updates its history. The finding has the device, but does not report its
   * state yet: its reports show only what could not be read.
   *
   * <p>If the device was found, the {@link DeviceWatch} later replaces the device report, so a
   * failure to read the counters goes into the mount report. If the device cannot be found, nothing
   * replaces the device report, which then holds that failure.
   */
  private Finding readAndRecord(DeviceStack stack) {
    Finding sample = Finding.NOTHING;
    Activity activity = null;
    try {
      Optional<Device> device = lookup.readFrom(stack);
      if (device.isPresent()) {
        activity = Activity.read(device.get());
        sample = Finding.of(activity.report()).withDevice(device.get(), HEALTHY);
      }
    } catch (IOException e) {
      String problem = "cannot follow the device in /sys: " + SystemError.text(e);
      sample =
          Finding.NOTHING.withDevice(
              /* newDevice= */ null, MountFault.CHECK_FAILED.report(problem));
    }
    history.recordSample(sample, activity, options.time());
    return sample;
  }

  /**
   * Keeps sampling between checks for as long as the device is suspended or disconnected, because
   * nothing else could show that it stayed in that state. Each device has at most one such timer.
   */
  void sampleInBackgroundWhileQueuing() {
    Activity activity = history.activity();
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
