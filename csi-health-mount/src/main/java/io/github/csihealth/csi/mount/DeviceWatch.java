package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Comparators;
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
import org.jspecify.annotations.Nullable;

/**
 * Samples a device in sysfs until a sample allows a verdict. Another sample is needed in two cases:
 * to confirm a new fault, and while I/O is pending but has neither progressed nor timed out. If the
 * device is suspended or disconnected, the sampling continues in the background after the verdict.
 *
 * <p>A <em>check</em> is one health check of a volume on the device, and starts a watch. Each
 * sample is taken under the watchdog, and recorded in the device's history. A watch has no other
 * state, and holds no thread between samples. Thread-safe.
 */
final class DeviceWatch {

  /**
   * The result of a watch.
   *
   * @param activity the counters of the final sample; null if it found no device or timed out
   * @param isProgressingUnderLoad whether the device completed a request during the watch, and
   *     still had I/O pending at the end. It is false for a device that has become idle
   */
  record Outcome(Finding finding, @Nullable Activity activity, boolean isProgressingUnderLoad) {

    /**
     * Whether the device completes requests, and its own counters show requests in flight. Requests
     * that only the devices below it count do not make it busy.
     */
    boolean isBusy() {
      return isProgressingUnderLoad && activity != null && activity.hasRequestsAtTop();
    }
  }

  /** Finds the watched device in sysfs. */
  interface Lookup {
    /**
     * Reads the device. Returns empty if the mount could belong to any of several btrfs pools, and
     * all of them are healthy.
     */
    Optional<Device> readFrom(DeviceStack stack) throws IOException;
  }

  /**
   * The first pause while waiting for progress, within which a busy disk completes a request. Each
   * further pause is twice as long.
   */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(1);

  /**
   * The longest pause between samples, and the time that a new fault must last to be reported. The
   * transient states of a healthy stack are shorter.
   */
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(250);

  /** How long after its last check a device that queues I/O is still sampled in the background. */
  private static final Duration BACKGROUND_LIMIT = Duration.ofHours(1);

  private final CheckOptions options;
  private final Watchdog watchdog;
  private final MountTable table;
  private final DeviceHistory history;
  private final Lookup lookup;
  private final Step step;

  DeviceWatch(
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
    // The step describes the reading of sysfs to the watchdog, which lets concurrent steps with the
    // same subject share one call. That call records its sample in only one history, so only
    // watches with the same history may share it.
    step = Step.onDevice(Kind.SYSFS, deviceNumber, /* subject= */ history);
  }

  /** Starts the watch. Its first sample reuses any device states that the stack has cached. */
  CompletableFuture<Outcome> start(DeviceStack stack) {
    DeviceSample beforeThisCheck = history.lastSample();
    history.recordCheck(options.time().read());
    return sample(stack)
        .thenCompose(first -> {
          long startNanos = options.time().read();
          return finishOrSampleAgain(beforeThisCheck, first, FIRST_PAUSE, startNanos);
        });
  }

  /**
   * Returns the outcome if the latest sample allows a verdict, and otherwise continues the watch.
   *
   * @param previous the sample before the latest, which may be from an earlier check
   * @param pauseForProgress how long to pause if the next sample is needed to see progress
   * @param startNanos the ticker value just after the first sample
   */
  private CompletableFuture<Outcome> finishOrSampleAgain(
      DeviceSample previous, DeviceSample latest, Duration pauseForProgress, long startNanos) {
    if (latest.isStuck()) { // Reading sysfs has itself hung. This is not about the device's I/O.
      return completedFuture(
          new Outcome(
              latest.observation(), /* activity= */ null, /* isProgressingUnderLoad= */ false));
    }
    // A fault is confirmed once two samples in a row show the same state, or after the timeout.
    boolean isNewFault = latest.isFaulty() && !latest.hasSameStateAs(previous);
    if (isNewFault && !options.time().hasPassed(options.timeout(), startNanos)) {
      return continueAfter(longestPause(), latest, startNanos);
    }
    boolean isProgressing = latest.showsProgressUnderLoadSince(startNanos);
    if (!isProgressing && shouldAwaitProgress(latest)) {
      return continueAfter(Comparators.min(pauseForProgress, longestPause()), latest, startNanos);
    }
    sampleInBackgroundWhileQueuing();
    return completedFuture(
        new Outcome(latest.toVerdict(options.timeout()), latest.activity(), isProgressing));
  }

  private CompletableFuture<Outcome> continueAfter(
      Duration pause, DeviceSample latest, long startNanos) {
    return options
        .time()
        .after(pause)
        .thenCompose(_ -> sampleAgain())
        .thenCompose(next -> finishOrSampleAgain(latest, next, pause.multipliedBy(2), startNanos));
  }

  /** Whether the sample shows pending I/O that still has time to complete. */
  private boolean shouldAwaitProgress(DeviceSample sample) {
    Device device = sample.device();
    Stall stall = sample.stall();
    if (device == null || device.isDown() || stall == null) {
      return false;
    }
    if (stall.lastActivity().blocksReads()) {
      return !stall.hasBlockedReadsFor(options.timeout());
    }
    // Other I/O, such as a discard, can take long on a working disk.
    // So wait only long enough to notice that the disk is busy.
    return !stall.hasLasted(longestPause());
  }

  /** Returns {@link #LONGEST_PAUSE}, but at most half of the timeout. */
  private Duration longestPause() {
    return Comparators.min(LONGEST_PAUSE, options.timeout().dividedBy(2));
  }

  /**
   * Keeps sampling between checks for as long as the device queues I/O, which means that it is
   * suspended or disconnected. Only frequent samples can show that it stayed in that state. At most
   * one background sample per device is scheduled at a time.
   */
  private void sampleInBackgroundWhileQueuing() {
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
        .thenRun(() -> {
          history.endBackgroundSample();
          sampleInBackgroundWhileQueuing();
        });
  }

  /** Takes a sample with a new stack, so that no device state comes from a cache. */
  CompletableFuture<DeviceSample> sampleAgain() {
    return sample(new DeviceStack(options.root(), table));
  }

  private CompletableFuture<DeviceSample> sample(DeviceStack stack) {
    // The watchdog can return only a Finding: the observation, or its own finding if the read hangs
    // or throws. So readAndRecord passes the rest of the sample, which is the counters and the
    // stall, through the history.
    // Limit: they may come from another sample of this device. That is the previous sample if the
    // read hangs or throws, and a newer one if a concurrent check has just recorded it.
    return watchdog
        .run(step, table, () -> completedFuture(readAndRecord(stack).observation()))
        .thenApply(observation -> history.lastSample().withObservation(observation));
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
    if (device.isEmpty()) { // Not a failure; see Lookup.readFrom.
      return DeviceSample.EMPTY;
    }
    Activity activity = Activity.read(device.get());
    Stall stall = Stall.afterSample(history.lastSample().stall(), activity, options.time().read());
    return DeviceSample.of(device.get(), activity, stall);
  }
}
