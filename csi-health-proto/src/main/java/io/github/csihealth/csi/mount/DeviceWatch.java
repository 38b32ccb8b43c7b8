package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Comparators;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.Stall;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Samples a device until a sample allows a verdict. Another sample is needed in two cases: to
 * confirm a new fault, and while I/O is pending but has neither progressed nor timed out.
 *
 * <p>A watch is immutable. It holds no thread between samples, so its steps run one after another
 * on different threads.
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

    /** Whether the device completes requests, and itself counts more of them in flight. */
    boolean isBusy() {
      return isProgressingUnderLoad && activity != null && activity.hasRequestsAtTop();
    }
  }

  /**
   * The pause after the first sample, within which a busy disk completes a request. Each further
   * pause is twice as long.
   */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(1);

  /**
   * The longest pause between samples, and the time that a new fault must last to be reported. The
   * transient states of a healthy stack are shorter.
   */
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(250);

  private final CheckOptions options;
  private final DeviceSampler sampler;

  /** The ticker value just after the first sample. */
  private final long startNanos;

  private DeviceWatch(CheckOptions options, DeviceSampler sampler, long startNanos) {
    this.options = options;
    this.sampler = sampler;
    this.startNanos = startNanos;
  }

  /**
   * Starts a watch with a sample that was just taken.
   *
   * @param known the last sample from before this check. A fault that it shows too is not new
   */
  static CompletableFuture<Outcome> start(
      CheckOptions options, DeviceSampler sampler, DeviceSample known, DeviceSample first) {
    var watch = new DeviceWatch(options, sampler, options.time().read());
    return watch.finishOrSampleAgain(known, first, FIRST_PAUSE);
  }

  private CompletableFuture<Outcome> finishOrSampleAgain(
      DeviceSample previous, DeviceSample latest, Duration pauseForProgress) {
    if (latest.isStuck()) {
      return completedFuture(
          new Outcome(
              latest.observation(), /* activity= */ null, /* isProgressingUnderLoad= */ false));
    }
    if (needsConfirmation(previous, latest)) {
      return sampleAgainAfter(longestPause(), latest);
    }
    if (shouldAwaitProgress(latest)) {
      return sampleAgainAfter(Comparators.min(pauseForProgress, longestPause()), latest);
    }
    return completedFuture(finish(latest));
  }

  private CompletableFuture<Outcome> sampleAgainAfter(Duration pause, DeviceSample latest) {
    return options
        .time()
        .after(pause)
        .thenCompose(unused -> sampler.sampleAgain())
        .thenCompose(next -> finishOrSampleAgain(latest, next, pause.multipliedBy(2)));
  }

  private Outcome finish(DeviceSample last) {
    sampler.sampleInBackgroundWhileQueuing();
    return new Outcome(
        last.toVerdict(options.timeout()), last.activity(), showsProgressUnderLoad(last));
  }

  /**
   * Whether the latest sample shows an unconfirmed fault. A fault is confirmed once two samples in
   * a row show the same state, or once the timeout has passed.
   */
  private boolean needsConfirmation(DeviceSample previous, DeviceSample latest) {
    boolean isNewFault = latest.isFaulty() && !latest.hasSameStateAs(previous);
    return isNewFault && !options.time().hasPassed(options.timeout(), startNanos);
  }

  private boolean shouldAwaitProgress(DeviceSample sample) {
    Device device = sample.device();
    Stall stall = sample.stall();
    if (device == null || device.isDown()) {
      return false;
    }
    if (stall == null || showsProgressUnderLoad(sample)) {
      return false;
    }
    if (stall.lastSample().blocksReads()) {
      return !stall.hasBlockedReadsFor(options.timeout());
    }
    // For I/O that blocks no read, wait only long enough to notice that the disk is busy.
    return !stall.hasLasted(longestPause());
  }

  /**
   * Whether I/O is pending, and a request has completed during this watch. Progress ends a stall,
   * so a stall that began after the first sample implies that an earlier request has completed.
   */
  private boolean showsProgressUnderLoad(DeviceSample sample) {
    Stall stall = sample.stall();
    return stall != null && stall.startNanos() - startNanos > 0;
  }

  /** Returns {@link #LONGEST_PAUSE}, but at most half of the timeout. */
  private Duration longestPause() {
    return Comparators.min(LONGEST_PAUSE, options.timeout().dividedBy(2));
  }
}
